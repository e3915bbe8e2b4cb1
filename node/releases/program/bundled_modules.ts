/** An installation's bundled modules. cli/machine/bundler writes them, and the launcher decides whether they run. */
import { ignoreErrno, PROGRAM_ROOT } from "../../../os/mod.ts";
import type { FileEntry } from "../manifest/mod.ts";

export const DIST = "dist";

/** In a folder of bundled modules: the hashes of the files that they were built from, in the format of sha256sum. */
export const SOURCE_HASHES = "sources.sha256";

/** Whether a path of a release belongs to its bundled modules. */
export function isInDist(path: string): boolean {
  return path.startsWith(`${DIST}/`);
}

/** Whether this process was started from bundled modules, a release's or its own. Only the main isolate can tell. */
export function runsBundled(): boolean {
  return decodeURIComponent(Deno.mainModule) !== `file://${PROGRAM_ROOT}/cli/main.ts`;
}

/** Whether this process was started from the modules that a release has brought. */
export function runsFromDist(): boolean {
  return decodeURIComponent(Deno.mainModule).startsWith(`file://${PROGRAM_ROOT}/${DIST}/`);
}

/** The source files that were changed or removed since the modules were built. `files` are those of the folder. */
export async function editedSources(folder: string, files: readonly FileEntry[]): Promise<string[]> {
  const hashes = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${folder}/${DIST}/${SOURCE_HASHES}`)) ?? "";
  const current = new Map(files.map(({ path, sha256 }) => [path, sha256]));
  return [...hashes.matchAll(/^(\w+) {2}(.+)$/gm)]
    .filter(([, hash, path]) => current.get(path) !== hash)
    .map(([, , path]) => path);
}
