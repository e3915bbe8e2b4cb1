import { join } from "node:path";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { exists, NineError, unless } from "../../../os/mod.ts";
import { overlaps } from "./code_files.ts";

const LINKS_AT_ONCE = 16;
const LINKS_MAX = 10_000;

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
  const beside = await unless(["ENOENT", "ENOTDIR", "EACCES"], Array.fromAsync(Deno.readDir(original))) ?? [];
  const missing = new Set(beside.filter(isData).map(({ name }) => name));
  for (const { name, isSymlink } of entries) {
    if (!missing.delete(name) && isSymlink) await unless(["ENOENT"], Deno.remove(join(copy, name)));
  }
  // A server also starts on a full disk.
  await mapConcurrently(
    [...missing],
    LINKS_AT_ONCE,
    (name) => unless(["EEXIST", "ENOSPC"], Deno.symlink(join(original, name), join(copy, name))),
  );
  return files;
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
