/** Modbus TCP: `transaction[2] protocol[2] length[2] id[1] pdu`. */
import { NineError, reasonOf } from "lux9";
import { writeAll } from "../../../lib/io/write_all.ts";
import { type FrameFormat, FrameReader } from "../../../lib/io/frame_reader.ts";
import type { Line } from "./pdu.ts";

/** The node connects for the driver, and may have to start a Worker for that on a small or busy machine. */
const CONNECT_MS_MIN = 15_000;
const PDU_BYTES_MAX = 253;

interface Answer {
  readonly transaction: number;
  readonly pdu: Uint8Array;
}

const FORMAT: FrameFormat<Answer> = {
  headBytes: 7,
  payloadBytes(head) {
    const bytes = head.getUint16(4) - 1;
    if (head.getUint16(2) === 0 && bytes > 0 && bytes <= PDU_BYTES_MAX) return bytes;
    throw new NineError("EPROTO", "the other end does not speak Modbus TCP");
  },
  frame: (head, payload) => ({ transaction: head.getUint16(0), pdu: payload.slice() }),
};

/** One connection for all clients, made when it is needed. Many devices take no second one. */
export class TcpLine implements Line {
  #connection: Deno.TcpConn | undefined;
  #transaction = 0;
  #waiting: PromiseWithResolvers<Uint8Array> | undefined;

  /** `address` is `HOST:PORT`. */
  constructor(readonly address: string, readonly timeoutMs: number) {}

  async exchange(id: number, request: Uint8Array): Promise<Uint8Array> {
    const connection = this.#connection ?? await this.#connect();
    const transaction = this.#transaction = this.#transaction % 0xffff + 1;
    const frame = Uint8Array.of(transaction >> 8, transaction, 0, 0, 0, request.length + 1, id, ...request);
    const { promise } = this.#waiting = Promise.withResolvers<Uint8Array>();
    // A device that has lost power closes nothing, so the next request gets a new connection.
    using _timer = setTimeout(
      () => this.#drop(connection, new NineError("ETIMEDOUT", `no answer within ${this.timeoutMs} ms`)),
      this.timeoutMs,
    );
    writeAll(connection, frame).catch(() => this.#drop(connection, closed()));
    return await promise;
  }

  [Symbol.asyncDispose](): Promise<void> {
    if (this.#connection) this.#drop(this.#connection, closed());
    return Promise.resolve();
  }

  async #connect(): Promise<Deno.TcpConn> {
    const [, hostname, port] = /^\[?(.*?)\]?:(\d+)$/.exec(this.address)!;
    const late = new AbortController();
    using _timer = setTimeout(
      () => late.abort(new Error("no answer")),
      Math.max(this.timeoutMs, CONNECT_MS_MIN),
    );
    const connection = await Deno.connect({ hostname, port: Number(port), signal: late.signal }).catch(
      (thrown) => {
        throw new NineError("EHOSTUNREACH", `cannot connect to ${this.address}: ${reasonOf(thrown)}`);
      },
    );
    this.#connection = connection;
    // Always reading, so that a write is not sent on a connection that the device has closed for being idle.
    this.#receive(connection).catch((thrown) =>
      this.#drop(connection, thrown instanceof NineError ? thrown : closed())
    );
    return connection;
  }

  async #receive(connection: Deno.TcpConn): Promise<never> {
    const frames = new FrameReader(FORMAT);
    const buffer = new Uint8Array(1024);
    for (let count; (count = await connection.read(buffer)) !== null;) {
      for (const { transaction, pdu } of frames.add(buffer.subarray(0, count))) {
        if (transaction === this.#transaction) this.#waiting?.resolve(pdu);
      }
    }
    throw closed();
  }

  #drop(connection: Deno.TcpConn, failure: NineError): void {
    if (connection !== this.#connection) return;
    this.#connection = undefined;
    connection.close();
    this.#waiting?.reject(failure);
  }
}

function closed(): NineError {
  return new NineError("ECONNRESET", "the device closed the connection");
}
