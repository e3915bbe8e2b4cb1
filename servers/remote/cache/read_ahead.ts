import type { Message, RequestContext } from "../../../9p/mod.ts";
import { Found } from "../../../9p/leases/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import type { Handle } from "../handle.ts";
import type { OpenFiles } from "../open_files.ts";
import { isRecent, type Leases, TRUST_MS } from "./leases.ts";

const BLOCK_BYTES = 64 * 1024;
/** Enough to fill 80 Mbit/s at a round trip of 50 ms. */
const WINDOW_BYTES_MAX = 512 * 1024;
/** The window is this multiple of the bytes that were read in sequence, so `head` fetches little that it does not need. */
const GROWTH = 4;
/** A shorter sequence starts no read-ahead. */
const SEQUENCE_BYTES_MIN = 16 * 1024;
/** After this many reads, a client that reads ahead by itself has begun to do so. */
const SEQUENCE_READS_MIN = 8;

/** The bytes that all open files of one remote tree may still hold. */
export interface Allowance {
  bytes: number;
}

/** A range that was requested. Its bytes are fewer if the read failed or was short. */
interface Block {
  readonly length: number;
  readonly bytes: Promise<Uint8Array>;
}

/**
 * Reads a stored file ahead of a client that waits for each read, as 9pfuse does with 4 KiB at a time. The bytes are good for as
 * long as the file's lease, and each is handed out once: a program that reads a range again is looking for a change.
 */
export class ReadAhead {
  /** Consecutive ranges from `#position` on, `#queuedBytes` in all. */
  #blocks: Block[] = [];
  #queuedBytes = 0;
  #position = 0;
  #sequenceBytes = 0;
  #readers = 0;
  /** A client that has had several reads under way reads ahead by itself, and not always in order. */
  #clientPipelines = false;
  #abort: AbortController | undefined;
  #leases: Leases;
  #lease = 0;
  #size = 0;
  /** Whether the first read at `#size` may be answered as the end of the file. */
  #knowsEnd = true;
  #renewedMs: number | undefined;

  constructor(
    readonly handle: Handle,
    readonly files: OpenFiles,
    readonly allowance: Allowance,
    leases: Leases,
    reply: Message<"Rlook">,
  ) {
    this.#leases = leases;
    this.#takeLease(leases, reply);
    const { data } = reply;
    if (data.length > 0 && data.length <= allowance.bytes) {
      this.#push({ length: data.length, bytes: Promise.resolve(data) });
    }
  }

