/** Modbus RTU: `id[1] pdu crc[2]` on a serial line. */
import { Buffer } from "node:buffer";
import { NineError } from "lux9";
import { concatenate } from "../../../lib/concatenate.ts";
import { pause } from "../../../lib/async/pause.ts";
import { byteMs, type LineSettings } from "../tty/line_settings.ts";
import { Port } from "../tty/port.ts";
import { answerBytes, EXCEPTION, EXCEPTION_BYTES, type Line, readOfMirrored } from "./pdu.ts";

/** Of earlier bytes, only so many can belong to an answer that is not complete yet. */
const KEPT_BYTES = 256;
/** The silence between frames is 3.5 bytes long, and at least this. */
const GAP_MS_MIN = 1.75;

export class RtuLine implements Line {
  readonly #port: Port;
  #listener: { onBytes(bytes: Uint8Array): void; onFailure(failure: NineError): void } | undefined;
  #heardAtMs = -Infinity;
  /** By id: until when a device may still answer a request that has timed out. */
  readonly #lateUntilMs = new Map<number, number>();
  /** Whether the adapter hears its own bytes, as some do on RS-485. Unknown until a request has shown it. */
  #echoes: boolean | undefined;

  /** `onChange` is called whenever `trouble` may have changed. */
  constructor(
    path: string,
    settings: LineSettings,
    readonly timeoutMs: number,
    onChange: () => void,
  ) {
    this.#port = new Port(path, settings, {
      onBytes: (bytes) => {
        this.#heardAtMs = performance.now();
        this.#listener?.onBytes(bytes);
      },
      onChange: (failure) => {
        this.#echoes = undefined;
        if (failure) this.#listener?.onFailure(failure);
        queueMicrotask(onChange);
      },
    });
  }

  get trouble(): string | undefined {
    return this.#port.failure?.message;
  }

  async exchange(id: number, request: Uint8Array): Promise<Uint8Array> {
    const read = readOfMirrored(request);
    // The echo of such a write would pass for its answer. The echo of a read never does.
    if (read && this.#echoes === undefined) await this.#exchange(id, read, false).catch(() => {});
    return await this.#exchange(id, request, read !== undefined);
  }

  async #exchange(id: number, request: Uint8Array, isMirrored: boolean): Promise<Uint8Array> {
    const eachMs = byteMs(this.#port.settings);
    // An answer names no register, so a late one would pass for the answer to this request.
    await pauseUntil(this.#lateUntilMs.get(id) ?? 0);
    await pauseUntil(this.#heardAtMs + Math.max(3.5 * eachMs, GAP_MS_MIN));
    const { tty } = this.#port;
    const frame = withCrc(Uint8Array.of(id, ...request));
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    let received: Uint8Array = new Uint8Array();
    let count = 0;
    let awaitsEcho = !isMirrored || this.#echoes;
    this.#echoes ??= false;
    this.#listener = {
      onBytes: (bytes) => {
        count += bytes.length;
        received = concatenate([received.subarray(-KEPT_BYTES), bytes]);
        const echoAt = awaitsEcho ? Buffer.from(received).indexOf(frame) : -1;
        if (echoAt >= 0) {
          awaitsEcho = false;
          this.#echoes = true;
          received = received.subarray(echoAt + frame.length);
          count -= frame.length;
        }
        const answer = findAnswer(received, id, request);
        if (answer) resolve(answer);
      },
      onFailure: reject,
    };
    const over = new AbortController();
    using _timer = setTimeout(() => {
      tty.discardOutput();
      this.#lateUntilMs.set(id, performance.now() + this.timeoutMs);
      reject(unanswered(count, this.timeoutMs));
    }, this.timeoutMs + (frame.length + answerBytes(request) + 3) * eachMs);
    tty.write(frame, over.signal).catch(reject);
    try {
      return await promise;
    } finally {
      over.abort();
      this.#listener = undefined;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#port[Symbol.asyncDispose]();
  }
}

/** Finds a frame by its contents. USB adapters and the scheduler blur the pauses that are meant to separate frames. */
function findAnswer(bytes: Uint8Array, id: number, request: Uint8Array): Uint8Array | undefined {
  for (let at = bytes.indexOf(id); at >= 0; at = bytes.indexOf(id, at + 1)) {
    if ((bytes[at + 1] & ~EXCEPTION) !== request[0]) continue;
    const end = at + 1 + (bytes[at + 1] & EXCEPTION ? EXCEPTION_BYTES : answerBytes(request));
    if (end + 2 <= bytes.length && crcOf(bytes.subarray(at, end + 2)) === 0) return bytes.slice(at + 1, end);
  }
}

function withCrc(bytes: Uint8Array): Uint8Array {
  const crc = crcOf(bytes);
  return Uint8Array.of(...bytes, crc, crc >> 8);
}

/** CRC-16/MODBUS. It is 0 for a whole frame. */
function crcOf(bytes: Uint8Array): number {
  let crc = 0xffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? crc >> 1 ^ 0xa001 : crc >> 1;
  }
  return crc;
}

async function pauseUntil(timeMs: number): Promise<void> {
  const leftMs = timeMs - performance.now();
  if (leftMs > 0) await pause(Math.ceil(leftMs));
}

function unanswered(count: number, timeoutMs: number): NineError {
  return count === 0
    ? new NineError(
      "ETIMEDOUT",
      `no answer within ${timeoutMs} ms: check the id, the baud rate and the wiring`,
    )
    : new NineError(
      "EPROTO",
      `${count} bytes of noise and no answer: check baud rate, parity and the wiring`,
    );
}
