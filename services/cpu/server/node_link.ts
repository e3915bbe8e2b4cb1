import { type Duplex, NineError } from "lux9";
import { dialPolled, type Poller } from "../../../faces/fuse/mod.ts";
import { onAbort } from "../../../lib/async/or_aborted.ts";
import { c, OPEN } from "../../../os/libc/mod.ts";
import { JsonLines } from "./json_lines.ts";
import { type JobReport, NODE_SOCKET, type NodeRequest, type Refusal } from "./messages.ts";

/** The node has refused for good. */
export class Refused extends NineError {}

export interface Accepted<Answer> {
  readonly answer: Answer;
  readonly duplex: Duplex;
  readonly lines: JsonLines<unknown, JobReport>;
}

/** The server's way to its node, which admits jobs and connects them to their files. */
export class NodeLink {
  readonly #path: string;

  constructor(stateFolder: string, readonly poller: Poller) {
    // The path of a unix socket has at most 107 bytes, and a home can be anywhere.
    const folder = c.open(new TextEncoder().encode(`${stateFolder}\0`), OPEN.PATH | OPEN.CLOEXEC, 0);
    this.#path = `/proc/self/fd/${folder}/${NODE_SOCKET}`;
  }

  /** Opens a connection for one request. Throws the node's refusal. */
  async ask<Answer extends object>(request: NodeRequest, signal: AbortSignal): Promise<Accepted<Answer>> {
    const duplex = await dialPolled({ net: "unix", path: this.#path }, this.poller, signal);
    using _listener = onAbort(signal, () => duplex.close());
    const lines = new JsonLines<Answer | Refusal, NodeRequest | JobReport>(duplex);
    try {
      await lines.send(request);
      const answer = await lines.receive();
      if (answer === undefined) throw new NineError("ENOTCONN", "The connection ended without an answer");
      if ("errno" in answer) throw new (answer.isFinal ? Refused : NineError)(answer.errno, answer.reason);
      return { answer, duplex, lines };
    } catch (thrown) {
      duplex.close();
      throw thrown;
    }
  }
}
