import { Errno, NineError, withoutStack } from "../../os/mod.ts";
import type { Client } from "./client.ts";

/** Whether a request failed because its connection is gone, and not by the server's answer. */
export function isLost(client: Client, thrown: unknown): boolean {
  return client.end !== undefined && thrown instanceof NineError && thrown.errno === Errno.ECONNRESET;
}

/** The connection to `name` died under a request: nobody knows whether that was done. */
export class ConnectionLost extends NineError {
  constructor(name: string, end: NineError) {
    super("EIO", `The connection to ${name} broke during the request: ${end.message}`);
  }
}

/** The end of a connection whose server is being replaced. No request without an answer has had an effect, except a read. */
export const FAREWELL: NineError = withoutStack(Errno.ECONNRESET, "The node is being updated");

/** The rejection of a request that `Client.recall` took back: it had no effect, and may be sent again. */
export const RECALLED: NineError = withoutStack(
  Errno.EINTR,
  "The request was taken back before it had an effect",
);
