import { type Authors, BadRecord, type SignedRecord, verifySignature } from "../record/mod.ts";
import { type Author, compareBytes, type Incoming, Malformed } from "../tree/mod.ts";
import { contentsIn } from "./chunks/contents.ts";
import type { Refused } from "./protocol/refused.ts";
import type { Stored } from "./protocol/sync_store.ts";

export interface Checked {
  /** The records to apply, in order, each with its decoded changes. */
  readonly good: readonly { readonly signed: SignedRecord; readonly incoming: Incoming }[];
  readonly refused: readonly Refused[];
  /** The first refused record that proves a fork by its signature. */
  readonly split: Split | undefined;
}

/** Signed proof that two replicas write as one author. */
export interface Split {
  readonly author: Author;
  /** The chains differ from this record on, or from an earlier one. */
  readonly number: number;
  /** The record from the other branch. */
  readonly proof: SignedRecord;
}

export interface CheckOptions {
  readonly hashOf: (author: Author, number: number) => Uint8Array | undefined;
  /**
   * Whether a content's descriptor and size are valid. It must depend on those alone, so that every replica
   * refuses the same records.
   */
  readonly isContent?: (content: Stored) => boolean;
}

/**
 * Validates records in order, and advances `authors` by the accepted ones. Records that are already here
 * appear in neither list. After a refusal the author's later records are skipped, so `refused` has at most
 * one record for each author.
 */
export function checkAll(
  authors: Authors,
  records: Iterable<SignedRecord>,
  { hashOf, isContent = () => true }: CheckOptions,
): Checked {
  const inspect = (changes: Incoming["changes"]) => {
    const wrong = contentsIn([changes]).find((content) => !isContent(content));
    if (wrong === undefined) return;
    throw new Malformed(`It has an invalid descriptor for a content of ${wrong.size} bytes`);
  };
  const good: Checked["good"][number][] = [];
  const refused = new Map<Author, Refused>();
  const taken = new Map<string, Uint8Array>();
  let split: Split | undefined;
  const refuse = ({ record: { author, number } }: SignedRecord, why: string, isLater = false) =>
    refused.set(author, { author, number, reason: why, isLater });
  for (const signed of records) {
    const { author, number } = signed.record;
    if (refused.has(author)) continue;
    const state = authors.get(author);
    const isBefore = state !== undefined && number <= state.number;
    if (isBefore) {
      const known = taken.get(`${author}${number}`) ?? hashOf(author, number);
      if (known === undefined || compareBytes(known, signed.hash) === 0) continue;
    }
    const isNext = state !== undefined && number === state.number + 1;
    if (isBefore || isNext && compareBytes(state.hash, signed.record.previous) !== 0) {
      const isSigned = verifySignature(state.key, signed.hash, signed.signature);
      if (isSigned) split ??= { author, number: Math.min(number, state.number), proof: signed };
      const why = isSigned ? "two copies have this identity" : "its signature is not from its author";
      refuse(signed, `Record ${number} of ${author}: another record has this number, and ${why}`);
      continue;
    }
    try {
      good.push({ signed, incoming: authors.accept(signed, inspect) });
      taken.set(`${author}${number}`, signed.hash);
    } catch (thrown) {
      if (!(thrown instanceof BadRecord)) throw thrown;
      refuse(signed, thrown.message, thrown.isLater);
    }
  }
  return { good, refused: [...refused.values()], split };
}