  /** `current` has the leases of the handle's present connection. */
  read(
    offset: number,
    into: Uint8Array,
    call: RequestContext,
    current: Leases | undefined,
  ): Promise<Uint8Array> {
    const isLeased = this.#leases.files.has(this.#lease);
    if (offset !== this.#position || !isLeased) this.clear();
    if (offset !== this.#position) this.#sequenceBytes = 0;
    this.#position = offset;
    const count = Math.max(0, Math.min(into.length, this.#size - offset));
    const isEnd = isLeased && this.#knowsEnd && offset === this.#size;
    let reading: Promise<Uint8Array>;
    if (isEnd || this.#queuedBytes > 0) {
      if (isEnd) this.#knowsEnd = false;
      reading = this.#deliver(this.#take(count), offset, into.length, call);
    } else {
      this.#position += isLeased ? count : into.length;
      reading = this.files.read(this.handle, offset, into, call);
    }
    this.#sequenceBytes += this.#position - offset;
    if (this.#readers++ > 0) this.#clientPipelines = true;
    if (
      !this.#clientPipelines && this.#sequenceBytes >= SEQUENCE_BYTES_MIN &&
      this.#sequenceBytes >= SEQUENCE_READS_MIN * into.length
    ) {
      if (isLeased) this.#fillWindow();
      else if (current) this.#renewLease(current);
    }
    return reading.finally(() => this.#readers--);
  }

  /** Gives up the bytes that were read ahead, and cancels their requests. */
  clear(): void {
    // Readers may be waiting for blocks that they have taken.
    if (this.#readers === 0) this.#cancelRequests();
    this.allowance.bytes += this.#queuedBytes;
    this.#blocks = [];
    this.#queuedBytes = 0;
  }

  /** No read may be sent after the clunk, since the number of the fid is used again. */
  close(): void {
    this.clear();
    this.#cancelRequests();
  }

  #cancelRequests(): void {
    this.#abort?.abort();
    this.#abort = undefined;
  }

  async #deliver(
    blocks: readonly Block[],
    offset: number,
    wanted: number,
    call: RequestContext,
  ): Promise<Uint8Array> {
    const leases = this.#leases;
    const lease = this.#lease;
    const pieces = await orAborted(Promise.all(blocks.map(({ bytes }) => bytes)), call.signal);
    const isWhole = pieces.every((piece, i) => piece.length === blocks[i].length);
    if (isWhole && (leases.isTrusted() || await leases.confirm(call.signal)) && leases.files.has(lease)) {
      return pieces.length === 1 ? pieces[0] : concatenate(pieces);
    }
    return await this.files.read(this.handle, offset, new Uint8Array(wanted), call);
  }

  /** Removes the next `count` bytes from the queue, and first requests those that it lacks. */
  #take(count: number): Block[] {
    while (this.#queuedBytes < count) {
      this.#request(Math.min(count - this.#queuedBytes, this.handle.file.iounit));
    }
    const taken: Block[] = [];
    for (let left = count; left > 0;) {
      const { length, bytes } = this.#blocks.shift()!;
      const part = Math.min(left, length);
      taken.push({ length: part, bytes: bytes.then((all) => all.subarray(0, part)) });
      if (part < length) {
        this.#blocks.unshift({
          length: length - part,
          bytes: bytes.then((all) => all.subarray(part)),
        });
      }
      left -= part;
    }
    this.#position += count;
    this.#queuedBytes -= count;
    this.allowance.bytes += count;
    return taken;
  }

  #fillWindow(): void {
    const rest = this.#size - this.#position;
    const window = Math.min(GROWTH * this.#sequenceBytes, WINDOW_BYTES_MAX, rest);
    while (this.#queuedBytes < window && this.allowance.bytes >= BLOCK_BYTES) {
      this.#request(Math.min(BLOCK_BYTES, rest - this.#queuedBytes));
    }
  }

  #request(length: number): void {
    const call = {
      user: this.handle.user,
      signal: (this.#abort ??= new AbortController()).signal,
      keepsData: true,
    };
    const reading = this.files.read(
      this.handle,
      this.#position + this.#queuedBytes,
      new Uint8Array(length),
      call,
    );
    // The client's own read of this range repeats the request, and reports its error.
    this.#push({ length, bytes: reading.catch(() => new Uint8Array()) });
  }

  #push(block: Block): void {
    this.#blocks.push(block);
    this.#queuedBytes += block.length;
    this.allowance.bytes -= block.length;
  }

  /** Resumes after the file has changed or the connection was replaced. A file that keeps changing is tried once a second. */
  async #renewLease(leases: Leases): Promise<void> {
    if (isRecent(leases.clock, this.#renewedMs, TRUST_MS)) return;
    this.#renewedMs = leases.clock.nowMs();
    const { signal } = this.#abort ??= new AbortController();
    const [result] = await Promise.allSettled([leases.look({ fid: this.handle.file.fid }, signal)]);
    // Without a lease, reads simply go to the other node.
    if (result.status === "rejected") return;
    this.clear();
    this.#sequenceBytes = 0;
    this.#knowsEnd = false;
    this.#takeLease(leases, result.value);
  }

  #takeLease(leases: Leases, { found, file: [file] }: Message<"Rlook">): void {
    this.#leases = leases;
    this.#lease = file && found & Found.READS_AHEAD ? file.lease : 0;
    this.#size = file?.attr[0]?.size ?? 0;
  }
}
