import { ignoreErrnoSync } from "./error.ts";

/** Whether a path leads to a file. Throws if that is unknown, so use it wherever "no" would change or leave out data. */
export function isPresent(path: string): boolean {
  return ignoreErrnoSync(["ENOENT", "ENOTDIR"], () => Deno.statSync(path)) !== undefined;
}

/** Follows links. Undefined if that fails, for whatever reason. */
export function statIfThere(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.statSync(path);
  } catch {
    return undefined;
  }
}

/** As `existsSync` of node:fs, which takes 30 ms to load. Any error counts as "no": see `isPresent`. */
export function exists(path: string): boolean {
  return statIfThere(path) !== undefined;
}
