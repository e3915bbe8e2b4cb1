import type { Duplex } from "../../../9p/mod.ts";
import { DelayWindow } from "../../../lib/io/delay_window.ts";
import { ioBuffer } from "../../../lib/io/io_buffer.ts";
import { NineError, Subscribers } from "../../../os/mod.ts";
import { ByteQueue } from "./byte_queue.ts";
import { FRAME_HEAD_BYTES, frameHead, FrameParser } from "./frames.ts";

export const FRAME = {
  data: 0,
  /** The first frame each way: the bytes received so far, and the dialler's count of carriers. */
  hello: 1,
  /** The bytes that the reader has taken. The sender may forget them, and send as many more. */
  read: 2,
  /** Numbered. A pong answers the last one that has arrived. */
  ping: 3,
  pong: 4,
  /** The stream is closed, or unknown. It is answered in kind. */
  end: 5,
} as const;

/** The most bytes of one direction that are sent and not read. */
export const UNREAD_BYTES_MAX = 4 * 1024 * 1024;
const WINDOW_BYTES_MIN = 48 * 1024;
const PIECE_BYTES = 256 * 1024;

/** One connection below the stream. */
class Carrier {
  readonly out = new Uint8Array(PIECE_BYTES + 6 * FRAME_HEAD_BYTES);
  readonly window = new DelayWindow(WINDOW_BYTES_MIN, UNREAD_BYTES_MAX);
  /** The unanswered pings, each with the data that was sent before it. */
  readonly pings: { readonly number: number; readonly sent: number; readonly atMs: number }[] = [];
  lastPing = 0;
  /** Offsets in the stream. `sent` is unknown until the other end's hello. */
  sent: number | undefined;
  arrived = 0;
  toldRead = 0;
  owesHello = true;
  owesBeat = true;
  owedPong: number | undefined;
  hasSentEnd = false;
  isWriting = false;

  constructor(readonly duplex: Duplex) {}
}

/** A stream that delivers each byte once over any sequence of connections, its carriers. It has no timer, and dials nothing. */
export class ResumableStream implements Duplex {
  readonly absence = new Subscribers<[isAbsent: boolean]>();
  /** The current carrier has ended. */
  readonly lost = new Subscribers<[carrier: Duplex]>();
  readonly ended = new Subscribers();
  /** The calls of `beat` since a byte last came. */
  silentBeats = 0;
  /** This end has closed it. It ends when the other end has confirmed that. */
  isClosed = false;
  hasEnded = false;
  #isAbsent = false;
  #dropsUnsent = false;
  #hasHeardEnd = false;
  #carrier: Carrier | undefined;
  /** Accepted connections whose hello has not come. */
  readonly #candidates = new Set<Carrier>();
  #carriers = 0;
  readonly #outgoing = new ByteQueue();
  readonly #incoming = new ByteQueue();
  /** The offsets of the first bytes of `#outgoing` and `#incoming`. */
  #readThere = 0;
  #readHere = 0;
  #readAtBeat = 0;
  #wakeReader: (() => void) | undefined;
  #room: PromiseWithResolvers<void> | undefined;

  constructor(readonly isDialler: boolean, readonly now: () => number = () => performance.now()) {}

  get carrier(): Duplex | undefined {
    return this.#carrier?.duplex;
  }

  get roundTripMs(): number {
    return this.#carrier?.window.roundTripMs ?? 0;
  }

  get bufferedBytes(): number {
    return this.#outgoing.length + this.#incoming.length;
  }

  /** Whether more bytes would leave soon. */
  get hasRoom(): boolean {
    return this.#roomBytes > 0;
  }

  /** Goes on over this connection. The dialler may have given it up already, so the other end waits for its hello. */
  attach(duplex: Duplex): void {
    if (this.hasEnded) return duplex.close();
    const carrier = new Carrier(duplex);
    if (this.isDialler) this.#switchTo(carrier, this.#carriers + 1);
    else this.#candidates.add(carrier);
    void this.#receive(carrier);
    this.#send();
  }

