import type { Backend, Change, Heads, Library } from "../engine.ts";
import { sha256 } from "../ids.ts";
import { isPresent, messageOf, noteOf } from "../note.ts";
import { StoredValue } from "../stored_value.ts";
import { takeChecked } from "../take_checked.ts";
import { idOf } from "../values.ts";
import { decodeChange } from "./decode_change.ts";
import { forksOf } from "./forks.ts";
import { mixedTexts } from "./mixed_texts.ts";

/** The key or list item that holds a value. */
type Slot = { readonly obj: string } & ({ readonly key: string } | { readonly elemId: string });

const JOINTS_MAX = 8;

/**
 * Replaces each mixed text of one loaded document with the whole text of the winning save.
 *
 * A repair depends only on the saves that it repairs, so nodes that make it at once make the very same change. It puts a new text in
 * the place of the old one, so two different repairs cannot mix either, and no repair calls for another.
 */
export class TextMender {
  #checked: Heads = [];
  #joints: string[] = [];

  /** A quick check whether any save has spliced a text since the last `mend`. A repair must not bring a removed document back. */
  isDue(doc: Backend): boolean {
    const heads = doc.getHeads();
    if (`${heads}` === `${this.#checked}` || !isPresent(doc)) return false;
    if (doc.getChangesMeta(this.#checked).some((change) => noteOf(change)?.spliced)) return true;
    this.#checked = heads;
    return false;
  }

  mend(doc: Backend, library: Library): void {
    const start = this.#joints.at(-1);
    const changes = doc.getChangesMeta(start ? [start] : []);
    const split = forksOf(changes, start);
    if (!split) {
      this.#joints.pop();
      return this.mend(doc, library);
    }
    const repaired = new Set(changes.map((change) => noteOf(change)?.repair?.text));
    for (const [id, saves] of split.forks.flatMap((fork) => [...mixedTexts(doc, fork.changes)])) {
      // If an application has formatted the text since, a new text would lose that.
      if (repaired.has(id) || StoredValue.of(doc, ["text", id]).isFormatted) continue;
      const slot = slotOf(doc, id);
      if (!slot || !isIn(doc, slot, id)) continue;
      const repair = repairOf(doc, library, id, slot, saves);
      takeChecked(doc, () => doc.loadIncremental(repair));
    }
    if (split.lastJoint) this.#joints = [...this.#joints, split.lastJoint].slice(-JOINTS_MAX);
    this.#checked = doc.getHeads();
  }
}

/** It is encoded by hand, since a transaction would take its actor and its numbers from this node's state. */
function repairOf(doc: Backend, library: Library, id: string, slot: Slot, saves: Change[]): Uint8Array {
  const winner = saves.at(-1)!;
  const timeMs = Math.max(...saves.map((save) => noteOf(save)!.timeMs));
  // Of two repairs, the one that knew more saves should win.
  const startOp = Math.max(...saves.map(({ maxOp }) => maxOp)) + saves.length;
  const characters = [...doc.text(id, [winner.hash])];
  const encodeAs = (actor: string) =>
    library.encodeChange({
      actor,
      seq: 1,
      startOp,
      time: Math.floor(timeMs / 1000),
      message: messageOf({ timeMs, repair: { text: id, save: winner.hash } }),
      deps: saves.map(({ hash }) => hash).sort(),
      ops: [
        { action: "makeText", ...slot, pred: [id] },
        ...characters.map((value, i) => ({
          action: "set",
          obj: `${startOp}@${actor}`,
          elemId: i === 0 ? "_head" : `${startOp + i}@${actor}`,
          insert: true,
          value,
          pred: [],
        })),
      ],
    } as never);
  // Automerge refuses two different first changes of one actor. So the actor is a hash of the change.
  return encodeAs(sha256(encodeAs("00")).toHex().slice(0, 32));
}

/** Reads the operation that made an object. */
function slotOf(doc: Backend, id: string): Slot | undefined {
  const [counter, actor] = id.split("@");
  const change = doc.getChangesMeta([]).find((one) =>
    one.actor === actor && one.startOp <= +counter && +counter <= one.maxOp
  );
  if (!change) return undefined;
  const { obj, key, elemId, insert } =
    decodeChange(doc.getChangeByHash(change.hash)!).ops[+counter - change.startOp];
  return key === undefined ? { obj, elemId: insert ? id : elemId! } : { obj, key };
}

/** False if a writer has replaced or deleted the text. A text in a removed object is still in its slot, and a conflict may show it. */
function isIn(doc: Backend, slot: Slot, id: string): boolean {
  const keys = "key" in slot ? [slot.key] : [...Array(doc.length(slot.obj)).keys()];
  return keys.some((key) => doc.getAll(slot.obj, key).some((value) => idOf(value) === id));
}
