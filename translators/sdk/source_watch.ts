import { createHash } from "node:crypto";
import { join } from "node:path";
import { pause } from "../../lib/async/pause.ts";
import { ignoreErrno, NineError, statIfThere } from "../../os/mod.ts";
import { DECLARATIONS } from "./script/declarations.ts";
import { racyMs } from "../../lib/time/racy_times.ts";

/** The files are polled: inotify hears nothing of other machines' changes in a mounted tree. */
const POLL_MS = 150;
const FILES_MAX = 10_000;
/** A larger file counts as changed when its time is. */
const HASHED_BYTES_MAX = 4 * 1024 * 1024;
const MADE = new Set([
  "module.wasm",
  DECLARATIONS,
  "deno.lock",
  "Cargo.lock",
  "target",
  "node_modules",
  "__pycache__",
]);
/** Hidden files, and the backups and locks of editors. */
const NO_SOURCE = /^\.|~$|^#.*#$/;

/**
 * Yields at once, and again whenever the sources differ from those of the last time. Contents decide, so a build that
 * writes the same files again does not start itself. Ends when the signal aborts. `sources` is a folder, or lists files.
 */
export async function* sourceChanges(
  sources: string | (() => Promise<string[]>),
  signal: AbortSignal,
): AsyncGenerator<void> {
  let hashes = new Map<string, string>();
  const look = async () => {
    const stamps = typeof sources === "string"
      ? await stampsBelow(sources, new Map())
      : stampsOf(await sources());
    const next = new Map<string, string>();
    for (const [path, stamp] of stamps) next.set(stamp, hashes.get(stamp) ?? await hashOf(path, stamp));
    hashes = next;
    return [...stamps].map(([path, stamp]) => `${path}\0${next.get(stamp)}`).sort().join("\0");
  };
  let built: string | undefined;
  let before: string | undefined;
  for (; !signal.aborted; await pause(POLL_MS, signal)) {
    const now = await look();
    // A save may take several steps, so two looks must agree.
    if (now !== built && now === (before ?? now)) {
      built = now;
      yield;
    }
    before = now;
  }
}

function stampsOf(paths: readonly string[]): Map<string, string> {
  const stamps = new Map<string, string>();
  for (const path of paths) {
    const info = statIfThere(path);
    if (info?.isFile) stamps.set(path, stampOf(path, info));
  }
  return stamps;
}

export async function stampsBelow(
  folder: string,
  stamps: Map<string, string>,
  wanted = /./,
): Promise<Map<string, string>> {
  for (
    const { name, isDirectory }
      of await ignoreErrno(["ENOENT", "EACCES"], Array.fromAsync(Deno.readDir(folder))) ?? []
  ) {
    if (MADE.has(name) || NO_SOURCE.test(name)) continue;
    const path = join(folder, name);
    const info = isDirectory || !wanted.test(name) ? undefined : statIfThere(path);
    if (isDirectory) await stampsBelow(path, stamps, wanted);
    else if (info?.isFile) stamps.set(path, stampOf(path, info));
    if (stamps.size > FILES_MAX) {
      throw new NineError("E2BIG", `There are more than ${FILES_MAX} files to watch, the last in ${folder}`);
    }
  }
  return stamps;
}

/** The names of a folder's sources, in order. */
export async function namesIn(folder: string): Promise<string[]> {
  const entries = await ignoreErrno(["ENOENT", "EACCES"], Array.fromAsync(Deno.readDir(folder))) ?? [];
  return entries.map(({ name }) => name).filter((name) => !MADE.has(name) && !NO_SOURCE.test(name)).sort();
}

/** Deno gives the ctime in whole seconds. A racy file gets a stamp that never repeats, so it is hashed again at the next look. */
function stampOf(path: string, { ino, size, ctime }: Deno.FileInfo): string {
  const ctimeSec = Math.floor(Number(ctime) / 1000);
  const isRacy = size <= HASHED_BYTES_MAX &&
    racyMs({ ctimeSec, ctimeNsec: 0, mtimeSec: 0, mtimeNsec: 0 }) > 0;
  return `${path} ${ino} ${size} ${isRacy ? crypto.randomUUID() : ctimeSec}`;
}

export async function hashOf(path: string, stamp: string): Promise<string> {
  if ((statIfThere(path)?.size ?? 0) > HASHED_BYTES_MAX) return stamp;
  return await Deno.readFile(path).then(
    (bytes) => createHash("sha256").update(bytes).digest("hex"),
    () => stamp,
  );
}

/** For a text from a source file. Most are no paths, and fail in many ways. */
export function statOf(path: string): Deno.FileInfo | undefined {
  try {
    return statIfThere(path);
  } catch {
    return undefined;
  }
}
