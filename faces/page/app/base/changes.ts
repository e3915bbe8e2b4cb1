import { apiUrl, connection, isOffline, probe } from "./api.ts";
import { isWithin } from "./paths.ts";

const RETRY_MS = 3000;
const POLL_MS = 2000;
const BLIND_MS = 5000;
const GATHER_MS = 300;
const REST_MS_MAX = 10_000;
/** They get no paths where anything may have changed. */
const listeners = new Set<(paths: string[]) => void>();
let isHearing = false;

connection.addEventListener("online", () => announce([]));

/** Tells the views of a change. */
export function announce(paths: string[]): void {
  for (const listener of listeners) listener(paths);
}

/** Follows the node's events for as long as the page is open. While none get through, the views are read at intervals. */
export function followChanges(): void {
  listen(true);
  poll(
    new AbortController().signal,
    () => Promise.resolve(isHearing || isOffline() || announce([])),
    BLIND_MS,
  );
}

/** Some proxies pass no WebSocket, so server-sent events are tried after one that stayed silent. */
function listen(isSocket: boolean): void {
  const url = location.origin + apiUrl("events");
  const source = isSocket ? new WebSocket(url.replace("http", "ws")) : new EventSource(url);
  const ended = new AbortController();
  source.onmessage = ({ data }: MessageEvent) => {
    isHearing = true;
    const { path, from } = JSON.parse(data);
    // The first message has no path, so every view that loaded before the socket was ready reads again.
    announce([path, from].filter(Boolean));
  };
  function end(): void {
    ended.abort();
    source.close();
    if (isSocket && !isHearing && !document.hidden) return listen(false);
    isHearing = false;
    probe();
    const retry = () => listen(true);
    if (document.hidden && !isSocket) document.addEventListener("visibilitychange", retry, { once: true });
    else setTimeout(retry, RETRY_MS);
  }
  source.addEventListener(isSocket ? "close" : "error", end, { signal: ended.signal });
  // A stream takes one of the six connections that all tabs share, so a hidden tab gives it up.
  if (!isSocket) document.addEventListener("visibilitychange", end, { signal: ended.signal });
}

/**
 * Calls `refresh` after changes at, below or above a path, one call at a time, until `signal` aborts.
 * With a pattern, only changes of paths that match it count.
 *
 * A view must call this before it awaits its first load, or it misses the changes that arrive meanwhile. If it
 * passes that load as `firstLoad`, no refresh starts until the load has ended.
 */
export function onChange(
  path: string | RegExp,
  signal: AbortSignal,
  refresh: () => Promise<void>,
  firstLoad?: Promise<unknown>,
): void {
  if (signal.aborted) return;
  let isDue = false;
  /** A view that is slow to read, such as a large folder, must not keep the node busy all the time. */
  let restMs = 0;
  let last: Promise<unknown> = Promise.allSettled([firstLoad]);
  function listener(paths: string[]): void {
    const isConcerned = typeof path === "string"
      ? paths.length === 0 || paths.some((one) => isWithin(one, path) || isWithin(path, one))
      : paths.some((one) => path.test(one));
    if (isDue || !isConcerned) return;
    isDue = true;
    last = last.then(async () => {
      await new Promise((wake) => setTimeout(wake, Math.max(GATHER_MS, restMs)));
      isDue = false;
      const startedMs = performance.now();
      // After a failure the view keeps what it shows.
      if (!signal.aborted) await refresh().catch(() => {});
      restMs = Math.min(REST_MS_MAX, performance.now() - startedMs);
    });
  }
  listeners.add(listener);
  signal.addEventListener("abort", () => listeners.delete(listener));
}

/** For state that changes without events. It rests while the page is hidden. */
export function poll(signal: AbortSignal, refresh: () => Promise<unknown>, everyMs = POLL_MS): void {
  setTimeout(async () => {
    if (signal.aborted) return;
    if (!document.hidden) await refresh().catch(() => {});
    poll(signal, refresh, everyMs);
  }, everyMs);
}
