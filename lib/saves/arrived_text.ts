import { concatenate } from "../concatenate.ts";

/** As much of a text as has arrived when a write is refused: the bytes before that write, and its own. */
export function arrivedText(draft: Uint8Array, offset: number, data: Uint8Array): Uint8Array {
  return concatenate([draft.subarray(0, offset), data]);
}
