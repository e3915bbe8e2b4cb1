import { type Author, authorBytes } from "./id.ts";

export const NAME_BYTES_MAX = 255;
/**
 * `NAME.conflict-AUTHOR-HASH`: 8 digits of the author and 8 of the hash, or up to 64 if names would collide.
 */
const CONFLICT = /^(.+)\.conflict-[0-9a-f]{8}-[0-9a-f]{8,64}$/s;
const USUAL_SUFFIX_BYTES = ".conflict-00000000-00000000".length;
const utf8 = new TextEncoder();

/** Whether a directory may hold this name. */
export function isName(name: string): boolean {
  if (name === "" || name === "." || name === ".." || name.includes("/") || name.includes("\0")) return false;
  if (name.length > NAME_BYTES_MAX || !name.isWellFormed()) return false;
  return name.length * 3 <= NAME_BYTES_MAX || utf8.encode(name).length <= NAME_BYTES_MAX;
}

/** The original name within a conflict name, even one that a user typed. Undefined for other names. */
export function lostName(name: string): string | undefined {
  return CONFLICT.exec(name)?.[1];
}

/**
 * The name under which the loser of a conflict is shown. It depends only on the original name and on the
 * losing change's author and hash (hexadecimal), so it is the same on every replica, whatever else is in the
 * conflict. Suffixes never nest: a conflict name that loses again gets its suffix replaced. The result cannot
 * act as a recipe, since a recipe ends in `.fn`. `spareBytes` stay free for a further suffix.
 */
export function conflictName(name: string, author: Author, hash: string, spareBytes = 0): string {
  const suffix = `.conflict-${authorBytes(author).toHex().slice(0, 8)}-${hash}`;
  return withinBytes(lostName(name) ?? name, NAME_BYTES_MAX - suffix.length - spareBytes) + suffix;
}

/** A file's conflict names sort from the first text up to, but not including, the second. Other names may be among them. */
export function conflictNameRange(name: string): [first: string, end: string] {
  const start = withinBytes(name, NAME_BYTES_MAX - USUAL_SUFFIX_BYTES);
  return [`${start}.conflict-`, `${start}.conflict.`];
}

/** The name that a conflict file gets when its file is renamed to `name`. */
export function movedConflictName(conflict: string, name: string): string {
  const suffix = conflict.slice(lostName(conflict)!.length);
  return withinBytes(name, NAME_BYTES_MAX - suffix.length) + suffix;
}

/** Truncates to `bytesMax` bytes of UTF-8, at a character boundary. */
function withinBytes(text: string, bytesMax: number): string {
  if (utf8.encode(text).length <= bytesMax) return text;
  let bytes = 0;
  let end = 0;
  for (const character of text) {
    bytes += utf8.encode(character).length;
    if (bytes > bytesMax) break;
    end += character.length;
  }
  return text.slice(0, end);
}
