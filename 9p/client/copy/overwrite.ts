/** Gives a file new contents in place, so that it keeps its owner and its other names, and its old contents if the copy fails. */
import type { Source } from "../writing.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { within } from "../../../lib/async/pause.ts";
import type { CopyLocation } from "./same.ts";
import type { CopyAttr, CopySink } from "./side.ts";

/** How much of the source is read before the target is truncated. */
export const FIRST_BYTES = 512 * 1024;
/** A stream that pauses for longer is written while it comes. */
const PAUSE_MS_MAX = 100;
/** Limits the precaution against a failing source, as the temporary folder may be in memory. */
export const SAVED_BYTES_MAX = 256 * 1024 * 1024;
/** The rest of a volume's free space is left for its log and its index. */
const USABLE_PART = 0.8;
const NO_ROOM: ReadonlySet<number> = new Set([Errno.EDQUOT, Errno.ENOSPC, Errno.EFBIG]);

export interface Overwriting {
  readonly source: Source;
  /** Of the source, bytes; 0 where it is not known. */
  readonly size: number;
  readonly isSparse: boolean;
  readonly isRemote: boolean;
  /** Writes the new contents to the emptied file. */
  fill(file: CopySink, source: Source): Promise<void>;
  /** Gives the complete file its attributes. */
  keep(file: CopySink): Promise<void>;
  readonly signal: AbortSignal | undefined;
}

/**
 * `old` is the file at `target`. Where the new contents may not fit, the file is first made to grow, which a quota refuses.
 * Where that cannot tell, as for a stream or on a full disk, the old contents wait in a temporary file, and are put back.
 * So they do while a remote source may still fail.
 * A full volume cannot take them back, since emptying a file frees nothing there: its room is checked first.
 */
