import { HEADER_BYTES, NOTAG } from "../../wire/codec.ts";
import { NineError } from "../../../os/mod.ts";
import { MESSAGES } from "../../wire/messages.ts";
import { turns } from "../../../lib/async/turns.ts";
import { ioBuffer } from "../../../lib/io/io_buffer.ts";
import type { Pages } from "../../../lib/pages/page.ts";
import { Reader } from "../../wire/reader.ts";
import { freeNow } from "../../../lib/free_now.ts";
import { Ahead } from "./ahead.ts";
import type { Duplex } from "./duplex.ts";
import { HANDLERS } from "../dialects/handlers.ts";
import type { Engine } from "../engine.ts";
import { type Listener, Session } from "../session.ts";
import { Replies } from "../replies.ts";
import type { Outlet } from "../outlet.ts";

/** The bytes each way that a connection may hold without asking the budget; fewer if there are many connections. */
const FREE_BYTES = 256 * 1024;
const IN_BYTES_FIRST = 16 * 1024;
/**
 * A batch of replies is sent early when it grows beyond this size. Smaller batches wake the client too often,
 * and larger ones leave the processor's cache before the client has copied them
 * (docs/design/9p.md#batches-of-replies).
 */
const FLUSH_BYTES = 500 * 1024;
/**
 * Replies are also flushed after this time, so that client and node work in parallel instead of waiting for
 * each other. The clock is read every FLUSH_REQUESTS requests.
 */
const FLUSH_MS = 0.3;
const FLUSH_REQUESTS = 24;
/** The capacity that a buffer keeps between uses while connections are few: a new one per batch is costly. */
const KEEP_BYTES = 4 * 1024 * 1024;
/** The capacity that an idle buffer keeps. */
const IDLE_BYTES = 16 * 1024;
/** Replies below this size are sent without a promise where the stream can. The part that it does not take is copied. */
const SHORT_BYTES = 32 * 1024;
const TREAD = MESSAGES.Tread.type;
/** The shortest read that a lack of budget may lead to, bytes. */
const ROOM_MIN = 4096;
/** When the budget is short, a stalled holder is closed after this fraction of the stall time. */
const SHORT_STALL = 1 / 8;
/** A client that has waited this many stall times for budget is closed: it may have gone long ago. */
const WAIT_STALLS = 4;

/**
 * One client's connection. It splits the incoming bytes into frames for its `Session`, and sends the replies
 * in batches, which saves system calls.
 *
 * Buffers beyond a small allowance come from a memory budget that all connections share, so that clients
 * cannot exhaust the node's memory. A client that stops reading its replies, or stalls within a large frame,
 * is disconnected.
 */
export class Connection implements Outlet {
  /** Where replies are written now; its bytes leave at the next flush. */
  out = new Replies();
  readonly session: Session;
  readonly beganAtMs: number = performance.now();
  /** Set before a farewell: what arrives is dropped. */
  ignoresRequests = false;
  #spare = new Replies();
  #in = new Uint8Array(IN_BYTES_FIRST);
  #view = new DataView(this.#in.buffer);
  #reader = new Reader(this.#in);
  /** While `#in` holds a large frame: the buffer for small ones. */
  #small: Uint8Array<ArrayBuffer> | undefined;
  /** The buffer of the last large frame. It is kept, with its budget, since another is likely to follow. */
  #parked: Uint8Array<ArrayBuffer> | undefined;
  /** Budget held for the incoming buffer. */
  #inTaken = 0;
  /** Budget held for `out`, the part of that for the last `room`, and budget held for the write in progress. */
  #outTaken = 0;
  #roomTaken = 0;
  #sendingTaken = 0;
  #writing: Promise<void> | undefined;
  #handling = false;
  #kicked = false;
  #closed = false;
  #isReading = false;
  readonly #ended = Promise.withResolvers<void>();
  /** Set while the next frame waits for room at the gate. */
  #isPaused = false;
  /** Ends the waiting for a part of the budget, or for room at the gate. */
  #giveUpWaiting: (() => void) | undefined;
  readonly #ahead: Ahead;
  /** The time of the last progress in either direction, by which stalls are detected. */
  #progressAt = performance.now();
  #isAbsent = false;

  constructor(readonly engine: Engine, listener: Listener, readonly duplex: Duplex) {
    this.session = new Session(engine, listener, this, HANDLERS);
    this.#ahead = new Ahead(duplex);
    duplex.absence?.subscribe((isAbsent) => {
      this.#isAbsent = isAbsent;
      this.session.absentSinceMs = isAbsent ? performance.now() : undefined;
      if (!isAbsent) this.#progressAt = performance.now();
    });
  }

