import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { type Entry, SHORT_BYTES, shortOf } from "./rules/history.ts";

/** Ids are compared in groups, by their first byte. */
export const GROUPS = 256;
export const DIGEST_BYTES = 8;
/** How many ids one message may have. */
export const IDS_MAX = 2560;

/** All ids from the first to the last, both included. */
export interface Range {
  readonly first: string;
  readonly last: string;
}

/** All ids in some ranges. */
export interface IdList {
  readonly ranges: Range[];
  readonly ids: string[];
}

/** The id prefixes of all operations, sorted. */
export class SortedIds {
  readonly #ids: readonly string[];

  constructor(entries: readonly Entry[]) {
    this.#ids = entries.map(({ operation }) => shortOf(operation)).sort();
  }

  /** DIGEST_BYTES for each group. */
  digests(): Uint8Array {
    const digests = new Uint8Array(GROUPS * DIGEST_BYTES);
    let start = 0;
    for (let group = 0; group < GROUPS; group++) {
      const { last } = rangeOf(group);
      let end = start;
      while (end < this.#ids.length && this.#ids[end] <= last) end++;
      if (end === start) continue;
      const digest = createHash("sha256").update(this.#ids.slice(start, end).join("")).digest();
      digests.set(digest.subarray(0, DIGEST_BYTES), group * DIGEST_BYTES);
      start = end;
    }
    return digests;
  }

  /** The ids in these ranges, as lists that each fit into a message. A range with too many is split. */
  lists(ranges: readonly Range[]): IdList[] {
    const lists: { ranges: Range[]; ids: string[] }[] = [];
    const open = ranges.toReversed();
    for (let range = open.pop(); range !== undefined; range = open.pop()) {
      const ids = this.#ids.filter((id) => isIn(id, range));
      const list = lists.at(-1);
      if (ids.length > IDS_MAX) {
        const last = ids[IDS_MAX - 1];
        const next = ids[IDS_MAX];
        open.push({ first: next, last: range.last }, { first: range.first, last });
      } else if (
        list === undefined || list.ids.length + ids.length > IDS_MAX || list.ranges.length === GROUPS
      ) {
        lists.push({ ranges: [range], ids });
      } else {
        list.ranges.push(range);
        list.ids.push(...ids);
      }
    }
    return lists;
  }

  in(ranges: readonly Range[]): string[] {
    return this.#ids.filter((id) => ranges.some((range) => isIn(id, range)));
  }
}

/** The groups for which two arrays of digests differ. */
export function differing(a: Uint8Array, b: Uint8Array): Range[] {
  const ranges: Range[] = [];
  for (let group = 0; group < GROUPS; group++) {
    const start = group * DIGEST_BYTES;
    const end = (group + 1) * DIGEST_BYTES;
    if (!Buffer.from(a.subarray(start, end)).equals(b.subarray(start, end))) ranges.push(rangeOf(group));
  }
  return ranges;
}

function isIn(id: string, { first, last }: Range): boolean {
  return id >= first && id <= last;
}

function rangeOf(group: number): Range {
  const byte = group.toString(16).padStart(2, "0");
  const rest = SHORT_BYTES * 2 - byte.length;
  return { first: byte + "0".repeat(rest), last: byte + "f".repeat(rest) };
}