export async function overwrite(
  target: CopyLocation,
  old: CopyAttr,
  overwriting: Overwriting,
): Promise<void> {
  const { side, path } = target;
  const { fill, signal } = overwriting;
  const { source, size, count } = await begin(overwriting.source, overwriting.size);
  const hasContents = old.size > 0 && old.version !== 0;
  const free = hasContents ? await side.freeBytes?.(path, signal) : undefined;
  const needed = size === undefined || overwriting.isSparse ? count : size;
  if (free !== undefined && needed > free) await checkDisk(target, needed, signal);
  const isTight = free !== undefined && (size ?? Infinity) - old.size > free;
  if (isTight && size !== undefined) await checkGrowth(target, old, size);
  const mayFail = overwriting.isRemote && size !== undefined &&
    (count < size || free === undefined && size > old.size);
  const isGuarded = mayFail && hasContents && !old.isView && old.size <= SAVED_BYTES_MAX;
  using saved = isTight || isGuarded ? await save(target, old, signal) : undefined;
  if (mayFail && hasContents && !old.isView && !saved && count < size) await checkHasHistory(target, signal);
  const bounded = saved && size === undefined
    ? await leavingRoom(target, old, source, count, signal)
    : source;
  await using file = await side.empty(path, signal);
  try {
    await fill(file, bounded);
  } catch (thrown) {
    // Interrupting is the usual way to end an endless stream.
    if (signal?.aborted && !isGuarded) throw thrown;
    const isBack = saved && await putBack(file, old, saved).then(() => true, () => false);
    if (isBack || !hasContents || old.isView || signal?.aborted) throw thrown;
    // A server that refuses a write for another reason may have kept the old contents.
    if (!NO_ROOM.has(errnoOf(thrown)) && errnoOf(thrown) !== Errno.EIO) throw thrown;
    const hasHistory = await side.freeBesideHistory?.(path, signal).catch(() => undefined) !== undefined;
    const lost = `${JSON.stringify(path)} is cut short${
      hasHistory ? ", and its history has the old contents" : ""
    }`;
    throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}: ${lost}`);
  }
  await overwriting.keep(file);
}

/** Where the old contents can be neither saved nor kept beside the new ones, only history would have them after a failure. */
async function checkHasHistory({ side, path }: CopyLocation, signal?: AbortSignal): Promise<void> {
  if (await side.freeBesideHistory?.(path, signal) !== undefined) return;
  throw new NineError(
    "EEXIST",
    `${
      JSON.stringify(path)
    } is unchanged, as its old contents cannot be kept until the new ones have arrived: make room, or remove it first`,
  );
}

/** Ends a stream of unknown size while a volume's disk can still take the old contents back. `count` bytes have come so far. */
async function leavingRoom(
  { side, path }: CopyLocation,
  old: CopyAttr,
  source: Source,
  count: number,
  signal?: AbortSignal,
): Promise<Source> {
  const free = await side.freeBesideHistory?.(path, signal);
  if (free === undefined) return source;
  const bytesMax = Math.max(0, Math.floor(free * USABLE_PART) - old.size);
  const full = () =>
    new NineError(
      "ENOSPC",
      `No space left on device: ${
        JSON.stringify(path)
      } has room for ${bytesMax} bytes beside its old contents`,
    );
  if (count > bytesMax) throw full();
  let total = 0;
  return {
    async read(into) {
      const more = await source.read(into);
      total += more ?? 0;
      if (total > bytesMax) throw full();
      return more;
    },
  };
}

async function checkDisk({ side, path }: CopyLocation, needed: number, signal?: AbortSignal): Promise<void> {
  const free = await side.freeBesideHistory?.(path, signal);
  if (free === undefined || !(needed > free)) return;
  throw new NineError(
    "ENOSPC",
    `No space left on device: ${
      JSON.stringify(path)
    } is unchanged, as it needs ${needed} bytes and ${free} are free`,
  );
}

/** The source once more, of which `count` bytes have come, and its size if that is known. */
async function begin(
  source: Source,
  size: number,
): Promise<{ source: Source; size?: number; count: number }> {
  const first = new Uint8Array(size > 0 ? Math.min(size + 1, FIRST_BYTES) : FIRST_BYTES);
  let count = 0;
  let isEnded = false;
  let reading: Promise<void> | undefined;
  do {
    reading = source.read(first.subarray(count)).then((more) => {
      isEnded = more === null;
      count += more ?? 0;
    });
    if (size === 0 && count > 0 && !await within(PAUSE_MS_MAX, reading.then(() => true))) break;
    await reading;
  } while (!isEnded && count < Math.min(size || Infinity, first.byteLength));
  let given = 0;
  async function read(into: Uint8Array): Promise<number | null> {
    if (given === count) await reading;
    if (given === count) return isEnded ? null : await source.read(into);
    const part = first.subarray(given, Math.min(count, given + into.byteLength));
    into.set(part);
    given += part.byteLength;
    return part.byteLength;
  }
  return { source: { read }, size: isEnded ? count : size || undefined, count };
}

async function checkGrowth({ side, path }: CopyLocation, old: CopyAttr, size: number): Promise<void> {
  await using file = await side.file(path);
  try {
    await file.change({ size });
  } catch (thrown) {
    if (NO_ROOM.has(errnoOf(thrown))) throw thrown;
    return;
  }
  await file.change({ size: old.size });
}

/** Undefined where the file cannot be read, or this machine has no room for it. */
async function save(
  { side, path }: CopyLocation,
  { size }: CopyAttr,
  signal?: AbortSignal,
): Promise<Deno.FsFile | undefined> {
  using stack = new DisposableStack();
  try {
    await using source = await side.source(path, size, signal);
    const name = await Deno.makeTempFile({ prefix: "lux9-" });
    const saved = stack.use(
      await Deno.open(name, { read: true, write: true }).finally(() => Deno.remove(name)),
    );
    const buffer = new Uint8Array(Math.min(size, FIRST_BYTES));
    for (let count; (count = await source.read(buffer)) !== null;) {
      for (let done = 0; done < count;) done += await saved.write(buffer.subarray(done, count));
    }
    await saved.seek(0, Deno.SeekMode.Start);
    stack.move();
    return saved;
  } catch {
    signal?.throwIfAborted();
    return undefined;
  }
}

async function putBack(
  file: CopySink,
  { size, isSparse, atime, mtime }: CopyAttr,
  saved: Source,
): Promise<void> {
  await file.change({ size: 0 });
  await file.write(saved, { size, isSparse, onWritten() {} });
  await file.change({ atime, mtime });
}
