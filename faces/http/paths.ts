import { bytesOfPath, NineError, pathOfBytes } from "../../9p/mod.ts";

/** PATH_MAX of Linux. */
const PATH_LENGTH_MAX = 4096;

/** The path of a URL as it was sent. `new URL` would resolve `..` in it. */
export function rawPath(url: string): string {
  return /^(?:https?:\/\/[^/]*)?([^?#]*)/i.exec(url)![1];
}

/**
 * The path in the tree that a URL names below `prefix`, decoded once. EINVAL or ENAMETOOLONG.
 * With `takesBytes`, a name that is not UTF-8 is escaped as in a served folder, and so keeps its bytes.
 * With `isLiteral` too, a name that only looks like such an escape stays a name of its own.
 */
export function treePath(
  url: string,
  prefix: string,
  { takesBytes = false, isLiteral = false } = {},
): string {
  const raw = rawPath(url);
  if (raw !== prefix && !raw.startsWith(`${prefix}/`)) {
    throw new NineError("EINVAL", `The URL is not below ${prefix}`);
  }
  if (/%2f/i.test(raw)) throw new NineError("EINVAL", "A name cannot contain a slash (%2F)");
  return checkedPath(decoded(raw.slice(prefix.length), takesBytes, isLiteral) || "/");
}

function decoded(text: string, takesBytes: boolean, isLiteral: boolean): string {
  try {
    const path = decodeURIComponent(text);
    return isLiteral ? pathOfBytes(new TextEncoder().encode(path)) ?? path : path;
  } catch {
    if (/%(?![0-9a-f]{2})/i.test(text)) {
      throw new NineError("EINVAL", "The path is not percent-encoded: write %25 for a percent sign");
    }
    const bytes = text.split(/(%..)/).flatMap((piece, i) =>
      i % 2 === 1 ? [parseInt(piece.slice(1), 16)] : [...new TextEncoder().encode(piece)]
    );
    const path = takesBytes && pathOfBytes(Uint8Array.from(bytes));
    if (!path) throw new NineError("EINVAL", "A name in the path is not UTF-8: convert it to UTF-8");
    return path;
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

/** Like `urlPath`, but an escaped name gets its original bytes back. */
export function literalUrlPath(path: string): string {
  const encoded = (byte: number) =>
    byte < 0x80 ? urlPath(String.fromCharCode(byte)) : `%${byte.toString(16).toUpperCase()}`;
  return path.includes("\\") ? Array.from(bytesOfPath(path), encoded).join("") : urlPath(path);
}
