import { dirname, join, relative } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { exists, ignoreErrno, isWithin, NineError } from "../../../os/mod.ts";
import { overlaps } from "./code_files.ts";

const LINKS_AT_ONCE = 16;
const LINKS_MAX = 10_000;
const LOOK_MS = 500;

/**
 * Gives the copy of a program a symlink to each granted file and folder beside its original, so that a path relative to the
 * code still leads to live data. The links give no access by themselves. Returns the paths of the copy's own files.
 */
export async function linkData(
  copy: string,
  original: string,
  granted: readonly string[],
  language: RegExp,
): Promise<string[]> {
  const entries = await Array.fromAsync(Deno.readDir(copy));
  const files: string[] = [];
  for (const { name, isFile, isDirectory } of entries) {
    if (isFile) files.push(join(copy, name));
    if (isDirectory) files.push(...await linkData(join(copy, name), join(original, name), granted, language));
  }
  if (!overlaps(original, granted)) return files;

  /** Code that was written or compiled after the copy is no part of this version. */
  function isData({ name, isFile, isDirectory }: Deno.DirEntry): boolean {
    const path = join(original, name);
    if (name === "__pycache__" || isFile && language.test(name)) return false;
    const hidesModule = isDirectory && exists(join(copy, `${name}.py`)) && exists(join(path, "__init__.py"));
    return !hidesModule && overlaps(path, granted);
  }
  const beside =
    await ignoreErrno(["ENOENT", "ENOTDIR", "EACCES"], Array.fromAsync(Deno.readDir(original))) ?? [];
  const missing = new Set(beside.filter(isData).map(({ name }) => name));
  for (const { name, isSymlink } of entries) {
    if (!missing.delete(name) && isSymlink) await ignoreErrno(["ENOENT"], Deno.remove(join(copy, name)));
  }
  // A server also starts on a full disk.
  await mapConcurrently(
    [...missing],
    LINKS_AT_ONCE,
    (name) => ignoreErrno(["EEXIST", "ENOSPC"], Deno.symlink(join(original, name), join(copy, name))),
  );
  return files;
}

/**
 * Links again whenever a granted folder of code changes, until `ended`. It polls, because setting up a watch would block the node
 * if the folder is in one of its own mounts.
 */
export async function keepLinking(
  copy: string,
  original: string,
  granted: readonly string[],
  language: RegExp,
  ended: Promise<unknown>,
): Promise<void> {
  let hasEnded = false;
  ended.then(() => hasEnded = true);
  const folders = new Set<string>();
  for (const file of await linkData(copy, original, granted, language)) {
    for (let at = dirname(file); isWithin(at, copy); at = dirname(at)) {
      const folder = join(original, relative(copy, at));
      if (granted.some((one) => isWithin(folder, one))) folders.add(folder);
    }
  }
  const timeOf = (folder: string) =>
    Deno.stat(folder).then(({ ctime, mtime }) => `${Number(ctime)} ${Number(mtime)}`, () => "gone");
  let seen: string | undefined;
  let linked: string | undefined;
  while (folders.size > 0) {
    await sleep(LOOK_MS, undefined, { ref: false });
    if (hasEnded) return;
    const times = String(await mapConcurrently([...folders], LINKS_AT_ONCE, timeOf));
    if (times === linked) continue;
    await linkData(copy, original, granted, language);
    // Two changes can have the same time, so it counts only when it is seen again.
    if (times === seen) linked = times;
    seen = times;
  }
}

/** Throws EFBIG if these folders of code hold so much data that linking it would slow every start. */
export async function checkLinkable(folders: readonly string[]): Promise<void> {
  let count = 0;
  for (const folder of new Set(folders)) {
    for await (const _ of Deno.readDir(folder)) {
      if (++count <= LINKS_MAX) continue;
      throw new NineError(
        "EFBIG",
        `More than ${LINKS_MAX} files lie beside the code in ${folder}: move the data into a subfolder`,
      );
    }
  }
}
