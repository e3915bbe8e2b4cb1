import { canonical, isSame, type Json, pointerOf } from "../json/mod.ts";
import type { Backend, Heads } from "./engine.ts";
import { sha256 } from "./ids.ts";
import { idOf, jsonOf, type Value } from "./values.ts";

/** An edit that the document does not show. */
export interface Conflict {
  /** A JSON Pointer. For a value that is gone, it is the place that the value had. */
  readonly path: string;
  readonly value: Json;
  readonly reason: string;
  /** The same on every node. It changes with the value, so a further edit is listed again. */
  readonly id: string;
}

export type Path = readonly (string | number)[];

const REASONS = {
  lost: "another writer set a different value",
  gone: "another writer moved, replaced or removed this while it was edited",
  kept: "another writer moved or removed this, but it stays since it was also changed",
  twice: "several writers moved this item, so it appears more than once",
};

export function conflict(kind: keyof typeof REASONS, operation: string, path: Path, value: Json): Conflict {
  const id = sha256(`${kind} ${operation} ${kind === "kept" ? "" : canonical(value)}`).toHex().slice(0, 10);
  return { path: pointerOf(path), value, reason: REASONS[kind], id };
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
    const winner = values.at(-1)!;
    for (const value of values) {
      if (value !== winner) {
        const json = jsonOf(doc, value, heads);
        if (!isSame(json, jsonOf(doc, winner, heads))) {
          yield conflict("lost", idOf(value), [...path, key], json);
        }
      } else if (survivors.has(idOf(value))) {
        yield conflict("kept", idOf(value), [...path, key], jsonOf(doc, value, heads));
      }
      yield* conflictsBelow(doc, value, [...path, key], survivors, heads);
    }
  }
}
