import { type MaybePromise, NineError, type RequestContext } from "lux9";
import type { Endpoint } from "./address.ts";
import { Line } from "./line.ts";

/** The socket of a conversation. It leaves out the functions that its kind does not have. */
export interface Channel {
  /** The first word of `status`. */
  readonly state: string;
  readonly local: Endpoint;
  readonly remote?: Endpoint;
  /** Why it broke, if it did. */
  readonly failure?: NineError;
  /** With `position`, see `sequenced` in docs/how-to/net.md. */
  read?(max: number, call: RequestContext, position?: number): MaybePromise<Uint8Array>;
  /** Keeps `data`. */
  write?(data: Uint8Array, call: RequestContext, position?: number): MaybePromise<number>;
  accept?(call: RequestContext): MaybePromise<Channel>;
  /** Replaces an announced UDP port. */
  withHeaders?(check: (to: Endpoint) => Promise<unknown>): Channel;
  /** The descriptor of a socket that has not been read or written. This process then only closes it. */
  lend?(): number | undefined;
  /** Reads before a client asks, so that `state` shows the end of the connection. */
  readAhead?(): void;
  shutdown?(): void;
  keepAlive?(ms: number): void;
  /** Sends what was written, and resolves when the socket is closed. With a failure, the other end gets an error instead. */
  close(failure?: NineError): MaybePromise<void>;
}

export const CLOSED = new NineError("ENOTCONN", "The conversation is closed");

/** More calls than this are refused until `listen` is opened. */
const BACKLOG = 2048;

/** The calls that an announced port has got, and the opens of `listen` that wait for one. */
export class Backlog {
  readonly #calls: Channel[] = [];
  readonly #listeners = new Line<Channel>();

  get isFull(): boolean {
    return this.#calls.length >= BACKLOG;
  }

  add(channel: Channel): void {
    this.#calls.push(channel);
    this.#listeners.advance();
  }

  take(call: RequestContext): MaybePromise<Channel> {
    return this.#listeners.join(() => this.#calls.shift(), call);
  }

  close(failure: NineError): void {
    this.#listeners.fail(failure);
    for (const channel of this.#calls.splice(0)) channel.close(failure);
  }
}
