import { diskFull, realDisk, type Room, roomAt, roomForVersions } from "../../disk/mod.ts";
import type { Operation } from "../../operation/mod.ts";
import { Ballast, type Purpose } from "./ballast.ts";

/** Free space is queried again after this many bytes or milliseconds. */
const ASKED_BYTES = 1024 * 1024;
const ASKED_MS = 500;
/** The approximate space that an operation takes in the database and its WAL. */
const OPERATION_BYTES = 2048;
/** Hysteresis: after a refusal this much more must be free, or small writes would alternate with refusals. */
const RESUME_BYTES = 1024 * 1024;
/**
 * The log's debt may reach this fraction of the free space (other volumes and peers write too), or this
 * fraction of the reserve.
 */
const OWED_OF_FREE = 1 / 4;
const OWED_OF_RESERVE = 1 / 16;
const AMPLE_BYTES = 64 * 1024 * 1024;

/**
 * Decides which operations the disk has room for. An operation in the log still needs room in packs and in the database,
 * so the log owes the disk that much until it is shrunk.
 */
export class FreeSpace {
  readonly #ballast: Ballast;
  #room: Room;
  #askedMs = -Infinity;
  #taken = 0;
  /** After a refusal: how many bytes must be free before the volume grows again. */
  #wanted = 0;
  /** Bytes that operations since the last shrinking of the log may still need. */
  owed = 0;
  /** The files whose writes stay in the log because packs had no room, and how many bytes each needs. */
  readonly waiting = new Map<number, number>();

  /** Makes room for opening the volume, if the disk has none. */
  constructor(readonly folder: string) {
    this.#room = roomAt(folder);
    this.#ballast = new Ballast(realDisk(folder), this.#room);
    this.#ballast.makeRoom(this.#room, "freeing");
    // A disk that was full before a restart still is.
    this.#wanted = Math.min(RESUME_BYTES, this.#room.reserve);
  }

  /** Throws ENOSPC for an operation that the disk has no room for. `bytes` go to the log, `spooled` to a spool. */
  admit(operation: Operation, bytes: number, spooled: number): void {
    const owed = spooled > 0 ? bytes : bytes + OPERATION_BYTES * (operation.kind === "file" ? 3 : 1);
    const cost = bytes + spooled + owed;
    this.#take(needOf(operation), cost);
    this.owed += owed;
  }

  /** Like `admit`, for bytes that are written outside the log. */
  admitBeside(bytes: number): void {
    this.#take("free", bytes);
  }

  #take(need: Need, cost: number): void {
    const isShort = need === "free" && this.#room.free < Math.max(this.#taken + cost, this.#wanted);
    if (isShort || this.#taken > ASKED_BYTES || performance.now() > this.#askedMs + ASKED_MS) this.#ask();
    const { free, available, reserve } = this.#room;
    if (need === "free" && (this.#wanted > 0 || free < cost)) {
      this.#wanted ||= cost + Math.min(RESUME_BYTES, reserve);
      throw diskFull(this.folder);
    }
    if (need === "reserve" && available < reserve / 2) throw diskFull(this.folder);
    if (need === "ballast" && this.#taken === 0) this.#ballast.makeRoom(this.#room, "applying");
    this.#taken += cost;
  }

  /** Whether changes should wait until the log has paid what it owes. */
  get isTight(): boolean {
    const { free, reserve } = this.#room;
    return this.owed > Math.max(free * OWED_OF_FREE, reserve * OWED_OF_RESERVE);
  }

  /** Whether the log may take room only to be faster. */
  get isAmple(): boolean {
    return this.#room.free > AMPLE_BYTES;
  }

  /** Whether new data is refused, or waits in the log. */
  get isFull(): boolean {
    return this.#ask().free === 0 || this.#wanted > 0 || this.waiting.size > 0;
  }

  /** Whether the disk is full, or about to be. */
  get isLow(): boolean {
    return this.isFull || this.#room.free < 2 * this.#room.reserve;
  }

  /** Whether one of the waiting files would find room now. */
  get canResume(): boolean {
    const room = roomForVersions(this.#ask());
    return this.waiting.values().some((bytes) => bytes + ASKED_BYTES < room);
  }

  /** Releases some ballast if the disk is almost completely full. */
  makeRoom(purpose: Purpose): void {
    this.#ballast.makeRoom(this.#ask(), purpose);
  }

  /** Gives back some of the ballast, after the disk refused a write. False if none is left for that purpose. */
  release(purpose: Purpose): boolean {
    return this.#ballast.release(purpose);
  }

  /** How many bytes the disk has, and how many of them are left for new data. */
  left(): { bytes: number; free: number } {
    const { bytes, free } = this.#ask();
    return { bytes, free: this.#wanted > 0 ? 0 : free };
  }

  #ask(): Room {
    this.#ballast.fill(this.#room = roomAt(this.folder));
    this.#askedMs = performance.now();
    this.#taken = 0;
    if (this.#room.free >= this.#wanted) this.#wanted = 0;
    return this.#room;
  }
}

/** New data needs free space. Small changes may use half of the reserve. Removing and finishing may use everything. */
type Need = "free" | "reserve" | "ballast";

function needOf(operation: Operation): Need {
  switch (operation.kind) {
    case "write":
    case "create":
    case "file":
    case "chunks":
    case "link":
      return "free";
    case "xattr":
      return operation.value === null ? "reserve" : "free";
    case "attributes":
      return operation.size === 0 ? "ballast" : "reserve";
    case "rename":
    case "snapshot":
    case "restore":
      return "reserve";
    default:
      return "ballast";
  }
}
