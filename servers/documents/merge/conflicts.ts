import { canonical, isSame, type Json, pointerOf } from "../json/mod.ts";
import type { Backend, Heads } from "./engine.ts";
import { sha256 } from "./ids.ts";
import { StoredValue } from "./stored_value.ts";
import { idOf, jsonOf, type Path, type Value } from "./values.ts";

/** An edit that the document does not show. */
export interface Conflict {
  /** A JSON Pointer. For a value that is gone, it is the place that the value had. */
  readonly path: string;
  readonly value: Json;
  readonly reason: string;
  /** The same on every node. It changes with the value, so a further edit is listed again. */
  readonly id: string;
  /** Identifies the edit, whatever its value. This and the following fields are not shown in the file. */
  readonly operation: string;
  /** Automerge's count of operations when the conflict arose. It orders conflicts by age, the same way on every node. */
  readonly counter: number;
  /** Where the value is stored, so that a copy of it keeps its types. */
  readonly source?: { readonly value: Value; readonly heads?: Heads };
}

/** A file lists the newest so many conflicts. */
export const CONFLICTS_LISTED_MAX = 100;

const REASONS = {
  lost: "another writer set a different value",
  gone: "another writer moved, replaced or removed this while it was edited",
  kept: "another writer moved or removed this, but it stays since it was also changed",
  twice: "several writers moved this item, so it appears more than once",
  added: "another writer also changed this counter, and the document has the sum of both changes",
  once: "another writer made the same change to a counter in this item, and the document has it only once",
  blended: "another writer changed the same word, and the document has a mixture of both",
};

export function conflict(kind: keyof typeof REASONS, operation: string, path: Path, value: Json): Conflict {
  const id = sha256(`${kind} ${operation} ${kind === "kept" ? "" : canonical(value)}`).toHex().slice(0, 10);
  return {
    path: pointerOf(path),
    value,
    reason: REASONS[kind],
    id,
    operation,
    counter: parseInt(operation) || 0,
  };
}

/** The losing values at and below an object, and those of `survivors`: the operations that have undone a removal. */
export function* conflictsBelow(
  doc: Backend,
  [type, id]: Value,
  path: Path,
  survivors: ReadonlySet<string>,
  heads?: Heads,
): Generator<Conflict> {
  if (type !== "map" && type !== "list") return;
  for (const key of type === "map" ? doc.keys(id, heads) : Array(doc.length(id, heads)).keys()) {
    const values = doc.getAll(id, key, heads);
    yield* conflictsAt(doc, values, [...path, key], survivors, heads);
    for (const value of values) yield* conflictsBelow(doc, value, [...path, key], survivors, heads);
  }
}

/** The conflicts among the values of one key or list item. The last value is the winner. */
export function* conflictsAt(
  doc: Backend,
  values: readonly Value[],
  path: Path,
  survivors: ReadonlySet<string>,
  heads?: Heads,
): Generator<Conflict> {
  const last = values.at(-1);
  if (!last) return;
  if (survivors.has(idOf(last))) yield conflict("kept", idOf(last), path, jsonOf(doc, last, heads));
  if (values.length === 1) return;
  const winner = StoredValue.of(doc, last, heads);
  for (const value of values.slice(0, -1)) {
    const loser = StoredValue.of(doc, value, heads);
    if (isSame(loser.json, winner.json) && !hasMoreTypes(loser, winner)) continue;
    yield { ...conflict("lost", idOf(value), path, loser.json), source: { value, heads } };
  }
}

/** Whether a value with the winner's JSON has a counter, date, bytes or formatting that the winner lacks. */
function hasMoreTypes(loser: StoredValue, winner: StoredValue): boolean {
  return loser.essence !== winner.essence &&
    loser.descendants().some((one) =>
      one.isFormatted || ["counter", "timestamp", "bytes"].includes(one.type)
    );
}
