import { NineError } from "../../../os/mod.ts";

export const PATH_CHARS_MAX = 4096;

export function join(dir: string, name: string): string {
  return dir === "" ? name : `${dir}/${name}`;
}

export function split(path: string): { dir: string; name: string } {
  const cut = path.lastIndexOf("/");
  return { dir: path.slice(0, Math.max(cut, 0)), name: path.slice(cut + 1) };
}

/** Throws for a path that could leave the directory. */
export function checkPath(path: string): void {
  if (path.length > PATH_CHARS_MAX) {
    throw new NineError(
      "ENAMETOOLONG",
      `A path of ${path.length} characters; the limit is ${PATH_CHARS_MAX}`,
    );
  }
  if (path === "" || !/(?:^|\/)\.{0,2}(?:\/|$)|\0/.test(path)) return;
  throw new NineError("EINVAL", `The path ${JSON.stringify(path)} has an empty name, a NUL, . or ..`);
}
