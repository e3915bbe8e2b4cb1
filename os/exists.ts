/** As `existsSync` of node:fs, which takes 30 ms to load. */
export function exists(path: string): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch {
    return false;
  }
}
