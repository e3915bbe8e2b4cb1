import type { Context } from "hono";
import { pause } from "../../../lib/async/pause.ts";
import { onAbort } from "../../../lib/async/or_aborted.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import { type FaceEnv, type FaceNode, logFault } from "../../http/mod.ts";
import type { Numbered } from "./event_journal.ts";

const UNSENT_BYTES_MAX = 256 * 1024;
const DRAIN_MS = 100;

const loadRpc = (): Promise<typeof import("./rpc_socket.ts")> =>
  import(import.meta.resolve("./rpc_socket.ts"));

/** Accepts a WebSocket that answers JSON-RPC, until the token ends. It aborts `left` when it has closed. */
export function acceptSocket(
  c: Context<FaceEnv>,
  node: FaceNode,
  left: AbortController,
): { socket: WebSocket; response: Response } {
  try {
    const { origin } = new URL(c.req.url);
    const { socket, response } = Deno.upgradeWebSocket(c.req.raw);
    const ending = onAbort(c.env.caller.ended, () => socket.close(1008, "The token has ended"));
    socket.onclose = socket.onerror = () => {
      ending[Symbol.dispose]();
      left.abort();
    };
    let rpc: Promise<{ take(data: unknown): Promise<void> }> | undefined;
    socket.onmessage = ({ data }) => {
      rpc ??= loadRpc().then(({ RpcSocket }) => new RpcSocket(socket, node, c.env, origin, left.signal));
      rpc.then((loaded) => loaded.take(data)).catch((thrown) => {
        logFault(thrown);
        socket.close(1011, "The call failed");
      });
    };
    return { socket, response };
  } catch (thrown) {
    left.abort();
    throw new NineError("EINVAL", reasonOf(thrown));
  }
}

/** Sends events until the journal has ended, and closes the socket then. */
export async function sendEvents(
  socket: WebSocket,
  batches: AsyncGenerator<Numbered[]>,
  ended: AbortSignal,
  wrap = (json: string) => json,
): Promise<void> {
  try {
    for await (const batch of batches) {
      if (socket.readyState !== WebSocket.OPEN || ended.aborted) break;
      for (const { json } of batch) socket.send(wrap(json));
      await drained(socket, ended);
    }
    socket.close(1008, "The token has ended");
  } catch {
    socket.close(1011, "The events cannot be read");
  }
}

/** A WebSocket has no event for a drained buffer. */
export async function drained(socket: WebSocket, ended: AbortSignal): Promise<void> {
  while (socket.readyState === WebSocket.OPEN && !ended.aborted && socket.bufferedAmount > UNSENT_BYTES_MAX) {
    await pause(DRAIN_MS);
  }
}
