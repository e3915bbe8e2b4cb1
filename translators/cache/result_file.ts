import { createHash } from "node:crypto";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { dirname } from "node:path";
import { removeQuietly } from "../../os/mod.ts";
import type { Result } from "./result.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { GrowingHash } from "./growing_hash.ts";
import { type About, decodeTrailer, encodeTrailer, TRAILER_BYTES_MAX } from "./trailer.ts";

/** The place of a result in a file that has several. */
export interface Extent {
  readonly start: number;
  readonly end: number;
}

/** Reads the trailer of a result; undefined if the file is incomplete. */
export function aboutOf(path: string, extent?: Extent): About | undefined {
  return inFile(path, (fd) => {
    const { start, end } = extent ?? { start: 0, end: fstatSync(fd).size };
    const tail = new Uint8Array(Math.min(TRAILER_BYTES_MAX, end - start));
    readSync(fd, tail, 0, tail.byteLength, end - tail.byteLength);
    return decodeTrailer(tail, end - start);
  });
}

/** The output in the file; undefined where it is damaged or gone. */
export function readResult(path: string, { size, hash }: About, start = 0): Uint8Array | undefined {
  const bytes = inFile(path, (fd) => {
    const into = new Uint8Array(size);
    readSync(fd, into, 0, size, start);
    return into;
  });
  return bytes && createHash("sha256").update(bytes).digest("hex") === hash ? bytes : undefined;
}

/** Whether the output in the file is whole. */
export async function isWhole(path: string, { size, hash }: About): Promise<boolean> {
  using growing = new GrowingHash(path);
  return await growing.finish(size).then((found) => found === hash, () => false);
}

/**
 * Writes a result's file in place: an incomplete file lacks its trailer. If writing fails, the result stays
 * in memory until it is evicted.
 */
export function writeResult({ path, bytes, about }: Result): Promise<void> {
  return writeInPlace(path, concatenate([bytes!, encodeTrailer(about)]));
}

export async function writeInPlace(path: string, whole: Uint8Array): Promise<void> {
  const write = () => Deno.writeFile(path, whole, { mode: 0o600 });
  try {
    await write().catch(async (thrown) => {
      if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
      // A user may have deleted the folder, as it is only a cache.
      await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
      await write();
    });
  } catch {
    removeQuietly(path);
  }
}

/** The result of `use` on the file; undefined where that fails. */
export function inFile<T>(path: string, use: (fd: number) => T): T | undefined {
  let fd: number | undefined;
  try {
    fd = openSync(path, "r");
    return use(fd);
  } catch {
    return undefined;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}
