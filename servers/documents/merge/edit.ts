import { align, canonical, isObject, isSame, ItemSet, type Json, type JsonObject } from "../json/mod.ts";
import { slotsOf } from "./dropped_values.ts";
import type { Note } from "./note.ts";
import { ambiguity, type Elsewhere, Origins, type Place } from "./origins.ts";
import { checkNoNearMiss, inTypeOf } from "./scalar_forms.ts";
import { applySplices, formattedSplices, removesFormatting, splicesBetween } from "./splices.ts";
import type { StoredValue } from "./stored_value.ts";
import { type TypedValue, write } from "./typed_value.ts";
import type { Key, Path } from "./values.ts";

export interface Editing extends Elsewhere {
  /** The keys whose strings merge by characters. */
  readonly prose: ReadonlySet<string>;
  /** False if another writer has saved, replaced or removed this text since the old version. */
  canSplice(id: string): boolean;
  /** For a restore: the version to go back to, which decides all types. */
  readonly restored?: StoredValue;
}

export interface Edit {
  readonly note: Pick<Note, "spliced" | "merging" | "dropped">;
  /** The edit adds to a counter, so making it twice differs from making it once. */
  readonly isCounting: boolean;
  apply(): void;
}

/** A deletion, or a value to insert or to put in the place of `old`. */
interface Difference extends Place {
  readonly parent: StoredValue;
  /** In a list, this is the index after the earlier differences have been applied. */
  readonly key: Key;
  readonly wanted?: Json;
  readonly old?: StoredValue;
  readonly restored?: StoredValue;
}

/** A place in a list at which items are deleted and others inserted. */
interface Gap {
  /** An index into the differences. The deletions of `olds` come just before it. */
  readonly firstInsertion: number;
  /** The last deleted items, and no more than are inserted. */
  readonly olds: readonly StoredValue[];
}

/** Shorter texts are replaced whole, which costs an operation for each character. */
const SPLICED_LENGTH = 256;

/**
 * Plans the operations that turn `root`, a version of a document, into `wanted`. Planning changes nothing, so a refusal leaves the
 * document as it was.
 */
export function planEdit(root: StoredValue, wanted: JsonObject, editing: Editing): Edit {
  const { doc } = root;
  const { differences, removed, rewritten } = compare(root, wanted, editing.restored);
  using origins = new Origins(root, { removed, rewritten }, editing);
  const spliced: string[] = [];
  const merging: string[] = [];
  let isCounting = false;
  /** Values that lose their type, or some of their formatting, in their own place. */
  const overwritten: StoredValue[] = [];

  function plan(difference: Difference): () => void {
    const { parent: { id }, key, wanted, old, restored } = difference;
    if (wanted === undefined) return () => doc.delete(id, key);
    let origin = restored;
    if (old && !removed.has(old) && (typeof wanted === "string" || typeof wanted === "number")) {
      origin ??= origins.replacementFor(old, wanted, difference);
      const isEdit = !origin || !origin.isFormatted && origin.type === old.type && !old.isFormatted;
      if (isEdit) return planUpdate(id, key, old, wanted);
    }
    if (old && !removed.has(old)) overwritten.push(old);
    const typed = origins.typed(
      wanted,
      difference,
      origin ?? (old && isNewTuple(old, wanted) ? old : undefined),
    );
    const verb = old || typeof key === "string" ? "put" : "insert";
    return () => write(doc, verb, id, key, typed);
  }

  /** A value keeps the type that an application gave it, if the new value fits that type. */
  function planUpdate(parent: string, key: Key, old: StoredValue, wanted: string | number): () => void {
    const added = +wanted - +old.json!;
    if (old.type === "counter" && [old.json, wanted, added].every(Number.isSafeInteger)) {
      isCounting = true;
      return () => doc.increment(parent, key, added);
    }
    const scalar = inTypeOf(old, wanted);
    if (!scalar && !editing.restored) checkNoNearMiss(old, wanted);
    const splice = old.type === "text" && typeof wanted === "string" && planSplices(old, wanted);
    if (!scalar && !splice) overwritten.push(old);
    return splice || (() => write(doc, "put", parent, key, scalar ?? wanted));
  }

  /** Undefined if the text is to be replaced whole. */
  function planSplices(old: StoredValue, wanted: string): (() => void) | undefined {
    const { id, marks } = old;
    const text = old.json as string;
    const isProse = editing.prose.has(`${old.key}`);
    if (old.isFormatted || isProse) merging.push(id);
    if (old.isFormatted) {
      const splices = formattedSplices(old, wanted);
      if (removesFormatting(old, splices)) overwritten.push(old);
      return () => applySplices(doc, id, splices, marks);
    }
    if (isProse) return () => doc.updateText(id, wanted);
    if (text.length < SPLICED_LENGTH || !editing.canSplice(id)) return undefined;
    const splices = splicesBetween(text, wanted);
    const operations = splices.reduce((sum, one) => sum + one.end - one.start + one.text.length, 0);
    if (operations >= wanted.length) return undefined;
    spliced.push(id);
    return () => applySplices(doc, id, splices, []);
  }

  const steps = differences.map(plan);
  if (!editing.restored) origins.checkNothingIsLost();
  const dropped = slotsOf([...removed, ...overwritten].filter((old) => origins.isDropped(old)));
  return {
    note: {
      ...spliced.length > 0 && { spliced },
      ...merging.length > 0 && { merging },
      ...dropped.length > 0 && { dropped },
    },
    isCounting: isCounting || origins.hasChangedCounter,
    apply: () => steps.forEach((step) => step()),
  };
}

