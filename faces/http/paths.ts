import { NineError } from "../../os/mod.ts";

/** PATH_MAX of Linux. */
const PATH_LENGTH_MAX = 4096;

/** The path of a URL as it was sent. `new URL` would resolve `..` in it. */
export function rawPath(url: string): string {
  return /^(?:https?:\/\/[^/]*)?([^?#]*)/i.exec(url)![1];
}

/** The path in the tree that a URL names below `prefix`, decoded once. EINVAL or ENAMETOOLONG. */
export function treePath(url: string, prefix: string): string {
  const raw = rawPath(url);
  if (raw !== prefix && !raw.startsWith(`${prefix}/`)) {
    throw new NineError("EINVAL", `The URL is not below ${prefix}`);
  }
  if (/%2f/i.test(raw)) throw new NineError("EINVAL", "A name cannot contain a slash (%2F)");
  return checkedPath(decoded(raw.slice(prefix.length)) || "/");
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new NineError("EINVAL", "The path is not percent-encoded UTF-8: write %25 for a percent sign");
  }
}

/** An absolute path, without doubled slashes or one at its end. EINVAL or ENAMETOOLONG. */
export function checkedPath(path: string): string {
  if (path.length > PATH_LENGTH_MAX) {
    throw new NineError(
      "ENAMETOOLONG",
      `The path has ${path.length} characters; the limit is ${PATH_LENGTH_MAX}`,
    );
  }
  if (!path.startsWith("/") || /\0|\/\.\.?(\/|$)/.test(path) || !path.isWellFormed()) {
    throw new NineError(
      "EINVAL",
      `${JSON.stringify(path)} must be an absolute path without ".", ".." and NUL`,
    );
  }
  return path.replace(/\/+/g, "/").replace(/\/$/, "") || "/";
}

/** A path of the tree, encoded for a URL. */
export function urlPath(path: string): string {
  return path.toWellFormed().split("/").map(encodeURIComponent).join("/");
}
