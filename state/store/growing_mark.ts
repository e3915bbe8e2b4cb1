/**
 * Marks a file that a synced folder has sent while a program was still writing it, and that does not continue its last complete
 * version. docs/design/folders.md#growing-files has the reasons.
 */
import { versionTag } from "./unfinished_copies.ts";

/** The attribute that holds the mark. */
export const GROWING_XATTR = "user.lux9.growing";

type Version = NonNullable<Parameters<typeof versionTag>[0]>;

/** `writer` names the folder that sends the file. Only that folder can see when the file rests. */
export function packGrowingMark(file: Version, writer: string): Uint8Array {
  return new TextEncoder().encode(`${versionTag(file)}/${writer}`);
}

/**
 * Returns the writer in a file's mark, or undefined if the file is not marked. A mark holds only for the size and time that it
 * names, because a write through a mount leaves the attribute in place.
 */
export function growingWriterOf(file: Version, value: Uint8Array | undefined): string | undefined {
  if (value === undefined) return undefined;
  const [tag, writer] = new TextDecoder().decode(value).split("/");
  return tag === versionTag(file) ? writer : undefined;
}