  /** Serves until the client goes or breaks the protocol; then its resources are released. */
  async run(): Promise<void> {
    const watch = setInterval(() => this.#watch(), Math.max(this.engine.stallMs * SHORT_STALL, 10));
    Deno.unrefTimer(watch);
    this.engine.connections++;
    try {
      await this.#serve();
    } catch (thrown) {
      // A failed read only means that the client has gone, and each transport has its own errors for that.
      if (thrown instanceof NineError || !this.#isReading && !this.#closed) this.engine.reportQuiet(thrown);
    } finally {
      clearInterval(watch);
      this.close();
      this.session.reset();
      await this.session.closed();
      await this.#writing;
      this.#freeBuffers();
      this.engine.connections--;
      this.#ended.resolve();
    }
  }

  /** Frees all buffers and returns their budget, after the connection has ended. */
  #freeBuffers(): void {
    for (const bytes of [this.#in, this.#small, this.#parked]) if (bytes) freeNow(bytes.buffer);
    this.#small = this.#parked = undefined;
    this.#ahead.letGo();
    for (const writer of [this.out, this.#spare]) writer.clear(0);
    const { budget } = this.engine;
    budget.idle.delete(this.#unpark);
    budget.give(this.#inTaken + this.#outTaken);
    this.#inTaken = this.#outTaken = 0;
  }

  /** Whether a request is under way or a reply has not left yet. */
  get isBusy(): boolean {
    return this.#writing !== undefined || this.out.length > 0 || this.session.isBusy;
  }

  /**
   * Tells the client that its unanswered requests had no effect. Call it only if the session has
   * `takesFarewell`, `ignoresRequests` is set, and the connection is not busy.
   */
  sayFarewell(): void {
    this.session.send("Rflush", NOTAG, {});
    this.kick();
  }

  /** Closes, and resolves when the client's resources are released. */
  stop(): Promise<void> {
    this.close();
    return this.#ended.promise;
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#giveUpWaiting?.();
    try {
      this.duplex.close();
    } catch { /* The other side was faster. */ }
  }

  /** Reads and handles frames until the stream ends. The unhandled bytes are those in `[start, end)`. */
  async #serve(): Promise<void> {
    let start = 0;
    let end = 0;
    while (!this.#closed) {
      if (end === this.#in.byteLength) await this.#growIn(start, end);
      this.#isReading = true;
      const count = await this.#ahead.read(this.#in.subarray(end));
      this.#isReading = false;
      if (count === null) return;
      this.#progressAt = performance.now();
      end += count;
      start = await this.#handleFrames(start, end);
      if (start === end) {
        start = end = 0;
        // Bytes are also taken while a buffer is parked: only `#small` tells that the large one is in use.
        if (this.#small) this.#park();
      } else if (start > 0) {
        this.#in.copyWithin(0, start, end);
        end -= start;
        start = 0;
      }
      const size = end >= 4 ? this.#view.getUint32(0, true) : 0;
      if (size > this.#in.byteLength) await this.#growIn(start, end, size);
    }
  }

  /** Passes every whole frame in `[start, end)` to the session, and returns where the rest begins. */
  async #handleFrames(start: number, end: number): Promise<number> {
    this.#handling = true;
    try {
      for (let count = 1; end - start >= 4; count++) {
        const size = this.#view.getUint32(start, true);
        if (size < HEADER_BYTES || size > this.session.msize) {
          this.#flush();
          throw new NineError(
            "EPROTO",
            `A frame of ${size} bytes; allowed: 7 to msize, ${this.session.msize}`,
          );
        }
        if (end - start < size) break;
        const type = this.#view.getUint8(start + 4);
        const tag = this.#view.getUint16(start + 5, true);
        if (this.session.isGated && this.#roomFor(type, start, size)) {
          await this.#pause(() => this.#roomFor(type, start, size));
          if (this.#closed) break;
        }
        if (this.ignoresRequests) return end;
        // Anything but a read may change or close what was lent.
        if (type !== TREAD && this.out.hasLent) this.#flush();
        this.session.receive(type, tag, this.#reader.window(start + HEADER_BYTES, start + size));
        start += size;
        const isDue = count % FLUSH_REQUESTS === 0 && performance.now() - this.#progressAt > FLUSH_MS;
        if (isDue || this.out.size > this.engine.share(FLUSH_BYTES)) {
          // The writer is behind: taking more requests would only pile up replies.
          if (this.#writing) {
            // Held requests may start meanwhile, and their data must not be lent.
            this.#handling = false;
            await this.#writing;
            this.#handling = true;
          }
          this.#flush();
        }
        if (this.#closed) break;
      }
    } finally {
      this.#handling = false;
      this.#flush();
    }
    return start;
  }

  #roomFor(type: number, start: number, size: number): Promise<void> | undefined {
    return this.session.room(type, this.#reader.window(start + HEADER_BYTES, start + size));
  }

  /** Takes no more frames while `room` gives a Promise, or until the connection is closed. */
  async #pause(room: () => Promise<void> | undefined): Promise<void> {
    let wake = () => {};
    this.#handling = false;
    this.#isPaused = true;
    this.#giveUpWaiting = () => {
      this.close();
      wake();
    };
    this.#flush();
    for (let changed: Promise<void> | undefined; !this.#closed && (changed = room());) {
      await new Promise<void>((resolve) => changed!.then(wake = resolve));
    }
    this.#ahead.unwatch();
    this.#giveUpWaiting = undefined;
    this.#isPaused = false;
    this.#handling = true;
    if (!this.#writing) this.#progressAt = performance.now();
  }

  deliver(isLast: boolean): Promise<void> | undefined {
    const isFull = this.out.size > this.engine.share(FLUSH_BYTES);
    if (isFull && this.#writing) return this.#writing;
    if (isFull || isLast) this.#flush();
    return undefined;
  }

  room(wanted: number): number {
    this.#roomTaken = 0;
    if (this.out.size + wanted <= this.engine.share(FREE_BYTES)) return wanted;
    const taken = this.engine.budget.takeUpTo(wanted);
    this.#outTaken += taken;
    this.#roomTaken = taken;
    return Math.max(taken, Math.min(wanted, ROOM_MIN));
  }

  roomUsed(count: number): void {
    const unused = Math.max(0, this.#roomTaken - count);
    this.#outTaken -= unused;
    this.#roomTaken = 0;
    this.engine.budget.give(unused);
  }

  holdRoom(): number {
    const held = this.#roomTaken;
    this.#outTaken -= held;
    this.#roomTaken = 0;
    return held;
  }

  get pages(): Pages | undefined {
    return this.duplex.pages;
  }

  get canLend(): boolean {
    return this.#handling && !this.#writing && this.duplex.canGather === true && !this.out.hasPages;
  }

  kick(): void {
    if (this.#handling || this.#kicked || this.out.length === 0) return;
    this.#kicked = true;
    queueMicrotask(() => {
      this.#kicked = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#writing || this.out.length === 0 || this.#closed) return;
    this.#progressAt = performance.now();
    if (this.#sendNow()) return;
    this.#writing = this.#drain();
  }

  /** Sends lent or short replies at once; true if nothing is left, otherwise the rest is in `out`. */
  #sendNow(): boolean {
    const { out, duplex } = this;
    if (out.hasLent) out.sent(duplex.gather!(out.gathered()));
    else if (duplex.sendNow && duplex.canGather && out.length < SHORT_BYTES && !out.hasPages) {
      out.sent(duplex.sendNow(out.written()));
    }
    if (out.length > 0) return false;
    out.clear(this.engine.share(KEEP_BYTES));
    this.engine.budget.give(this.#outTaken);
    this.#outTaken = 0;
    return true;
  }

  /**
   * Writes until nothing is left; what is replied meanwhile goes to the other buffer. The check for an empty
   * buffer and the reset of `#writing` must be one step: a reply between the two would wait for ever.
   */
  async #drain(): Promise<void> {
    while (true) {
      if (this.out.length === 0 || this.#closed) {
        this.#writing = undefined;
        return;
      }
      const full = this.out;
      this.#sendingTaken = this.#outTaken;
      this.#outTaken = 0;
      this.out = this.#spare;
      try {
        for (let bytes of full.hasPages ? full.parts() : [full.written()]) {
          while (bytes.byteLength > 0) {
            const count = await this.duplex.write(bytes);
            this.#progressAt = performance.now();
            bytes = bytes.subarray(count);
          }
        }
      } catch {
        // The client has gone; the reading side finds out too.
        this.close();
      } finally {
        full.clear(this.engine.share(KEEP_BYTES));
        this.engine.budget.give(this.#sendingTaken);
        this.#sendingTaken = 0;
        this.#spare = full;
      }
    }
  }

  /**
   * Grows the incoming buffer for a frame of `size` bytes, or for more small ones. It may wait for budget.
   */
  async #growIn(start: number, end: number, size?: number): Promise<void> {
    const free = this.engine.share(FREE_BYTES);
    const wanted = Math.max(size ?? Math.min(this.#in.byteLength * 2, free), end - start + 1);
    const kept = this.#in.subarray(start, end);
    const { budget } = this.engine;
    if (this.#parked && wanted > free) {
      if (this.#parked.byteLength >= wanted) {
        budget.idle.delete(this.#unpark);
        this.#small = this.#in;
        this.#useIn(this.#parked, kept);
        this.#parked = undefined;
        return;
      }
      this.#unpark();
    }
    const extra = Math.max(0, wanted - free) - this.#inTaken;
    if (extra > 0) {
      if (!await this.#takeBudget(extra)) return this.close();
      this.#inTaken += extra;
    }
    this.#progressAt = performance.now();
    const before = this.#in;
    this.#useIn(ioBuffer(wanted), kept);
    if (wanted > free && !this.#small) this.#small = before;
    else freeNow(before.buffer);
  }

  /** Waits for `wanted` bytes of the budget; false where the client goes or is closed meanwhile. */
  async #takeBudget(wanted: number): Promise<boolean> {
    const { engine: { budget, stallMs } } = this;
    if (budget.take(wanted)) return true;
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    const cancel = budget.wait(wanted, () => resolve(true));
    // Cancelled, so that no budget is taken for a waiter that has given up.
    const giveUp = () => {
      cancel();
      resolve(false);
    };
    const waitMs = WAIT_STALLS * stallMs;
    const timer = setTimeout(() => {
      cancel();
      reject(new NineError("ETIMEDOUT", `A client waited ${waitMs} ms for memory and was disconnected`));
    }, waitMs);
    this.#giveUpWaiting = giveUp;
    const isTaken = await promise.finally(() => {
      clearTimeout(timer);
      this.#ahead.unwatch();
      this.#giveUpWaiting = undefined;
    });
    // A client that has gone passes its memory on at once, so a long line of them would otherwise block everybody else.
    if (isTaken) await turns.next();
    return isTaken;
  }

  #useIn(bytes: Uint8Array<ArrayBuffer>, kept: Uint8Array): void {
    bytes.set(kept);
    this.#in = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset);
    this.#reader = new Reader(bytes);
  }

  /**
   * After a large frame, switches back to the small buffer: the next bytes may be long in coming, and the
   * large one must be reclaimable meanwhile.
   */
  #park(): void {
    this.#parked = this.#in;
    this.#useIn(this.#small!, this.#in.subarray(0, 0));
    this.#small = undefined;
    if (this.engine.budget.isShort) this.#unpark();
    else this.engine.budget.idle.add(this.#unpark);
  }

  readonly #unpark = (): void => {
    const { budget } = this.engine;
    budget.idle.delete(this.#unpark);
    if (this.#parked) freeNow(this.#parked.buffer);
    this.#parked = undefined;
    const taken = this.#inTaken;
    this.#inTaken = 0;
    budget.give(taken);
  };

  /** Runs periodically. It shrinks an idle client's buffers, and disconnects a stalled client. */
  #watch(): void {
    const { stallMs, budget } = this.engine;
    const giveUp = this.#giveUpWaiting;
    // Only long waiters are watched for disconnection, as watching a thousand at once is costly.
    if (giveUp) this.#ahead.watch(this.engine.share(FREE_BYTES) >>> 1).then((isGone) => isGone && giveUp());
    const idleMs = performance.now() - this.#progressAt;
    if (idleMs > stallMs / 4 && !this.isBusy) {
      this.out.clear(IDLE_BYTES);
      this.#spare.clear(IDLE_BYTES);
      if (this.#parked) this.#unpark();
    }
    // A frame that the gate keeps waiting is not its client's fault, but it cannot keep memory that is short.
    const receives = this.#inTaken > 0 && !this.#parked && (!this.#isPaused || budget.isShort);
    if (!this.#writing && !receives) return;
    const holdsScarceBudget = budget.isShort && (receives || this.#sendingTaken > 0);
    // A resumable stream has its own limit for the time without a network.
    if (this.#isAbsent && !holdsScarceBudget) return;
    const limitMs = holdsScarceBudget ? stallMs * SHORT_STALL : stallMs;
    if (idleMs < limitMs) return;
    const what = this.#writing ? "did not read its replies" : "did not complete its frame";
    const why = holdsScarceBudget ? " while memory for requests was short" : "";
    this.engine.reportQuiet(
      new NineError(
        "ETIMEDOUT",
        `A client ${what} for ${Math.round(idleMs)} ms${why} and was disconnected`,
      ),
    );
    this.close();
  }
}
