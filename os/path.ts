/** `join` and `resolve` of node:path, for the modules that every command loads: the first `node:` module costs 10 ms. */

/** Joins with slashes and removes `.`, `..` and doubled slashes. Unlike node:path, it keeps no slash at the end. */
export function joinPath(...parts: string[]): string {
  const path = parts.filter((part) => part !== "").join("/");
  const root = path.startsWith("/") ? "/" : "";
  const names: string[] = [];
  for (const name of path.split("/")) {
    if (name === "" || name === ".") continue;
    if (name === ".." && (root || (names.at(-1) ?? "..") !== "..")) names.pop();
    else names.push(name);
  }
  return root + names.join("/") || ".";
}

/** The absolute path, from the working directory. */
export function resolvePath(path: string): string {
  return path.startsWith("/") ? joinPath(path) : joinPath(Deno.cwd(), path);
}

/** Whether a path is that folder or below it. Neither is normalized here. */
export function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(folder.endsWith("/") ? folder : `${folder}/`);
}
