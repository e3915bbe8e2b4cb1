import { diskFull } from "../../disk/mod.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";
import type { Log } from "../../log/mod.ts";
import { encode, type Logged, type Operation, type Write } from "../../operation/mod.ts";
import type { FreeSpace } from "./free_space.ts";

/** A file's writes go to a spool from the one that reaches this many bytes since its last version. */
const SPOOL_AFTER_BYTES = 1024 * 1024;
/** Shorter writes stay in the segments: the first bound is for a write that continues the last, the second for any other. */
const CONTINUED_BYTES_MIN = 4096;
const SPOOLED_BYTES_MIN = 128 * 1024;

/** Puts operations in the log, if the disk has room for them. The bytes of large files go to spools, one for each version. */
export class LogWriter {
  readonly #log: Log;
  readonly #space: FreeSpace;
  readonly #spoolAfterBytes: number;
  /** For each file: how many bytes were written since its last version, and where the last write ended. */
  readonly #written = new Map<number, { bytes: number; end: number }>();

  constructor(log: Log, space: FreeSpace, spoolAfterBytes = SPOOL_AFTER_BYTES) {
    this.#log = log;
    this.#space = space;
    this.#spoolAfterBytes = spoolAfterBytes;
  }

  append(operation: Operation): Logged {
    const { type, payload } = encode(operation);
    try {
      if (operation.kind === "write") return this.#write(operation, type, payload);
      const bytes = operation.kind === "file" ? operation.bytes : undefined;
      this.#space.admit(operation, payload.byteLength + (bytes?.byteLength ?? 0), 0);
      const { number, segment, offset } = bytes
        ? this.#log.append(type, payload, bytes)
        : this.#appendSmall(type, payload);
      this.#endStreams(operation);
      return { number, segment, position: offset + payload.byteLength };
    } catch (thrown) {
      throw errnoOf(thrown) === Errno.ENOSPC ? diskFull(this.#space.folder) : thrown;
    }
  }

  /** Keeps a file that is synced often in the segments: with a spool, each fsync would sync two files. */
  synced(ino: number): void {
    if ((this.#written.get(ino)?.bytes ?? 0) <= this.#spoolAfterBytes / 8) this.#written.delete(ino);
  }

  #write(operation: Write, type: number, head: Uint8Array): Logged {
    const { ino, offset, bytes } = operation;
    const length = bytes.byteLength;
    const before = this.#written.get(ino);
    const total = (before?.bytes ?? 0) + length;
    const isSpooled = total >= this.#spoolAfterBytes &&
      length >= (offset === before?.end ? CONTINUED_BYTES_MIN : SPOOLED_BYTES_MIN);
    this.#space.admit(operation, head.byteLength + (isSpooled ? 0 : length), isSpooled ? length : 0);
    this.#written.set(ino, { bytes: total, end: offset + length });
    if (isSpooled) return this.#log.appendSpooled(type, head, bytes, ino);
    const location = this.#log.append(type, head, bytes);
    return {
      number: location.number,
      segment: location.segment,
      position: location.offset + head.byteLength,
    };
  }

  #appendSmall(type: number, payload: Uint8Array): ReturnType<Log["append"]> {
    try {
      return this.#log.append(type, payload);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOSPC || !this.#space.release("removing")) throw thrown;
      return this.#appendSmall(type, payload);
    }
  }

  /** A spool must stop growing before the Worker may adopt it as a pack. */
  #endStreams(operation: Operation): void {
    const { kind } = operation;
    if (kind === "settle" || kind === "forget" || kind === "unlink") {
      this.#written.delete(operation.ino);
      this.#log.endStream(operation.ino);
    } else if (kind === "restore" || kind === "receive") {
      this.#log.endStream();
    }
  }
}
