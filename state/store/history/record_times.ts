import type { DatabaseSync, StatementSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { NineError } from "../../../os/mod.ts";

/** The time of a journal record, in seconds since 1970. It outlives the record, because history shows it. */
export interface Moment {
  readonly seq: number;
  readonly time: number;
  readonly sum: number;
}

export function momentSum(seq: number, time: number): number {
  return crc32(new Uint8Array(Float64Array.of(seq, time).buffer));
}

/** Throws EIO if the row does not match its checksum. */
export function checkMoment({ seq, time, sum }: Moment): void {
  if (momentSum(seq, time) === sum) return;
  throw new NineError("EIO", `The time of record ${seq} of the journal does not match its checksum`);
}

export class RecordTimes {
  readonly #add: StatementSync;
  readonly #db: DatabaseSync;

  constructor(db: DatabaseSync) {
    this.#db = db;
    this.#add = db.prepare("INSERT OR REPLACE INTO moment(seq, time, sum) VALUES(?, ?, ?)");
  }

  /** The time of the last record up to this one; 0 if there is none. */
  timeAt(seq: number): number {
    return Number(
      this.#db.prepare("SELECT time FROM moment WHERE seq <= ? ORDER BY seq DESC LIMIT 1").get(seq)?.time ??
        0,
    );
  }

  /** The last record that changed a file. It reads the whole table of files. */
  lastChange(): number {
    return Number(this.#db.prepare("SELECT max(since) AS seq FROM node").get()!.seq);
  }

  add(seq: number, time: number): void {
    this.#add.run(seq, time, momentSum(seq, time));
  }
}
