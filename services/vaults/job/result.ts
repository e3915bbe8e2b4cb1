import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { Result } from "./messages.ts";

/** The outcome of `act`, in a form that a message can carry. */
export function resultOf(act: () => unknown): Promise<Result> {
  return Promise.try(act).then(
    (value) => ({ value }),
    (thrown) => ({ errno: errnoOf(thrown), reason: reasonOf(thrown) }),
  );
}

export function valueOf(result: Result): unknown {
  if ("value" in result) return result.value;
  throw new NineError(result.errno, result.reason);
}

/** The buffer of large bytes that the sender is done with, to transfer it instead of copying it. */
export function bufferOf(bytes: unknown): ArrayBuffer[] {
  return bytes instanceof Uint8Array && bytes.length > 65_536 && bytes.length === bytes.buffer.byteLength
    ? [bytes.buffer as ArrayBuffer]
    : [];
}
