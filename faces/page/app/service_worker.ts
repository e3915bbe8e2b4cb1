/** Keeps the page's own files for offline use. It never sees a user's files: base/seen.ts keeps those. */
const CACHE = "lux9-app";
/** Where the page is: `/`, or the path below which a proxy shows the node. */
const ROOT = new URL("..", location.href).pathname;

/** The types of workers cannot be loaded beside those of the DOM. */
interface WorkerEvent extends Event {
  readonly request: Request;
  waitUntil(done: Promise<unknown>): void;
  respondWith(response: Promise<Response>): void;
}

addEventListener("install", (event) => (event as WorkerEvent).waitUntil(keepAll()));

addEventListener("fetch", (plain) => {
  const event = plain as WorkerEvent;
  const { pathname } = new URL(event.request.url);
  if (pathname !== ROOT && !pathname.startsWith(`${ROOT}app/`)) return;
  const kept = () => caches.match(pathname, { cacheName: CACHE, ignoreVary: true });
  event.respondWith(
    fetch(event.request).then(async (response) => {
      // All files are renewed together, so that they are of one version.
      if (pathname === ROOT && response.ok) event.waitUntil(keepAll().catch(() => {}));
      // A proxy answers for a node that is down.
      return response.status >= 502 ? await kept() ?? response : response;
    }, async () => await kept() ?? Response.error()),
  );
});

async function keepAll(): Promise<void> {
  const paths = await (await fetch("files.json")).json();
  await (await caches.open(CACHE)).addAll(paths);
}
