import type { Journal, StoredDocuments } from "../store/mod.ts";
import { type Author, compareBytes, type DocId, type Key, parseKey, unpackPuts } from "../tree/mod.ts";
import { type Held, heldIn } from "./remote_state.ts";

interface State {
  readonly documents: StoredDocuments;
  readonly journal: Journal;
}

/** The result of comparing two states on one author's records, as far as both claim to include them. */
export interface ChainComparison {
  readonly author: Author;
  /** The last record that is known to be the same in both states, or 0. */
  lastCommon: number;
  /** The first record that is known to differ, or Infinity. The fork may be earlier. */
  firstDifferent: number;
  /** The number of keys whose values one history cannot explain. Infinity if hashes prove the fork. */
  contradictions: number;
}

/**
 * Looks for forks between two states, also where the records at the fork are pruned. Returns the authors whose chains
 * are not proven equal by a hash, the most contradictory first.
 *
 * Every value names the record that set it, and outlasts that record. So the values can stand in for hashes:
 *
 * 1. A name or a version that both states have shows that its record is common.
 * 2. Two states with one history cannot each have overwritten all of the other's values of a key.
 * 3. A state that includes a value's record and lacks the key must have a record, new to the other, that deleted it.
 */
export function compareStates(own: State, other: State): ChainComparison[] {
  const chains = unprovenChains(own.journal, other.journal);
  if (chains.size === 0) return [];
  const mayHaveWrittenHere = newWritesOf(own.journal, other.journal);
  const mayHaveWrittenThere = newWritesOf(other.journal, own.journal);
  const isInBothHistories = ({ author, number }: Held) =>
    number <= numberOf(own.journal, author) && number <= numberOf(other.journal, author);

  for (const { doc, key, here, there } of keysOf(own.documents, other.documents)) {
    const common = here.filter(({ value }) => there.some((held) => compareBytes(held.value, value) === 0));
    if (common.length > 0) {
      if (hasTime(key)) noteCommon(chains, common);
      continue;
    }
    const mayBeDeleted = here.length === 0 && mayHaveWrittenHere(doc, key) ||
      there.length === 0 && mayHaveWrittenThere(doc, key);
    const values = [...here, ...there];
    if (!mayBeDeleted && values.every(isInBothHistories)) noteContradiction(chains, values);
  }
  return [...chains.values()].sort((a, b) => b.contradictions - a.contradictions);
}

function unprovenChains(own: Journal, other: Journal): Map<Author, ChainComparison> {
  const chains = new Map<Author, ChainComparison>();
  for (const [author, head] of own.authors.entries()) {
    const number = Math.min(head.number, numberOf(other, author));
    if (number === 0) continue;
    const here = own.hashOf(author, number);
    const there = other.hashOf(author, number);
    if (here === undefined || there === undefined) {
      chains.set(author, { author, lastCommon: 0, firstDifferent: Infinity, contradictions: 0 });
    } else if (compareBytes(here, there) !== 0) {
      chains.set(author, { author, lastCommon: 0, firstDifferent: number, contradictions: Infinity });
    }
  }
  return chains;
}

/** Tells whether the records that `other` lacks may have written a key. If some are pruned, that holds for any key. */
function newWritesOf(journal: Journal, other: Journal): (doc: DocId, key: Key) => boolean {
  for (const [author, { number }] of journal.authors.entries()) {
    const firstNew = numberOf(other, author) + 1;
    if (firstNew <= number && (journal.oldest(author) ?? Infinity) > firstNew) return () => true;
  }
  const written = new Set<string>();
  for (const { record } of journal.all()) {
    if (record.number <= numberOf(other, record.author)) continue;
    for (const [doc, bytes] of record.changes) {
      for (const { key } of unpackPuts(bytes)) written.add(`${doc} ${key}`);
    }
  }
  return (doc, key) => written.has(`${doc} ${key}`);
}

function* keysOf(
  own: StoredDocuments,
  other: StoredDocuments,
): Generator<{ doc: DocId; key: Key; here: Held[]; there: Held[] }> {
  for (const doc of new Set([...own.ids(), ...other.ids()])) {
    const mine = own.get(doc);
    const theirs = other.get(doc);
    for (const key of new Set([...mine?.keys() ?? [], ...theirs?.keys() ?? []])) {
      yield { doc, key, here: heldIn(doc, key, mine?.get(key)), there: heldIn(doc, key, theirs?.get(key)) };
    }
    own.trim();
    other.trim();
  }
}

/** Names and versions carry a time of day, so two branches do not write equal ones by chance. */
function hasTime(key: Key): boolean {
  const kind = parseKey(key)?.kind;
  return kind === "edge" || kind === "content";
}

function noteCommon(chains: Map<Author, ChainComparison>, values: readonly Held[]): void {
  for (const { author, number } of values) {
    const chain = chains.get(author);
    if (chain) chain.lastCommon = Math.max(chain.lastCommon, number);
  }
}

function noteContradiction(chains: Map<Author, ChainComparison>, values: readonly Held[]): void {
  for (const [author, ofAuthor] of Map.groupBy(values, ({ author }) => author)) {
    const chain = chains.get(author);
    if (chain === undefined) continue;
    chain.contradictions++;
    // The older of two values may be from before the fork.
    const newest = Math.max(...ofAuthor.map(({ number }) => number));
    chain.firstDifferent = Math.min(chain.firstDifferent, newest);
  }
}

function numberOf(journal: Journal, author: Author): number {
  return journal.authors.get(author)?.number ?? 0;
}
