/** Answers that the page has shown, kept for offline reading until sign-out. */
const CACHE = "lux9-seen";
const ANSWERS_MAX = 1000;
const ANSWER_BYTES_MAX = 16 * 1024 * 1024;

// Opened once: an answer that arrives after `forgetAll` goes into the deleted cache, and cannot make a new one.
let opened: Promise<Cache | undefined> | undefined;
const cache = () => opened ??= Promise.resolve(globalThis.caches?.open(CACHE)).catch(() => undefined);
let kept = 0;

export async function keep(url: string, bytes: Uint8Array<ArrayBuffer>, headers: Headers): Promise<void> {
  const seen = await cache();
  if (!seen || bytes.length > ANSWER_BYTES_MAX) return await forget(url);
  // A full disk costs only the offline copy.
  await seen.put(url, new Response(bytes, { headers })).catch(() => {});
  if (kept++ % 50 > 0) return;
  for (const old of (await seen.keys()).slice(0, -ANSWERS_MAX)) {
    // Without the session the page cannot start offline.
    if (!old.url.includes("/api/v1/session?")) await seen.delete(old);
  }
}

export async function recall(url: string): Promise<Response | undefined> {
  return await (await cache())?.match(url, { ignoreVary: true });
}

export async function forget(url: string): Promise<void> {
  await (await cache())?.delete(url);
}

export function startKeeping(): void {
  opened = undefined;
}

/** Nothing is kept again until `startKeeping`. */
export async function forgetAll(): Promise<void> {
  const before = opened;
  opened = Promise.resolve(undefined);
  await before;
  await globalThis.caches?.delete(CACHE);
}
