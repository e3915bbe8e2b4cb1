/**
 * Finds the counters and words in which concurrent saves have added up to a value that their writers may not have meant. The merged
 * value stays, and each save's own value is listed.
 *
 *     base     10         "100 EUR"
 *     writers  0 and 0    "150 EUR" and "200 EUR"
 *     merged   -10        "250 EUR"
 */
import { canonical } from "../../json/mod.ts";
import { type Conflict, conflict } from "../conflicts.ts";
import type { Backend, Heads } from "../engine.ts";
import { noteOf } from "../note.ts";
import { StoredValue } from "../stored_value.ts";
import { infoOf, jsonOf, type Value } from "../values.ts";
import type { Fork } from "./forks.ts";
import type { Operation } from "./operations.ts";

/** A number with its separators, as in 10:30, or a word. Chinese and Japanese have no spaces between their words. */
const WORD = /\d+(?:[.,:\-]\d+)+|[[\p{L}\p{M}\p{N}]--[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}]]+/gv;

/** JSON does not show whether a writer has added to a counter or has set it. A step of 1 is taken for counting. */
export function* blendedCounters(
  doc: Backend,
  fork: Fork,
  operations: readonly Operation[],
): Generator<Conflict> {
  const saves = savesIn(fork);
  const steps = operations.filter(({ action, hash, value }) =>
    action === "inc" && saves.has(hash) && Math.abs(Number(value)) > 1
  );
  for (const all of Map.groupBy(steps, ({ pred }) => `${pred}`).values()) {
    const concurrent = new Set(concurrentGroups(fork, all.map(({ hash }) => hash)).flat());
    for (const { id, obj, key, hash, value } of all.filter(({ hash }) => concurrent.has(hash))) {
      // The operation on a list item does not tell its index.
      const saved = key === undefined ? undefined : doc.getAll(obj, key, [hash]).at(-1);
      const path = [...infoOf(doc, obj, [hash])?.path ?? [], key ?? "-"];
      yield conflict("added", id, path, saved ? jsonOf(doc, saved, [hash]) : { increment: Number(value) });
    }
  }
}

/** A save replaces a row that it cannot recognise. Two equal replacements are no conflict, but they would hide a step of a counter. */
export function* hiddenSteps(
  doc: Backend,
  fork: Fork,
  operations: readonly Operation[],
): Generator<Conflict> {
  const saves = savesIn(fork);
  const replacements = operations.filter(({ action, elemId, pred, hash }) =>
    elemId && /^make(Map|List)$/.test(action) && pred.length === 1 && saves.has(hash)
  );
  const read = (id: string, heads: Heads) => StoredValue.of(doc, [infoOf(doc, id)!.type, id] as Value, heads);
  const countersOf = (row: StoredValue) =>
    row.descendants().filter(({ type }) => type === "counter").map(({ json }) => json).toArray().join();
  for (const [old, all] of Map.groupBy(replacements, ({ pred }) => pred[0])) {
    if (all.length < 2 || !infoOf(doc, old)) continue;
    const ordered = all.toSorted((a, b) => a.id < b.id ? -1 : 1);
    for (const equal of Map.groupBy(ordered, ({ id, hash }) => canonical(read(id, [hash]).json)).values()) {
      for (const { id, hash, deps } of equal.slice(1)) {
        const row = read(id, [hash]);
        if (countersOf(row) === countersOf(read(old, deps))) continue;
        yield conflict("once", id, infoOf(doc, id, [hash])?.path ?? [], row.json);
      }
    }
  }
}

/** The caller may pause at each yield. */
export function* blendedWords(doc: Backend, fork: Fork): Generator<void, Conflict[]> {
  const edits = fork.changes.flatMap((change) =>
    (noteOf(change)?.merging ?? []).map((id) => [id, change.hash])
  );
  const conflicts: Conflict[] = [];
  for (const [id, all] of Map.groupBy(edits, ([id]) => id)) {
    const wordsAt = (heads: Heads) => new Set(doc.text(id, heads).match(WORD));
    for (const saves of concurrentGroups(fork, all.map(([, hash]) => hash))) {
      yield;
      // An application can write any message, so a note may name something that is no text.
      const infos = saves.map((hash) => infoOf(doc, id, [hash]));
      if (!infos.every((info) => info?.type === "text" && info.path)) continue;
      if (saves.reduce((left, hash) => left.difference(wordsAt([hash])), wordsAt(saves)).size === 0) continue;
      for (const [i, hash] of saves.entries()) {
        conflicts.push({
          ...conflict("blended", `${id} ${hash}`, infos[i]!.path!, doc.text(id, [hash])),
          source: { value: ["text", id], heads: [hash] },
        });
      }
    }
  }
  return conflicts;
}

/** Leaves out the saves that version 0.4.0 stored, so that an upgrade does not list old merges. */
function savesIn({ changes }: Fork): Set<string> {
  return new Set(changes.filter((change) => noteOf(change)?.format).map(({ hash }) => hash));
}

/** For each version in the fork that joins some of these saves: the last save of each of their writers. */
function concurrentGroups({ changes, heads }: Fork, saves: readonly string[]): Heads[] {
  if (saves.length < 2) return [];
  const bits = new Map(saves.map((hash, i) => [hash, 1n << BigInt(i)]));
  /** By change, as sets of bits: the saves that it has seen, and those of them that a later one has seen. */
  const versions = new Map<string, { seen: bigint; superseded: bigint }>();
  const groups = new Set<bigint>();
  function join(deps: readonly string[]): { seen: bigint; superseded: bigint } {
    let seen = 0n;
    let superseded = 0n;
    for (const version of deps.flatMap((hash) => versions.get(hash) ?? [])) {
      seen |= version.seen;
      superseded |= version.superseded;
    }
    const last = seen & ~superseded;
    if (last & last - 1n) groups.add(last);
    return { seen, superseded };
  }
  for (const { hash, deps } of changes) {
    const before = join(deps);
    const bit = bits.get(hash);
    versions.set(hash, bit ? { seen: before.seen | bit, superseded: before.seen } : before);
  }
  join(heads);
  return [...groups].map((group) => [...bits.keys()].filter((hash) => group & bits.get(hash)!));
}
