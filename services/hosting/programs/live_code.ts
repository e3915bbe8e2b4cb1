/** Finds code that a rollback cannot take back, because the server loads it from a granted folder instead of its copy. */
import { dirname, join, relative } from "node:path";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";
import { codeBelow, languageOf, SCRIPT_BYTES_MAX } from "./code_files.ts";
import type { Program } from "./copy_program.ts";

/** A line that extends the search path for modules, neither relative to its script nor by a literal absolute path. */
const UNKNOWN_SEARCH_PATH =
  /^(?!.*(__file__|__dir__|FindBin|["']\/)).*(sys\.path|addsitedir|spec_from_file_location|use lib|@INC|LOAD_PATH|package\.path)/m;

/** The granted code files that have changed since a copy was made, and that the copy may load. Only running it could tell for sure. */
export async function changedLiveCode(
  { source, interpreter, read, write }: Program,
  { folder, main, original }: { folder: string; main: string; original: string },
): Promise<string[]> {
  const language = await languageOf(main, interpreter);
  const copiedAt = (await Deno.stat(main)).mtime!;
  const granted = [...read, ...write];
  /** By the real path of the original. */
  const copies = new Map<string, string>();
  /** Code that is added to these folders gets no link in the copy. */
  const copiedFolders = new Set<string>();
  const named = new Set<string>();
  for (const copy of new Set([main, ...await codeBelow(folder, language, [])])) {
    if (!(await Deno.lstat(copy)).isFile) continue;
    const path = join(original, relative(folder, copy));
    copies.set(await realPathOf(path) ?? path, copy);
    copiedFolders.add(await realPathOf(dirname(path)) ?? dirname(path));
    const text = await scriptOf(copy) ?? "";
    const mayNameAny = UNKNOWN_SEARCH_PATH.test(text);
    for (const top of granted) if (mayNameAny || text.includes(top)) named.add(top);
  }

  const changed = new Set<string>();
  for (const top of granted) {
    for (
      const path of language.test(top)
        ? [top]
        : await ignoreErrno(["EACCES"], codeBelow(top, language, [])) ?? []
    ) {
      const real = await realPathOf(path);
      if (real === undefined || path === source || isWithin(path, folder)) continue;
      const copy = copies.get(real);
      if (!named.has(top) && (copy || copiedFolders.has(dirname(real)))) continue;
      // Deno rounds ctime down to a second, and `cp -p` sets mtime back.
      const { ctime, mtime } = await Deno.stat(real);
      const isNewer = ctime! > copiedAt || mtime! > copiedAt;
      const before = copy && await scriptOf(copy);
      if (before === undefined ? isNewer : before !== await scriptOf(real)) changed.add(path);
    }
  }
  return [...changed].sort();
}

function realPathOf(path: string): Promise<string | undefined> {
  return ignoreErrno(["ENOENT", "ENOTDIR", "EACCES", "ELOOP"], Deno.realPath(path));
}

async function scriptOf(path: string): Promise<string | undefined> {
  const { isFile, size } = await Deno.stat(path);
  return isFile && size <= SCRIPT_BYTES_MAX ? await Deno.readTextFile(path) : undefined;
}
