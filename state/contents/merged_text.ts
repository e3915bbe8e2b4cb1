import { mergeText } from "../text/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { type Content, MERGE_BYTES_MAX, type MergeRequest } from "../tree/mod.ts";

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
  bytesOf: (content: Stored) => Uint8Array,
): Uint8Array | undefined {
  if ([...sides, ...base ? [base] : []].some(({ size }) => size > MERGE_BYTES_MAX)) return undefined;
  try {
    return mergeText(base ? bytesOf(base) : new Uint8Array(0), sides.map(bytesOf));
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EIO) throw thrown;
    return undefined;
  }
}
