import { BASE } from "../base/paths.ts";
import { startWorker } from "../base/trusted.ts";
import type { Job, Outcome } from "./jobs.ts";

const JOB_MS_MAX = 60_000;
const LIST = `${BASE}/app/offline.json`;
/** The service worker answers from this cache. */
const CACHE = "lux9-app";

let worker: Worker | undefined;
let last: Promise<unknown> = Promise.resolve();

/** Gives a job to the Worker, one at a time. */
export function perform(job: Job, signal?: AbortSignal | null): Promise<Outcome> {
  const done = last.then(() => performNow(job, signal));
  last = done.catch(() => {});
  return done;
}

async function performNow(job: Job, signal?: AbortSignal | null): Promise<Outcome> {
  signal?.throwIfAborted();
  const current = worker ??= startWorker();
  const { promise, resolve, reject } = Promise.withResolvers<Outcome>();
  const abort = () => reject(signal!.reason);
  const timer = setTimeout(reject, JOB_MS_MAX, new Error(`The run took more than ${JOB_MS_MAX / 1000} s`));
  signal?.addEventListener("abort", abort);
  current.onmessage = ({ data }) => resolve(data);
  current.onerror = () =>
    reject(new Error("The page's Worker did not start: reload while the node is there"));
  current.postMessage(job);
  try {
    return await promise;
  } catch (thrown) {
    // Nothing else stops a running translator.
    current.terminate();
    worker = undefined;
    throw thrown;
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}

/** Puts the Worker's code and the built-in translators on this device, unless they are there. Returns the translators' names. */
export async function keepWorkerFiles(): Promise<string[]> {
  const cache = await caches.open(CACHE);
  const list = await fetch(LIST);
  const { version, files, manifests }: { version: string; files: string[]; manifests: { name: string }[] } =
    await list.clone().json();
  if ((await (await cache.match(LIST))?.json())?.version !== version) {
    await cache.addAll(files.map((name) => `${BASE}/app/${name}`));
    await cache.put(LIST, list);
  }
  return manifests.map(({ name }) => name);
}
