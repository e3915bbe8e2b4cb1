/** The one place that reads a file system's free space. The statfs of node:fs is not enough: it reports f_bsize as f_frsize. */
import { c, errno, failure, hasLibc } from "./libc.ts";

/** A file system that reports no size, such as a tmpfs without a limit, has zeros. */
export interface Space {
  readonly totalBytes: number;
  readonly usedBytes: number;
  /** For users other than root. */
  readonly availableBytes: number;
}

/** `struct statfs`, in words of 64 bits. */
type StatfsWords = BigUint64Array<ArrayBuffer>;

/** The counts are in units of f_frsize. f_bsize is only the best size for a transfer, which is 1 MiB on virtiofs. */
export function countedUnit(words: StatfsWords): number {
  return Number(words[9] || words[1]);
}

export function spaceAtSync(path: string): Space {
  if (hasLibc()) return spaceFrom((words) => c.statfs(textOf(path), words), path);
  const { bsize, blocks, bfree, bavail } = process.getBuiltinModule("node:fs").statfsSync(path);
  return inBytes(bsize, [blocks, bfree, bavail]);
}

/** For a disk that may be slow to answer. */
export async function spaceAt(path: string): Promise<Space> {
  const words = new BigUint64Array(15);
  const isKnown = hasLibc() && await c.statfsInThread(textOf(path), words) === 0;
  // The errno of another thread is lost, so a failure is repeated here.
  return isKnown ? spaceIn(words) : spaceAtSync(path);
}

/** `path` is for the error. */
export function spaceOfOpen(fd: number, path: string): Space {
  return spaceFrom((words) => c.fstatfs(fd, words), path);
}

function spaceFrom(call: (words: StatfsWords) => number, path: string): Space {
  const words = new BigUint64Array(15);
  if (call(words) !== 0) throw failure(errno(), `Look at ${path}`);
  return spaceIn(words);
}

function spaceIn(words: StatfsWords): Space {
  return inBytes(countedUnit(words), Array.from(words.subarray(2, 5), Number));
}

function inBytes(unit: number, [blocks, free, available]: number[]): Space {
  return { totalBytes: blocks * unit, usedBytes: (blocks - free) * unit, availableBytes: available * unit };
}

function textOf(path: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(`${path}\0`);
}
