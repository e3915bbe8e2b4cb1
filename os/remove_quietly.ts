/** Removes a file, if it is there and can be removed. */
export function removeQuietly(path: string): void {
  try {
    Deno.removeSync(path);
  } catch { /* There is nothing to be done about it. */ }
}
