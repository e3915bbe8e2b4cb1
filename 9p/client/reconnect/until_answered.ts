import { ConnectionLost } from "../connection_lost.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { decide, type Found, namesToLookAt, type Unanswered } from "./unanswered.ts";

/** A request that loses the connection repeatedly may be crashing the server. */
const LOSSES_MAX = 3;

/** The two steps of a request; both throw `ConnectionLost` where the connection dies under them. */
export interface Sending<T> {
  send(): Promise<T>;
  /** Which files the names lead to. */
  look(names: readonly (keyof Found)[]): Promise<Found>;
}

/**
 * Sends a request, over as many connections as it takes, until its answer is known. Undefined where it was found to be done,
 * though its answer was lost.
 */
export async function untilAnswered<T>(
  request: Unanswered,
  { send, look }: Sending<T>,
): Promise<T | undefined> {
  let isOpen = false;
  for (let losses = 0;;) {
    try {
      if (isOpen && decide(request, await look(namesToLookAt(request))) === "done") return undefined;
      isOpen = false;
      return await send();
    } catch (thrown) {
      if (thrown instanceof ConnectionLost) {
        isOpen = true;
        if (++losses < LOSSES_MAX) continue;
      } else if (isOpen && request.does !== "same" && errnoOf(thrown) === Errno.ENOTCONN) {
        throw new NineError("EIO", `${(thrown as Error).message}: nobody knows whether the request was done`);
      }
      throw thrown;
    }
  }
}
