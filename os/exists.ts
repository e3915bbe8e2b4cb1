/** Follows links. Undefined if that fails, for whatever reason. */
export function statIfThere(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.statSync(path);
  } catch {
    return undefined;
  }
}

/** As `existsSync` of node:fs, which takes 30 ms to load. */
export function exists(path: string): boolean {
  return statIfThere(path) !== undefined;
}
