/** The path below which a proxy shows the node, or "". */
export const BASE = new URL("../..", import.meta.url).pathname.slice(0, -1);

export const nameOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);
export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf("/")) || "/";
export const join = (folder: string, name: string): string => `${folder === "/" ? "" : folder}/${name}`;
export const extensionOf = (path: string): string =>
  /.\.([^.]+)$/.exec(nameOf(path))?.[1].toLowerCase() ?? "";
export const isWithin = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(join(folder, ""));

/** The browser would resolve `..`, and so turn a file's address into another route of the API. */
export function encodePath(path: string): string {
  const names = path.split("/");
  if (names.includes("..") || names.includes(".")) {
    throw new Error(`${path} contains . or ..: write the path without it`);
  }
  return names.map(encodeURIComponent).join("/");
}

/** The address of a view. */
export function link(view: string, path = "/"): string {
  return `#/${view}${encodePath(path)}`;
}