/** The whole of `wanted`, with the types that an edit of `root` would give it. */
export function typedAsEdit(root: StoredValue, wanted: JsonObject): TypedValue {
  using origins = new Origins(root, compare(root, wanted, undefined));
  const typed = origins.typed(wanted, { path: [] }, root);
  origins.checkNothingIsLost();
  return typed;
}

function compare(
  root: StoredValue,
  wanted: JsonObject,
  restored: StoredValue | undefined,
): { differences: Difference[]; removed: Set<StoredValue>; rewritten: Set<StoredValue> } {
  const differences: Difference[] = [];
  const removed = new Set<StoredValue>();
  const rewritten = new Set<StoredValue>();
  const gaps: Gap[] = [];

  function compareMaps(parent: StoredValue, wanted: JsonObject, path: Path, restored?: StoredValue): void {
    for (const [key, old] of parent.children) {
      if (Object.hasOwn(wanted, key)) continue;
      removed.add(old);
      differences.push({ parent, key, path });
    }
    for (const [key, field] of Object.entries(wanted)) {
      const old = parent.children.get(key);
      update({
        parent,
        key,
        path: [...path, key],
        wanted: field,
        old,
        restored: restored?.children.get(key),
      });
    }
  }

  function compareLists(parent: StoredValue, wanted: Json[], path: Path, restored?: StoredValue): void {
    const items = [...parent.children.values()];
    const pairs = align(parent.json as Json[], wanted);
    const updateItem = (key: number, old?: StoredValue) =>
      update({
        parent,
        key,
        path: [...path, key],
        wanted: wanted[key],
        old,
        restored: restored?.children.get(key),
      });
    let i = 0;
    let j = 0;
    for (const [from, to] of [...pairs, [items.length, wanted.length]]) {
      const count = Math.min(from - i, to - j);
      if (count > 0) {
        gaps.push({ firstInsertion: differences.length + from - i, olds: items.slice(from - count, from) });
      }
      for (; i < from; i++) {
        removed.add(items[i]);
        differences.push({ parent, key: j, path });
      }
      for (; j < to; j++) updateItem(j);
      if (j < wanted.length) updateItem(j++, items[i++]);
    }
    if (!restored && pairs.length < items.length) checkTwins(items, removed);
  }

  function update(difference: Difference): void {
    const { old, wanted, path, restored } = difference;
    if (old && isSame(old.json, wanted) && (!restored || restored.signature === old.signature)) return;
    if (isObject(old?.json) && isObject(wanted)) return compareMaps(old, wanted, path, restored);
    if (Array.isArray(old?.json) && Array.isArray(wanted) && !isNewTuple(old, wanted)) {
      return compareLists(old, wanted, path, restored);
    }
    differences.push(difference);
    if (old && (typeof old.json === "object" || typeof wanted === "object")) removed.add(old);
    else if (typeof old?.json === "string") rewritten.add(old);
  }

  compareMaps(root, wanted, [], restored);
  return { differences: withReplacements(differences, gaps, removed), removed, rewritten };
}

/**
 * Puts each new list item in the place of the one that it replaces, so that two writers' replacements conflict. A deletion and an
 * insertion would keep both. A moved item is still inserted, since `examineFork` recognises moves by that.
 *
 *     base     [[1, 2]]
 *     writers  [[3, 4]] and [[5, 6]]
 *     merged   [[5, 6]], and [3, 4] is a conflict
 */
function withReplacements(
  differences: Difference[],
  gaps: readonly Gap[],
  removed: ReadonlySet<StoredValue>,
): Difference[] {
  if (gaps.length === 0) return differences;
  const gone = new ItemSet([...removed].filter(({ key }) => typeof key === "number").map(({ json }) => json));
  const all: (Difference | undefined)[] = [...differences];
  for (const { firstInsertion, olds } of gaps) {
    const insertions = differences.slice(firstInsertion, firstInsertion + olds.length);
    if (insertions.some(({ wanted }, i) => gone.hasLike(wanted!, olds[i].json))) continue;
    all.fill(undefined, firstInsertion - olds.length, firstInsertion);
    for (const [i, old] of olds.entries()) all[firstInsertion + i] = { ...insertions[i], old };
  }
  return all.filter((one) => one !== undefined);
}

/** If a list has two items with the same JSON, a save cannot show which of them it removes. */
function checkTwins(items: readonly StoredValue[], removed: ReadonlySet<StoredValue>): void {
  for (const twins of Map.groupBy(items, ({ json }) => canonical(json)).values()) {
    const gone = twins.find((one) => removed.has(one));
    if (!gone || twins.every((one) => removed.has(one))) continue;
    const other = twins.find(({ essence }) => essence !== gone.essence);
    if (other) throw ambiguity(gone, other);
  }
}

/** A list of numbers that keeps its length and changes in several places is one value, such as a coordinate. */
function isNewTuple(old: StoredValue, wanted: Json): boolean {
  const items = old.json;
  if (!Array.isArray(items) || !Array.isArray(wanted)) return false;
  return items.length === wanted.length && [...items, ...wanted].every((item) => typeof item === "number") &&
    wanted.filter((item, i) => item !== items[i]).length > 1 && !old.essence.includes("counter");
}
