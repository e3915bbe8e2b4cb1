import { mergeText } from "../text/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { type Content, MERGE_BYTES_MAX, type MergeRequest } from "../tree/mod.ts";
import { type ChunkReader, decodeDescriptor } from "../chunks/mod.ts";

type Stored = Pick<Content, "size" | "descriptor">;

/**
 * The three-way merge of concurrent versions of a text. Undefined if they conflict, or if a side or the base
 * is too large, absent or damaged. The versions are then shown side by side.
 *
 *     The base has the lines "a b c".
 *     One replica writes "A b c". Concurrently, another writes "a b C".
 *     The merge is "A b C".
 */
export function mergedText(
  { base, sides }: MergeRequest,
  reader: ChunkReader,
): Uint8Array | undefined {
  if ([...sides, ...base ? [base] : []].some(({ size }) => size > MERGE_BYTES_MAX)) return undefined;
  try {
    return mergeText(
      base ? bytesOf(reader, base) : new Uint8Array(0),
      sides.map((side) => bytesOf(reader, side)),
    );
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EIO) throw thrown;
    return undefined;
  }
}

/** Reads a whole content. */
export function bytesOf(reader: ChunkReader, { size, descriptor }: Stored): Uint8Array {
  const bytes = new Uint8Array(size);
  if (size > 0) reader.read(decodeDescriptor(descriptor), 0, bytes);
  return bytes;
}
