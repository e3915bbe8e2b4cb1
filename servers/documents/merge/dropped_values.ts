/**
 * The typed values that saves have removed. A writer may bring one back in a later save, by an undo or by pasting it elsewhere. So a
 * save's note says where they were, and the later save reads them from the version before it.
 */
import type { Backend, Change } from "./engine.ts";
import { noteOf, type Slot, SLOTS_MAX } from "./note.ts";
import { StoredValue } from "./stored_value.ts";
import { infoOf, ROOT, type Value } from "./values.ts";

/** A save looks at the values of so many earlier saves, and no further back than this time. */
export const DROPPING_SAVES_MAX = 10;
const AGE_MS_MAX = 24 * 3_600_000;

/** If there are too many values for a note, this names their parents, or else the whole document. */
export function slotsOf(values: readonly StoredValue[]): Slot[] {
  if (values.length <= SLOTS_MAX) return values.map(({ parent, key }) => [parent!.id, key!]);
  const parents = [...new Set(values.map(({ parent }) => parent!.id))];
  return parents.length <= SLOTS_MAX ? parents.map((id) => [id]) : [[ROOT]];
}

/** The newest values come first. `saves` has the oldest first. */
export function* droppedValues(
  doc: Backend,
  saves: readonly Change[],
  nowMs: number,
): Generator<StoredValue> {
  for (const change of saves.toReversed()) {
    const { dropped = [], timeMs } = noteOf(change)!;
    if (nowMs - timeMs > AGE_MS_MAX) continue;
    for (const [id, key] of dropped) {
      // An application can write any message, so a slot may name something else.
      const type = infoOf(doc, id)?.type;
      if (type !== "map" && type !== "list") continue;
      const object = [type, id] as Value;
      if (key === undefined) yield StoredValue.of(doc, object, change.deps);
      else if ((type === "map") === (typeof key === "string")) {
        yield* [StoredValue.at(doc, object, key, change.deps) ?? []].flat();
      }
    }
  }
}
