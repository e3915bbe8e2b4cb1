/** The messages between `lux9` and its subreaper: lines of JSON on a socket pair. */
import { Socket } from "node:net";
import type { Caller } from "./caller.ts";
import type { Process } from "./descendants.ts";

export interface Plan {
  readonly kind: "run";
  /** Each character is one byte. */
  readonly words: readonly string[];
  readonly caller: Caller;
  /** The command stays in the caller's process group, which has the terminal. */
  readonly sharesTerminal: boolean;
  /** Of a lock. Its command has ended only with all its descendants, and is killed before the lease runs out. */
  readonly lease?: { readonly ttlMs: number; readonly sentMs: number } | undefined;
}

export type Order =
  | Plan
  | { readonly kind: "signal"; readonly signal: number }
  | { readonly kind: "renewed"; readonly sentMs: number }
  | { readonly kind: "lost" };

export type Report =
  | { readonly kind: "ready" }
  | { readonly kind: "unstarted"; readonly errno: number }
  /** The command has ended a while ago, and these go on. */
  | { readonly kind: "lingering"; readonly processes: readonly Process[] }
  /** `code` is 128 plus the number of a signal. */
  | { readonly kind: "ended"; readonly code: number }
  | { readonly kind: "lost"; readonly survivors: readonly Process[] };

export class Channel<In, Out> {
  readonly #socket: Socket;

  constructor(fd: number) {
    this.#socket = new Socket({ fd, readable: true, writable: true }).setEncoding("utf8").on(
      "error",
      () => {},
    );
  }

  /** Resolves when the message has left, or the other process has gone. */
  send(message: Out): Promise<void> {
    return new Promise((sent) => this.#socket.write(`${JSON.stringify(message)}\n`, () => sent()));
  }

  /** Ends when the other process has gone. */
  async *messages(): AsyncGenerator<In, undefined> {
    let rest = "";
    try {
      for await (const text of this.#socket) {
        const lines = (rest + text).split("\n");
        rest = lines.pop()!;
        for (const line of lines) yield JSON.parse(line);
      }
    } catch { /* ECONNRESET: it left messages unread. */ }
  }

  close(): void {
    this.#socket.destroy();
  }
}
