import { createHash } from "node:crypto";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { dirname } from "node:path";
import { removeQuietly } from "../../os/mod.ts";
import type { Result } from "./result.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { GrowingHash } from "./growing_hash.ts";
import { type About, decodeTrailer, encodeTrailer, TRAILER_BYTES_MAX } from "./trailer.ts";

/** Reads the trailer of a result file; undefined if the file is incomplete. */
export function aboutOf(path: string): About | undefined {
  return inFile(path, (fd) => {
    const fileBytes = fstatSync(fd).size;
    const end = new Uint8Array(Math.min(TRAILER_BYTES_MAX, fileBytes));
    readSync(fd, end, 0, end.byteLength, fileBytes - end.byteLength);
    return decodeTrailer(end, fileBytes);
  });
}

/** The output in the file; undefined where it is damaged or gone. */
export function readResult(path: string, { size, hash }: About): Uint8Array | undefined {
  const bytes = inFile(path, (fd) => {
    const into = new Uint8Array(size);
    readSync(fd, into, 0, size, 0);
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
export async function writeResult({ path, bytes, about }: Result): Promise<void> {
  const whole = concatenate([bytes!, encodeTrailer(about)]);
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
function inFile<T>(path: string, use: (fd: number) => T): T | undefined {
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
