/** Keeps the page's own files for offline use. It never sees a user's files: base/seen.ts and offline/ keep those. */
const CACHE = "lux9-app";
/** Where the page is: `/`, or the path below which a proxy shows the node. */
const ROOT = new URL("..", location.href).pathname;
const TIMEOUT_MS = 3000;
const SILENT_MS = 30_000;
/** Until then the node is not asked for the page's files. */
let silentUntilMs = 0;

declare const clients: { claim(): Promise<void> };

/** The types of workers cannot be loaded beside those of the DOM. */
interface WorkerEvent extends Event {
  readonly request: Request;
  waitUntil(done: Promise<unknown>): void;
  respondWith(response: Promise<Response>): void;
}

addEventListener("install", (event) => (event as WorkerEvent).waitUntil(keepAll()));

// A page that has just installed this worker needs it for the views that it has not loaded yet.
addEventListener("activate", (event) => (event as WorkerEvent).waitUntil(clients.claim()));

addEventListener("fetch", (plain) => {
  const event = plain as WorkerEvent;
  const { pathname } = new URL(event.request.url);
  if (pathname === ROOT || pathname.startsWith(`${ROOT}app/`)) event.respondWith(answer(event, pathname));
});

async function answer(event: WorkerEvent, path: string): Promise<Response> {
  const kept = await caches.match(path, { cacheName: CACHE, ignoreVary: true });
  if (!kept) return await fetch(event.request);
  if (path !== ROOT && Date.now() < silentUntilMs) return kept;
  // Away from home, a request to the node's address gets no answer at all, for minutes.
  const response = await Promise.race([
    fetch(event.request).catch(() => undefined),
    new Promise<undefined>((wake) => setTimeout(wake, TIMEOUT_MS)),
  ]);
  // A proxy answers for a node that is down.
  if (!response || response.status >= 502) {
    silentUntilMs = Date.now() + SILENT_MS;
    return kept;
  }
  if (path === ROOT && response.ok) {
    silentUntilMs = 0;
    // All files are renewed together, so that they are of one version.
    event.waitUntil(keepAll().catch(() => {}));
  }
  return response;
}

async function keepAll(): Promise<void> {
  const paths = await (await fetch("files.json")).json();
  await (await caches.open(CACHE)).addAll(paths);
}
