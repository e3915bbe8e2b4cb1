/** Turns a log of records back into the steps of history that wrote it. */
import type { SignedRecord } from "../record/mod.ts";
import type { RecordTimes } from "../store/mod.ts";

/** A writer begins another record within one transaction only after some half a megabyte of changes. */
const CONTINUED_BYTES_MIN = 128 * 1024;

/**
 * A key of `meta`: the last version number that a replay has used. A version's number is that of a logged operation, and one
 * operation brings many steps. So a restore skips a range of operations, and the steps take their numbers from there.
 */
export const REPLAYED_VERSION = "replayedVersion";

/** How many numbers to skip. Some steps have no record, and only merge texts whose contents came late. */
export function versionsToReserve(records: number): number {
  return 2 * records + 100;
}

/** Groups records by the transaction that wrote them, so that history shows no half of a large one. */
export function transactionsOf(records: readonly SignedRecord[]): SignedRecord[][] {
  const transactions: SignedRecord[][] = [];
  for (const [i, signed] of records.entries()) {
    if (i > 0 && continues(signed, records[i - 1])) transactions.at(-1)!.push(signed);
    else transactions.push([signed]);
  }
  return transactions;
}

function continues({ record }: SignedRecord, { record: before }: SignedRecord): boolean {
  const bytes = before.changes.values().reduce((sum, puts) => sum + puts.byteLength, 0);
  return record.author === before.author && record.time === before.time && bytes >= CONTINUED_BYTES_MIN;
}

/**
 * Dates the steps. The changes of a laptop that was offline come after newer ones of other nodes, and the tree after them has those
 * too. So a step is never dated before the last change of another author: asking for an early time must not give later contents.
 */
export class ReplayClock {
  /** By author. The empty name stands for the state that the replay began with. */
  readonly #lastSec = new Map<string, number>();
  #datedSeq: number;

  /** `seq` is the last transaction that changed a file before the replay. */
  constructor(readonly times: RecordTimes, seq: number) {
    this.#datedSeq = seq;
    this.#lastSec.set("", times.timeAt(seq));
  }

  /** Returns the time for the transaction `seq`, which applies this record. Call it within that transaction. */
  date(seq: number, { author, time }: SignedRecord["record"], nowSec: number): number {
    this.#lastSec.set(author, time);
    // A clock that was ahead must not move all later steps of other nodes into the future.
    const latest = Math.max(time, ...this.#lastSec.values().filter((other) => other <= nowSec));
    // The earlier step keeps a second of its own, so that a time can name it.
    const sec = latest > time ? Math.min(latest + 1, nowSec) : time;
    // The replica's own transactions since the last step changed nothing. With today's date, they would make history take the
    // older dates after them for those of a wrong clock.
    while (++this.#datedSeq < seq) this.times.add(this.#datedSeq, sec);
    return sec;
  }
}
