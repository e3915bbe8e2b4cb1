/** A write that fills its request may be the start of a longer one, and 9P cannot say so. A file of messages refuses it. */
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { IOHDRSZ } from "../../wire/codec.ts";
import { mayTakeMessages, MESSAGE_BYTES_MAX, MESSAGES_XATTR } from "../../xattrs.ts";
import type { Fid } from "../fid.ts";
import type { RequestContext } from "../file_server.ts";
import type { Session } from "../session.ts";

/** Undefined if the write may go on at once. Later writes of the fid wait for the same answer, so they stay in order. */
export function checkWhole(
  session: Session,
  fid: Fid,
  bytes: number,
  call: RequestContext,
): Promise<void> | undefined {
  const { msize, server } = session;
  if (fid.wholeCheck) return fid.wholeCheck === "passed" ? undefined : fid.wholeCheck;
  const isFull = bytes >= msize - IOHDRSZ || session.ninePFuse?.isFullWrite(bytes);
  if (!isFull || bytes > MESSAGE_BYTES_MAX || !mayTakeMessages(server.qid(fid.node))) return undefined;
  const passed = () => void (fid.wholeCheck = "passed");
  // The refusal stays, since stdio sends the rest of a text after an error.
  return fid.wholeCheck = Promise.try(() => server.getxattr?.(fid.node, MESSAGES_XATTR, call)).then(
    (value) => {
      if (!value) return passed();
      throw new NineError(
        "EMSGSIZE",
        `This client splits writes after ${bytes} bytes, and each write to this file is one message: ` +
          "open it again and write less, or use lux9 put or lux9 mount",
      );
    },
    (thrown) => {
      if (!call.signal.aborted && errnoOf(thrown) !== Errno.ENOTCONN) return passed();
      fid.wholeCheck = undefined;
      throw thrown;
    },
  );
}