  /** Sends a sign of life. */
  beat(): void {
    this.silentBeats++;
    if (this.#carrier) this.#carrier.owesBeat = true;
    this.#send();
    const read = this.#readHere + this.#readThere;
    if (read === this.#readAtBeat) { for (const queue of [this.#incoming, this.#outgoing]) queue.trim(); }
    this.#readAtBeat = read;
  }

  setAbsent(isAbsent: boolean): void {
    if (isAbsent !== this.#isAbsent) this.absence.emit(this.#isAbsent = isAbsent);
  }

  async read(into: Uint8Array): Promise<number | null> {
    while (this.#incoming.length === 0) {
      if (this.#isOver) return null;
      await new Promise<void>((wake) => this.#wakeReader = wake);
    }
    const count = this.#incoming.copy(0, into);
    this.#consume(count);
    return count;
  }

  async write(bytes: Uint8Array): Promise<number> {
    while (!this.hasRoom && !this.#isOver) await this.room();
    if (this.#isOver) throw new NineError("ECONNRESET", "The stream to the member has ended");
    const count = Math.min(bytes.length, this.#roomBytes);
    this.push(bytes.subarray(0, count));
    return count;
  }

  /** Writes without waiting, for a caller that has a bound of its own. */
  push(bytes: Uint8Array): void {
    if (this.#isOver) return;
    this.#outgoing.push(bytes);
    this.#send();
  }

  /** Resolves when it `hasRoom`, or takes no more bytes. */
  async room(): Promise<void> {
    if (!this.hasRoom && !this.#isOver) await (this.#room ??= Promise.withResolvers()).promise;
  }

  /** Written bytes still arrive, unless the other end is absent: a request that has failed must not take effect much later. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#dropsUnsent = this.#isAbsent;
    this.#consume(this.#incoming.length);
    this.#send();
    this.#wake();
  }

  /** Ends it without a word to the other end. */
  destroy(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    for (const carrier of [this.#carrier, ...this.#candidates]) carrier?.duplex.close();
    this.#carrier = undefined;
    this.#candidates.clear();
    this.#wake();
    this.ended.emit();
  }

  get #isOver(): boolean {
    return this.isClosed || this.hasEnded || this.#hasHeardEnd;
  }

  get #written(): number {
    return this.#readThere + this.#outgoing.length;
  }

  /** The offset up to which data may be sent. */
  #limit({ arrived, window }: Carrier): number {
    return Math.min(arrived + window.bytes, this.#readThere + UNREAD_BYTES_MAX);
  }

  get #roomBytes(): number {
    return this.#carrier ? this.#limit(this.#carrier) - this.#written : 0;
  }

  #consume(count: number): void {
    this.#incoming.drop(count);
    this.#readHere += count;
    if (this.#carrier && this.#owesRead(this.#carrier)) this.#send();
  }

  #owesRead({ toldRead }: Carrier): boolean {
    return this.#readHere - toldRead >= UNREAD_BYTES_MAX / 8;
  }

  #wake(): void {
    if (this.#incoming.length > 0 || this.#isOver) {
      this.#wakeReader?.();
      this.#wakeReader = undefined;
    }
    if (this.#room && (this.hasRoom || this.#isOver)) {
      this.#room.resolve();
      this.#room = undefined;
    }
  }

  #switchTo(carrier: Carrier, number: number): void {
    const before = this.#carrier;
    this.#carrier = carrier;
    this.#carriers = number;
    // Nothing can have arrived before the first carrier, which saves a round trip.
    if (number === 1) carrier.sent = 0;
    before?.duplex.close();
  }

  async #receive(carrier: Carrier): Promise<void> {
    const bytes = ioBuffer(PIECE_BYTES);
    const parser = new FrameParser(
      (data) => this.#takeData(carrier, data),
      (type, number, count) => this.#takeFrame(carrier, type, number, count),
    );
    try {
      for (let count; (count = await carrier.duplex.read(bytes)) !== null;) {
        parser.take(bytes, count);
        if (this.#candidates.has(carrier)) continue;
        if (carrier !== this.#carrier) break;
        this.silentBeats = 0;
        this.setAbsent(false);
        this.#wake();
        this.#send();
      }
    } catch { /* A broken carrier is replaced like one that has ended. */ }
    this.#candidates.delete(carrier);
    carrier.duplex.close();
    if (carrier !== this.#carrier) return;
    this.#carrier = undefined;
    if (this.#hasHeardEnd) this.destroy();
    else this.lost.emit(carrier.duplex);
  }

  #takeData(carrier: Carrier, data: Uint8Array): void {
    if (carrier !== this.#carrier) return;
    if (this.#incoming.length + data.length > UNREAD_BYTES_MAX) return this.destroy();
    if (this.isClosed) this.#readHere += data.length;
    else this.#incoming.push(data);
  }

  /** A frame that breaks the protocol ends the stream. */
  #takeFrame(carrier: Carrier, type: number, number: number, count: number): void {
    if (this.#candidates.delete(carrier) && type === FRAME.hello && count > this.#carriers) {
      this.#switchTo(carrier, count);
    }
    if (carrier !== this.#carrier) return carrier.duplex.close();
    switch (type) {
      case FRAME.hello:
        if (number < this.#readThere || number > this.#written) return this.destroy();
        carrier.sent ??= carrier.arrived = number;
        return;
      case FRAME.read:
        if (number < this.#readThere || number > (carrier.sent ?? -1)) return this.destroy();
        this.#outgoing.drop(number - this.#readThere);
        this.#readThere = number;
        return;
      case FRAME.ping:
        carrier.owedPong = number;
        return;
      case FRAME.pong: {
        const ping = carrier.pings.splice(0, carrier.pings.findIndex((one) => one.number === number) + 1)
          .pop();
        if (!ping) return this.destroy();
        const { window, arrived, sent } = carrier;
        window.confirmed(ping.sent - arrived, this.now() - ping.atMs, sent! - arrived);
        carrier.arrived = ping.sent;
        return;
      }
      case FRAME.end:
        this.#hasHeardEnd = true;
        if (!carrier.hasSentEnd) return;
    }
    this.destroy();
  }

  #send(): void {
    const carrier = this.#carrier;
    if (!carrier || carrier.isWriting) return;
    const length = this.#fill(carrier);
    if (length > 0) void this.#drain(carrier, length);
  }

  async #drain(carrier: Carrier, length: number): Promise<void> {
    const { duplex, out } = carrier;
    carrier.isWriting = true;
    try {
      do for (let at = 0; at < length;) at += await duplex.write(out.subarray(at, length)); while (
        carrier === this.#carrier && (length = this.#fill(carrier)) > 0
      );
      carrier.isWriting = false;
      if (this.#hasHeardEnd) this.destroy();
    } catch {
      duplex.close();
    }
  }

  /** Puts the frames that are due into the carrier's buffer, and returns their length. */
  #fill(carrier: Carrier): number {
    const { out, pings } = carrier;
    let at = 0;
    if (carrier.owesHello) {
      at = frameHead(out, at, FRAME.hello, this.#readHere + this.#incoming.length, this.#carriers);
    }
    if (carrier.owedPong !== undefined) at = frameHead(out, at, FRAME.pong, carrier.owedPong);
    if (at > 0 || carrier.owesBeat || this.#owesRead(carrier)) {
      at = frameHead(out, at, FRAME.read, carrier.toldRead = this.#readHere);
    }
    const isCut = this.#dropsUnsent || this.#hasHeardEnd;
    if (carrier.sent !== undefined && !isCut) {
      const step = carrier.window.bytes >> 2;
      const count = Math.min(Math.min(this.#written, this.#limit(carrier)) - carrier.sent, PIECE_BYTES, step);
      if (count > 0) {
        at = frameHead(out, at, FRAME.data, 0, count);
        at += this.#outgoing.copy(carrier.sent - this.#readThere, out.subarray(at, at + count));
        carrier.sent += count;
      }
      const unasked = carrier.sent - (pings.at(-1)?.sent ?? carrier.arrived);
      if (
        unasked >= step || carrier.lastPing === 0 || carrier.owesBeat && unasked > 0 && pings.length === 0
      ) {
        pings.push({ number: ++carrier.lastPing, sent: carrier.sent, atMs: this.now() });
        at = frameHead(out, at, FRAME.ping, carrier.lastPing);
      }
    }
    if (!carrier.hasSentEnd && (isCut || this.isClosed && carrier.sent === this.#written)) {
      carrier.hasSentEnd = true;
      at = frameHead(out, at, FRAME.end);
    }
    carrier.owesHello = carrier.owesBeat = false;
    carrier.owedPong = undefined;
    return at;
  }
}
