/** Finds the edits that Automerge's merge drops without a trace. */
import { isSame, ItemSet, type Json, keyOf } from "../../json/mod.ts";
import { type Conflict, conflict, conflictsBelow } from "../conflicts.ts";
import type { Backend, Change, Heads } from "../engine.ts";
import { noteOf } from "../note.ts";
import { StoredValue } from "../stored_value.ts";
import { infoOf, jsonOf, type Path, type Value } from "../values.ts";
import { blendedCounters, blendedWords, hiddenSteps } from "./blended_values.ts";
import { type Contest, contestsIn } from "./contests.ts";
import type { Fork } from "./forks.ts";
import { mixedTexts } from "./mixed_texts.ts";
import { movedItems } from "./moved_items.ts";
import { type Operation, unseenBy } from "./operations.ts";

export interface Findings {
  readonly conflicts: readonly Conflict[];
  readonly contests: readonly Contest[];
  /** The operations that set a value which another writer removed. Automerge keeps the value. */
  readonly survivors: readonly string[];
  /** Several operations have set one key, so the document may have losing values. */
  readonly isContested: boolean;
}

const NONE: ReadonlySet<string> = new Set();

/** `repairs` maps the id of a mixed text to the saves whose texts have replaced it. The caller may pause at each yield. */
export function* examineFork(
  doc: Backend,
  fork: Fork,
  forkOperations: readonly Operation[],
  repairs: ReadonlyMap<string, ReadonlySet<string>>,
): Generator<void, Findings> {
  const { inserts = [], operations = [] } = Object.groupBy(
    forkOperations,
    ({ insert }) => insert ? "inserts" : "operations",
  );
  const newObjects = Map.groupBy(
    inserts.filter(({ action }) => action.startsWith("make")),
    ({ hash }) => hash,
  );
  const inserted = new Map<string, ItemSet>();
  const insertedBy = (hash: string) =>
    inserted.getOrInsertComputed(
      hash,
      () =>
        new ItemSet(
          (newObjects.get(hash) ?? []).map(({ id }) =>
            jsonOf(doc, [infoOf(doc, id)!.type, id] as Value, [hash])
          ),
        ),
    );
  const successors = new Map<string, Operation[]>();
  for (const one of operations) for (const id of one.pred) successors.getOrInsert(id, []).push(one);

  const sets = operations.filter(({ action }) => action !== "del" && action !== "inc");
  const isContested =
    new Set(sets.map(({ obj, key, elemId }) => `${obj} ${key ?? elemId}`)).size < sets.length;
  const survivors = new Map<string, string>();
  const removalOf = (id: string) =>
    survivors.get(id) ??
      successors.get(id)!.filter(({ action }) => action === "del").map(({ hash }) => hash).sort()[0];
  for (const { id, pred } of sets) {
    const removal = pred.map(removalOf).find(Boolean);
    if (removal) survivors.set(id, removal);
  }

  const mixed = mixedTexts(doc, fork.changes);
  const conflicts = [...mixed].flatMap(([id, saves]) => losingTexts(doc, id, saves, repairs.get(id)))
    .concat(
      [...blendedCounters(doc, fork, operations), ...hiddenSteps(doc, fork, operations)],
      yield* blendedWords(doc, fork),
    );
  const hasApplication = fork.changes.some((change) => !noteOf(change));
  const comparedLists = new Set<string>();
  for (const [id, all] of successors) {
    const removers = all.filter(({ action }) => action !== "inc").sort((a, b) => a.hash < b.hash ? -1 : 1);
    if (removers.length === 0) continue;
    const [{ obj, key, elemId, deps }] = removers;
    const seen = removers.map(({ hash }) => hash);
    const type = infoOf(doc, id)?.type;
    const path = () => infoOf(doc, id, deps)?.path ?? [...infoOf(doc, obj, deps)?.path ?? [], key ?? "-"];
    if (removers.length < all.length) {
      const unseen = unseenBy(doc, seen);
      const sum = all.filter(({ hash }) => unseen.has(hash)).reduce(
        (sum, { value }) => sum + Number(value),
        0,
      );
      if (sum !== 0) conflicts.push(conflict("gone", id, path(), { increment: sum }));
    }
    if (!type && elemId && removers.length > 1 && !comparedLists.has(`${obj} ${seen}`)) {
      comparedLists.add(`${obj} ${seen}`);
      conflicts.push(...doubleMoves(doc, removers, fork.heads));
      yield;
    }
    if (!type) continue;
    const removed = [type, id] as Value;
    const json = jsonOf(doc, removed);
    // A removed object takes edits only from writers who have not seen its removal. The saves of a mixed text are listed already.
    const known = [...seen, ...mixed.get(id)?.map(({ hash }) => hash) ?? []];
    const now = StoredValue.of(doc, removed, undefined, json);
    const before = StoredValue.of(doc, removed, known);
    // An application may have changed only formatting or types.
    if (!isSame(json, before.json) || hasApplication && now.essence !== before.essence) {
      conflicts.push({ ...conflict("gone", id, path(), json), source: { value: removed } });
    }
    const movers = elemId && seen.length > 1
      ? seen.filter((hash) => insertedBy(hash).hasLike(jsonOf(doc, removed, [hash])))
      : [];
    if (movers.length > 0) conflicts.push(conflict(movers.length > 1 ? "twice" : "kept", id, path(), json));
    if (isContested) conflicts.push(...unseenLosers(doc, removed, path, seen));
    yield;
  }
  const counter = fork.changes.reduce((most, { maxOp }) => Math.max(most, maxOp), 0);
  return {
    conflicts: conflicts.map((one) => ({ ...one, counter })),
    contests: yield* contestsIn(doc, operations, survivors, fork),
    survivors: [...survivors.keys()],
    isContested,
  };
}

