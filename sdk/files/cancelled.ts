import { type MaybePromise, NineError, type RequestContext } from "../../9p/mod.ts";
import { isCancellation } from "../../9p/outcomes/mod.ts";

/**
 * Answers with EIO if the server's code gives up a change that was cancelled. Without an answer, the client would take it
 * that nothing was done.
 */
export function answeredIfCancelled<T>(
  change: MaybePromise<T>,
  path: string,
  call: RequestContext,
): MaybePromise<T> {
  if (!(change instanceof Promise)) return change;
  return change.catch((thrown) => {
    if (!call.signal.aborted || thrown instanceof NineError) throw thrown;
    if (!isCancellation(thrown)) console.error(thrown);
    throw new NineError("EIO", `The change to ${path} was cancelled while it ran: it may have taken effect`);
  });
}
