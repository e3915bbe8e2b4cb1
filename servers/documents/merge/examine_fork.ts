/** Finds the edits that Automerge's merge drops without a trace. */
import { isSame, type Json, keyOf } from "../json/mod.ts";
import { type Conflict, conflict, conflictsBelow, type Path } from "./conflicts.ts";
import type { Backend, Heads, Library } from "./engine.ts";
import type { Fork } from "./forks.ts";
import { InsertedItems } from "./inserted_items.ts";
import { movedItems } from "./moved_items.ts";
import { noteOf } from "./note.ts";
import { jsonOf, type Value } from "./values.ts";

export interface Findings {
  readonly conflicts: readonly Conflict[];
  /** The operations that set a value which another writer removed. Automerge keeps the value. */
  readonly survivors: readonly string[];
  /** Several operations have set one key, so the document may have losing values. */
  readonly isContested: boolean;
}

/** An operation that sets, deletes or increments a key or list item. */
interface Operation {
  readonly id: string;
  readonly action: string;
  readonly obj: string;
  readonly key?: string;
  readonly elemId?: string;
  readonly insert?: boolean;
  readonly value?: Json;
  /** The operations whose values it affects. */
  readonly pred: readonly string[];
  readonly hash: string;
  readonly deps: Heads;
}

const DECODED_AT_ONCE = 2000;
const NONE: ReadonlySet<string> = new Set();

/** The caller may pause at each yield. */
export function* examineFork(doc: Backend, library: Library, fork: Fork): Generator<void, Findings> {
  const { inserts = [], operations = [] } = Object.groupBy(
    yield* operationsOf(doc, library, fork),
    ({ insert }) => insert ? "inserts" : "operations",
  );
  const newObjects = Map.groupBy(
    inserts.filter(({ action }) => action.startsWith("make")),
    ({ hash }) => hash,
  );
  const inserted = new Map<string, InsertedItems>();
  const insertedBy = (hash: string) =>
    inserted.getOrInsertComputed(
      hash,
      () =>
        new InsertedItems((newObjects.get(hash) ?? []).map(({ id }) =>
          jsonOf(doc, [infoOf(doc, id)!.type, id] as Value, [hash])
        )),
    );
  const successors = new Map<string, Operation[]>();
  for (const one of operations) for (const id of one.pred) successors.getOrInsert(id, []).push(one);

  const sets = operations.filter(({ action }) => action !== "del" && action !== "inc");
  const isContested =
    new Set(sets.map(({ obj, key, elemId }) => `${obj} ${key ?? elemId}`)).size < sets.length;
  const survivors = new Set<string>();
  const wasRemoved = (id: string) =>
    survivors.has(id) || successors.get(id)!.some(({ action }) => action === "del");
  for (const { id, pred } of sets) if (pred.some(wasRemoved)) survivors.add(id);

  const conflicts: Conflict[] = [];
  const removals = fork.heads.filter((hash) => noteOf(doc.getChangeMetaByHash(hash))?.isRemoval).sort();
  if (removals.length > 0 && removals.length < fork.heads.length) {
    conflicts.push(conflict("kept", removals[0], [], null));
  }
  const comparedLists = new Set<string>();
  for (const [id, all] of successors) {
    const removers = all.filter(({ action }) => action !== "inc").sort((a, b) => a.hash < b.hash ? -1 : 1);
    if (removers.length === 0) continue;
    const [{ obj, key, elemId, deps }] = removers;
    const seen = removers.map(({ hash }) => hash);
    const type = infoOf(doc, id)?.type;
    const path = () => infoOf(doc, id, deps)?.path ?? [...infoOf(doc, obj, deps)?.path ?? [], key ?? "-"];
    if (removers.length < all.length) {
      const unseen = new Set(doc.getChangesMeta(seen).map(({ hash }) => hash));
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
    // A removed object takes edits only from writers who have not seen its removal.
    if (!isSame(json, jsonOf(doc, removed, seen))) conflicts.push(conflict("gone", id, path(), json));
    const movers = elemId && seen.length > 1
      ? seen.filter((hash) => insertedBy(hash).hasLike(jsonOf(doc, removed, [hash])))
      : [];
    if (movers.length > 0) conflicts.push(conflict(movers.length > 1 ? "twice" : "kept", id, path(), json));
    if (isContested) conflicts.push(...unseenLosers(doc, removed, path, seen));
    yield;
  }
  return { conflicts, survivors: [...survivors], isContested };
}

function* operationsOf(doc: Backend, library: Library, { hashes }: Fork): Generator<void, Operation[]> {
  const operations: Operation[] = [];
  const types = new Map<string, string | undefined>();
  for (let at = 0; at < hashes.length; at += DECODED_AT_ONCE) {
    const changes = decode(doc, library, hashes.slice(at, at + DECODED_AT_ONCE));
    for (const { ops, startOp, actor, hash, deps } of changes) {
      for (const [i, op] of ops.entries()) {
        const one: Operation = { ...op, id: `${startOp + i}@${actor}`, hash, deps };
        if (types.getOrInsertComputed(op.obj, (id) => infoOf(doc, id)?.type) === "text") {
          continue;
        }
        operations.push(one);
      }
    }
    yield;
  }
  return operations;
}

/** One by one, each change costs a pass over the document. But bundles cannot hold every change that Automerge accepts. */
function decode(doc: Backend, library: Library, hashes: string[]): ReturnType<Library["decodeChange"]>[] {
  try {
    return library.readBundle(doc.saveBundle(hashes)).changes;
  } catch {
    return hashes.map((hash) => doc.getDecodedChangeByHash(hash)!);
  }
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

/** Undefined for a plain value. */
function infoOf(doc: Backend, id: string, heads?: Heads): { type: string; path?: Path } | undefined {
  try {
    return doc.objInfo(id, heads);
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  }
}
