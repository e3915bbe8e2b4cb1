import { pause } from "../../../lib/async/pause.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { backOffMs, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { isDirectory, type NodeRow } from "../../../state/store/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { inoAt } from "../../../state/store/ino_at.ts";

const NAMES_AT_ONCE = 500;
const FILES_AT_ONCE = 8;
const STEP_BYTES = 2 * 1024 * 1024;

/** After a change the pinned folders are walked again, for at most a small part of the time. */
const LOOK_MS = 1000;
const REST_FACTOR = 20;
const RETRY = { firstMs: 2000, lastMs: 60_000 };

/** Fetches the files that arrive below a volume's pins, until the signal aborts. */
export async function keepPins(store: VolumeStore, signal: AbortSignal): Promise<void> {
  const { cache } = store;
  for (let [seq, failures] = [-1, 0]; !signal.aborted;) {
    const beganMs = performance.now();
    try {
      const now = store.index.seq;
      if (seq !== now || cache.troubles.pins) await fetchPins(store, signal);
      seq = now;
      failures = 0;
    } catch {
      // The status has the reason.
      failures++;
    }
    await pause(
      failures > 0
        ? backOffMs(RETRY, failures)
        : Math.min(RETRY.lastMs, LOOK_MS + (performance.now() - beganMs) * REST_FACTOR),
      signal,
    );
  }
}

/** Fetches all that it can, and then throws the first failure. */
export async function fetchPins(
  store: VolumeStore,
  signal: AbortSignal,
  only?: readonly string[],
): Promise<void> {
  let failure: NineError | undefined;
  for (const pin of only ?? store.cache.settings.pins) {
    const fail = (thrown: unknown) =>
      void (failure ??= new NineError(errnoOf(thrown), `The pin ${pin} is incomplete: ${reasonOf(thrown)}`));
    await Promise.try(async () => {
      for await (const files of lackingBelow(store, pin, signal)) {
        if (!store.cache.settings.pins.includes(pin)) return;
        await mapConcurrently(files, FILES_AT_ONCE, (file) => fetchFile(store, file, signal).catch(fail));
      }
    }).catch(fail);
  }
  if (failure || !only) {
    store.cache.troubles.pins = failure?.message;
    store.cache.lostPin = failure && store.cache.settings.pins.find((pin) => !inoAt(store.index, pin));
  }
  if (failure) throw failure;
}

/** Throws ENOSPC if the files below a path would fill the disk, and ENOENT if there is no such path. */
export async function checkRoomFor(
  store: VolumeStore,
  path: string,
  signal: AbortSignal,
  fileBytesMax = Infinity,
): Promise<void> {
  let bytes = 0;
  for await (const files of lackingBelow(store, path, signal)) {
    bytes += files.filter(({ size }) => size <= fileBytesMax).reduce((sum, { size }) => sum + size, 0);
  }
  const { free } = store.space();
  if (bytes > free + store.cache.bytes) {
    throw new NineError(
      "ENOSPC",
      `The files to fetch have ${bytesText(bytes)}, and the disk has room for ${
        bytesText(free)
      }: nothing was changed`,
    );
  }
}

/** Stores all absent contents that the volume's synced folders have. */
export async function fetchFromFolders(
  store: VolumeStore,
  signal: AbortSignal,
  fileBytesMax = Infinity,
): Promise<void> {
  if (!await store.syncedFolders.refresh()) return;
  for await (const files of lackingBelow(store, "/", signal)) {
    for (const file of files.filter(({ size }) => size <= fileBytesMax)) {
      for await (const at of lackingSteps(store, file, signal)) {
        if (!await store.fetchFromFolders(file.content!, at, at + STEP_BYTES)) break;
      }
    }
  }
}

/** Whether the replica has the contents of all current files. It may still lack earlier versions. */
export async function hasCurrentFiles(store: VolumeStore, signal: AbortSignal): Promise<boolean> {
  for await (const files of lackingBelow(store, "/", signal)) {
    if (files.length > 0) return false;
  }
  return true;
}

async function fetchFile(store: VolumeStore, file: NodeRow, signal: AbortSignal): Promise<void> {
  for await (const at of lackingSteps(store, file, signal)) {
    await store.fetch(file.content!, at, at + STEP_BYTES, signal);
  }
}

/** The offsets of a file's steps that lack contents. */
async function* lackingSteps(
  store: VolumeStore,
  { content, size }: NodeRow,
  signal: AbortSignal,
): AsyncGenerator<number> {
  const slice = new Slice();
  for (let at = 0; at < size; at += STEP_BYTES) {
    signal.throwIfAborted();
    if (store.lacks(content!, at, at + STEP_BYTES)) yield at;
    else at = Math.max(at, nextData(store, content!, at) - STEP_BYTES);
    await slice.yieldIfDue();
  }
}

/** The step with the next data, since a sparse file may have 2^32 steps. */
function nextData(store: VolumeStore, content: Uint8Array, at: number): number {
  try {
    const data = store.openContent(content).seek("data", at);
    return data - data % STEP_BYTES;
  } catch {
    // A list on the way is absent.
    return at;
  }
}

/** Pages of the files at or below a path that lack contents. */
async function* lackingBelow(
  store: VolumeStore,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<NodeRow[]> {
  signal.throwIfAborted();
  const ino = inoAt(store.index, path);
  const top = ino && store.index.node(ino);
  if (!top) throw new NineError("ENOENT", `The volume has no ${path}`);
  if (top.target) throw new NineError("EINVAL", `${path} is a symbolic link: pin its target`);
  if (!store.hasAbsent) return;
  const slice = new Slice();
  const folders: { ino: number; after: number }[] = [];
  for (let nodes = [top];;) {
    const lacking: NodeRow[] = [];
    for (const node of nodes) {
      if (isDirectory(node)) folders.push({ ino: node.ino, after: 0 });
      else if (node.content && store.lacks(node.content, 0, node.size)) lacking.push(node);
      await slice.yieldIfDue();
      signal.throwIfAborted();
    }
    yield lacking;
    signal.throwIfAborted();
    const folder = folders.pop();
    if (folder === undefined) return;
    const page = store.index.list(folder.ino, folder.after, NAMES_AT_ONCE);
    if (page.length === NAMES_AT_ONCE) folders.push({ ino: folder.ino, after: page.at(-1)!.eid });
    nodes = page.map(({ node }) => node);
  }
}
