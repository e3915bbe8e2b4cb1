import { isSame } from "../../json/mod.ts";
import { type Conflict, conflictsAt } from "../conflicts.ts";
import type { Backend, Heads } from "../engine.ts";
import { isOldSave } from "../note.ts";
import { idOf, infoOf, jsonOf, type Key, type Path, ROOT, type Value } from "../values.ts";
import type { Fork } from "./forks.ts";
import { type Operation, unseenBy } from "./operations.ts";

/** A conflict over one key or list item. Automerge forgets it at the next write there, or when an enclosing object moves. */
export interface Contest {
  readonly conflict: Conflict;
  /** The ids of its value and of the objects around it. A stored save of version 0.4.0 that overwrites one of them ends the conflict. */
  readonly holders: readonly string[];
}

/**
 * The contests in a fork: those that are open at its end, and those that a write inside it has overwritten.
 * `survivors` maps each operation that has undone a removal to the hash of that removal.
 */
export function* contestsIn(
  doc: Backend,
  operations: readonly Operation[],
  survivors: ReadonlyMap<string, string>,
  { changes, heads }: Fork,
): Generator<void, Contest[]> {
  const sets = operations.filter(({ action }) => action !== "del" && action !== "inc");
  const byId = new Map(sets.map((one) => [one.id, one]));
  const contests: Contest[] = [];
  const oldSaves = new Set(changes.filter(isOldSave).map(({ hash }) => hash));
  const oldOverwrites = new Map<string, Operation[]>();
  for (const one of operations.filter(({ hash }) => oldSaves.has(hash))) {
    for (const id of one.pred) oldOverwrites.getOrInsert(id, []).push(one);
  }

  /** Whether the writer knew the value `id` with all the edits that it has in `version`. */
  function hasSeen({ hash, deps }: Operation, id: string, version: Heads): boolean {
    if (byId.has(id) && unseenBy(doc, [hash]).has(byId.get(id)!.hash)) return false;
    const type = infoOf(doc, id)?.type;
    const value = [type, id] as Value;
    return !type || isSame(jsonOf(doc, value, deps), jsonOf(doc, value, [...deps, ...version]));
  }

  function examine(write: Operation, ids: readonly string[], version: Heads, kept: Set<string>): void {
    const { obj, key } = write;
    const { path, holders } = locate(doc, obj, [version, write.deps, [write.hash]]);
    for (const at of key === undefined ? indexesOf(doc, obj, ids, byId, version) : [key]) {
      for (const conflict of conflictsAt(doc, doc.getAll(obj, at, version), [...path, at], kept, version)) {
        if (!ids.includes(conflict.operation)) continue;
        const mayEndIt = (id: string) =>
          oldOverwrites.get(id)?.some((one) => hasSeen(one, conflict.operation, version)) ?? true;
        contests.push({ conflict, holders: [...holders, conflict.operation].filter(mayEndIt) });
      }
    }
  }

  // An application that assigns the winning value again deletes just the losers.
  // The last write decides the path of a conflict. Each node has the operations in another order, so they are sorted.
  const overwrites = operations.filter(({ action, pred }) =>
    pred.length > 1 || action === "del" && byId.has(pred[0])
  ).sort((a, b) => a.id < b.id ? -1 : 1);
  for (const one of new Map(overwrites.map((one) => [`${one.pred} ${one.deps}`, one])).values()) {
    examine(one, one.pred, one.deps, new Set());
    yield;
  }

  /** A survivor inside a removed object is a conflict only if a writer has seen it survive. */
  function hasSurvived({ id, obj, hash }: Operation): boolean {
    if (!survivors.has(id)) return false;
    return infoOf(doc, obj, heads)?.path !== undefined ||
      heads.some((head) => unseenBy(doc, [head]).isDisjointFrom(new Set([hash, survivors.get(id)])));
  }

  const overwritten = new Set(operations.flatMap(({ action, pred }) => action === "inc" ? [] : pred));
  const standing = sets.filter(({ id }) => !overwritten.has(id));
  for (const rivals of Map.groupBy(standing, ({ obj, key, elemId }) => `${obj} ${key ?? elemId}`).values()) {
    const kept = new Set(rivals.filter(hasSurvived).map(({ id }) => id));
    if (rivals.length === 1 && kept.size === 0) continue;
    const first = rivals.reduce((a, b) => a.id < b.id ? a : b);
    examine(first, rivals.map(({ id }) => id), heads, kept);
    yield;
  }
  return withoutOutdated(doc, contests);
}

/** Identifies a losing edit, whatever value it has. */
export function editOf({ reason, operation }: Conflict): string {
  return `${operation} ${reason}`;
}

/** Writers may have overwritten different states of one losing object. This leaves out each state that another one includes. */
function withoutOutdated(doc: Backend, contests: readonly Contest[]): Contest[] {
  const includes = (later: Conflict, { source }: Conflict) =>
    source?.heads && later.source?.heads &&
    isSame(jsonOf(doc, source.value, [...source.heads, ...later.source.heads]), later.value);
  const distinct = new Map(contests.map((one) => [one.conflict.id, one])).values();
  return [...Map.groupBy(distinct, ({ conflict }) => editOf(conflict)).values()].flatMap((states) =>
    states.filter((one) => !states.some((other) => other !== one && includes(other.conflict, one.conflict)))
  );
}

/** The path of an object in the first of the versions that shows it, and the ids of the objects on that path. */
function locate(doc: Backend, obj: string, versions: readonly Heads[]): { path: Path; holders: string[] } {
  for (const version of versions) {
    const path = infoOf(doc, obj, version)?.path;
    if (!path) continue;
    const holders = [obj];
    let parent = ROOT;
    for (const key of path.slice(0, -1)) {
      const value = doc.getAll(parent, key, version).at(-1);
      if (value?.length !== 2) break;
      holders.push(parent = idOf(value));
    }
    return { path, holders };
  }
  return { path: [], holders: [obj] };
}

/** The indexes in a list at which the values `ids` may be. Reading each item of an earlier version would take quadratic time. */
function indexesOf(
  doc: Backend,
  list: string,
  ids: readonly string[],
  operations: ReadonlyMap<string, Operation>,
  version: Heads,
): Key[] {
  const index = ids.map((id) => infoOf(doc, id, version)?.path?.at(-1)).find((key) => key !== undefined);
  if (index !== undefined) return [index];
  const sets = ids.map((id) => operations.get(id));
  const areKnown = sets.length > 1 && sets.every((one) => one && one.datatype !== "counter");
  return (jsonOf(doc, ["list", list], version) as unknown[]).flatMap((item, i) =>
    areKnown && typeof item === "number" && !sets.some((one) => Number(one!.value) === item) ? [] : [i]
  );
}