/** The whole text of each save of a mixed text, unless a repair has put it into the document. */
function losingTexts(doc: Backend, id: string, saves: readonly Change[], stored = NONE): Conflict[] {
  const isKnown = (hash: string) => saves.some((save) => save.hash === hash);
  const shown = new Set([...stored].filter(isKnown).map((hash) => doc.text(id, [hash])));
  return saves.flatMap(({ hash }) => {
    const text = doc.text(id, [hash]);
    return shown.has(text) ? [] : conflict("lost", `${id} ${hash}`, infoOf(doc, id, [hash])!.path!, text);
  });
}

/** `removers` have each removed the same plain value of a list. It cannot be read by its id, so the lists are compared. */
function* doubleMoves(doc: Backend, removers: readonly Operation[], heads: Heads): Generator<Conflict> {
  const [{ obj, deps, hash }] = removers;
  const listAt = (version: Heads) => jsonOf(doc, ["list", obj], version) as Json[];
  const merged = listAt(heads);
  // The items that all of them had before them. Any other was not seen, rather than removed.
  const bases = removers.map((one) => listAt(one.deps));
  const keys = bases.map((list) => new Set(list.map(keyOf)));
  const base = bases[0].filter((item) => keys.every((known) => known.has(keyOf(item))));
  for (const [kind, i] of movedItems(base, removers.map((one) => listAt([one.hash])), merged)) {
    yield conflict(
      kind,
      `${hash} ${obj} ${keyOf(merged[i])}`,
      [...infoOf(doc, obj, deps)?.path ?? [], i],
      merged[i],
    );
  }
}

/** An edit may lose to another inside the removed object, which then looks unchanged. */
function unseenLosers(doc: Backend, removed: Value, path: () => Path, seen: Heads): Conflict[] {
  if (conflictsBelow(doc, removed, [], NONE).next().done) return [];
  const known = new Set(conflictsBelow(doc, removed, [], NONE, seen).map(({ id }) => id));
  return [...conflictsBelow(doc, removed, path(), NONE)].filter(({ id }) => !known.has(id));
}
