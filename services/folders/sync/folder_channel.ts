import { CallChannel, type CallChannelOptions, invoke } from "../../../lib/supervisor/mod.ts";
import { NineError } from "../../../os/mod.ts";

/** A target with this suffix is the `ThinSide` of the folder. */
export const THIN_TARGET = "/thin";

const TRANSFER_BYTES_MIN = 65_536;

/**
 * One end of the calls between the main isolate and the Worker for folders. A call's target is the name of a
 * folder, or empty for the end itself. Large byte arrays among the arguments and results are transferred, and
 * must not be used afterwards.
 */
export function folderChannel(
  post: CallChannelOptions["post"],
  targetOf: (name: string) => object | undefined,
): CallChannel {
  return new CallChannel({
    post,
    serve(call) {
      const target = targetOf(call.target);
      if (target === undefined) throw new NineError("EBADF", "The folder is not being synced");
      return invoke(target, call);
    },
    argumentTransfers: ({ args }) => largeBuffersOf(args),
    resultTransfers: (value) => largeBuffersOf([value].flat()),
  });
}

function largeBuffersOf(values: readonly unknown[]): Transferable[] {
  return values.flatMap((value) =>
    value instanceof Uint8Array && value.length >= TRANSFER_BYTES_MIN ? [value.buffer as ArrayBuffer] : []
  );
}
