import { NineError } from "lux9";
import { align, canonical, isObject, isSame, type Json, pointerOf } from "../json/mod.ts";
import { checkNoNearMiss, inTypeOf, TYPE_NAMES } from "./scalar_forms.ts";
import { formattedSplices } from "./splices.ts";
import { BLOCK, type StoredValue } from "./stored_value.ts";
import { Copier, type TypedValue } from "./typed_value.ts";
import { areTextsAlike, ValuePool } from "./value_pool.ts";
import type { Path } from "./values.ts";

/** Where a save writes a value. */
export interface Place {
  readonly path: Path;
  /** The stored object or list that gets the value, or the one that the new parent was made from. */
  readonly parent?: StoredValue;
}

/** The values of the old version that a save has taken away. */
export interface Taken {
  readonly removed: ReadonlySet<StoredValue>;
  /** Strings whose key or list item now has another value. */
  readonly rewritten: ReadonlySet<StoredValue>;
}

/** Values that the writer may have copied although the old version lacks them. */
export interface Elsewhere {
  conflicts?(): Iterable<StoredValue>;
  /** The values that earlier saves have removed, newest first. */
  dropped?(): Iterable<StoredValue>;
}

/** A number or string that is written without a type, or as an edit of `updated`. */
interface Untyped extends Place {
  readonly json: string | number;
  readonly updated?: StoredValue;
}

/** Shorter strings may equal a date, bytes or rich text by chance. */
const DISTINCTIVE_LENGTH = 8;
/** Smaller counters often equal an unrelated number. */
const DISTINCTIVE_COUNT = 100;

/**
 * Finds the stored value that each new value of a save was made from, and gives the new value its types. JSON does not tell a move
 * from a removal and an addition, so this looks for an equal or similar value: among the removed ones, then in the conflicts,
 * then in the whole document, and last among the values that earlier saves removed.
 */
export class Origins implements Disposable {
  /** A counter was copied with a new value. */
  hasChangedCounter = false;
  readonly #copier = new Copier();
  readonly #removed: ValuePool;
  readonly #rewritten: ValuePool;
  readonly #conflicts: ValuePool;
  readonly #all: ValuePool;
  readonly #dropped: ValuePool;
  /** These values live on with their types, and so do all values below them. */
  readonly #carried = new Set<StoredValue>();
  /** The results of searches, by the parent of their place. A list may have thousands of equal items. */
  readonly #found = new Map<StoredValue | undefined, Map<string, StoredValue | undefined>>();
  readonly #untyped: Untyped[] = [];
  /** The new strings of each rich text that is edited. */
  readonly #editedTexts = new Map<StoredValue, string[]>();

  constructor(root: StoredValue, readonly taken: Taken, elsewhere: Elsewhere = {}) {
    this.#removed = new ValuePool(() => taken.removed);
    this.#rewritten = new ValuePool(() => taken.rewritten);
    this.#conflicts = new ValuePool(() => elsewhere.conflicts?.() ?? []);
    this.#dropped = new ValuePool(() => elsewhere.dropped?.() ?? []);
    this.#all = new ValuePool(() => root.children.values());
  }

  /** `known` is the stored value that has this place in the origin of its parent. */
  typed(json: Json, place: Place, known?: StoredValue): TypedValue {
    if (json === null || typeof json === "boolean") return json;
    if (known && isSame(known.json, json)) return this.#copy(known);
    if (typeof json !== "object") return this.#typedLeaf(json, place, known);
    const fits = known && (Array.isArray(json) ? Array.isArray(known.json) : isObject(known.json));
    const parent = fits ? known : this.#originOf(json, place);
    if (parent && isSame(parent.json, json)) return this.#copy(parent);
    const typedChild = (child: Json, key: string | number, oldKey?: string | number) =>
      this.typed(child, { path: [...place.path, key], parent }, parent?.children.get(oldKey!));
    if (!Array.isArray(json)) {
      return Object.fromEntries(
        Object.entries(json).map(([key, field]) => [key, typedChild(field, key, key)]),
      );
    }
    const oldIndexes = new Map(align(parent?.json as Json[] ?? [], json).map(([i, j]) => [j, i]));
    return json.map((item, j) => typedChild(item, j, oldIndexes.get(j)));
  }

  /** The other value that a writer has put in the place of `old`, as in a swap. Undefined if the writer has edited `old` itself. */
  replacementFor(old: StoredValue, json: string | number, place: Place): StoredValue | undefined {
    const other = typeof json === "string" ? this.#replacingString(old, json, place) : undefined;
    const isUndo = !other && typeof old.json !== typeof json;
    const found = isUndo ? this.#droppedLeaf(json, place) : other;
    if (found) this.#carried.add(found);
    else if (old.isFormatted || !old.essence) this.#untyped.push({ ...place, json, updated: old });
    if (!found && old.isFormatted) this.#editedTexts.getOrInsert(old, []).push(`${json}`);
    return found;
  }

  /** Whether this removed value is or holds a typed value that does not live on. Call it after all values are typed. */
  isDropped(old: StoredValue): boolean {
    if (this.#isCarried(old) && !this.#editedTexts.has(old)) return false;
    if (typeof old.json !== "object") return old.essence !== "";
    return old.children.values().some((child) => this.isDropped(child));
  }

  /** Call it after all values are typed. Throws if a removed value may have become one of the values without a type. */
  checkNothingIsLost(): void {
    if (this.#untyped.length === 0) return;
    for (const old of this.#removed.values) {
      const mayBeTyped = typeof old.json === "string" || typeof old.json === "number";
      if (!mayBeTyped || this.#isCarried(old) || !old.essence || !TYPE_NAMES[old.type]) continue;
      const heir = this.#untyped.find(({ json, parent, path, updated }) => {
        const contains = (text: Json = "") => `${text}`.includes(old.json as string);
        if (old.isFormatted) return contains(json) && !contains(updated?.json);
        if (updated) return json === old.json && this.taken.removed.has(old);
        const isBeside = parent === old.parent && typeof old.key === "string";
        if (isBeside && inTypeOf(old, json) && (old.type !== "bytes" || `${json}`.length % 4 === 0)) {
          return true;
        }
        return json === old.json && json !== "" &&
          !(typeof path.at(-1) === "string" && this.#isEqualByChance(old));
      });
      if (!heir) continue;
      throw new NineError(
        "EINVAL",
        `The save removes ${pointerOf(old.path)}, which is ${
          TYPE_NAMES[old.type]
        }, and may have moved it to ` +
          `${
            pointerOf(heir.path)
          }, where it would lose that type. Move, change and remove values in separate saves`,
      );
    }
    for (const old of [...this.#removed.values, ...this.#rewritten.values]) this.#checkNotCut(old);
    const copy = this.#untyped.find(({ json, updated }) =>
      `${json}`.includes(BLOCK) && !updated?.blocks.size
    );
    if (copy && this.#all.values.some((one) => `${one.json}`.includes(BLOCK) && one.blocks.size > 0)) {
      throw new NineError(
        "EINVAL",
        `${
          pointerOf(copy.path)
        } has a block of rich text (U+FFFC), whose formatting JSON cannot carry along. ` +
          "Copy the whole text unchanged, and edit it in a second save",
      );
    }
  }

  [Symbol.dispose](): void {
    this.#copier[Symbol.dispose]();
  }

  /** A small counter in a removed object has not moved, if no other field of that object appears again. */
  #isEqualByChance({ json, key, parent }: StoredValue): boolean {
    if (typeof json !== "number" || Math.abs(json) >= DISTINCTIVE_COUNT || typeof key !== "string") {
      return false;
    }
    const others = [...parent!.children.values()].filter((one) => one.key !== key);
    const appears = (one: StoredValue) =>
      this.#carried.has(one) ||
      typeof one.json === "string" && this.#untyped.some(({ json }) => json === one.json);
    return this.#isTaken(parent) && others.length > 0 && !others.some(appears);
  }

  /** Throws if the new strings are pieces of a rich text, and one of them would lose its formatting. */
  #checkNotCut(old: StoredValue): void {
    const text = old.json;
    const edited = this.#editedTexts.get(old) ?? [];
    if (typeof text !== "string" || edited.length === 0 && this.#isCarried(old) || !old.isFormatted) return;
    const plain = this.#untyped.flatMap(({ json, updated }) =>
      typeof json === "string" && json.trim() && !updated?.isFormatted && text.includes(json) ? json : []
    );
    const pieces = new Set([...plain, ...edited.filter((one) => text.includes(one))]);
    if (pieces.values().reduce((sum, { length }) => sum + length, 0) < text.length / 2) return;
    const passages = [
      ...old.marks.map(({ start, end }) => text.slice(start, end)),
      ...old.blocks.size > 0 ? text.split(BLOCK).filter(Boolean) : [],
    ].filter((passage) => !edited.some((one) => one.includes(passage)));
    if (!plain.some((one) => passages.some((passage) => one.includes(passage) || passage.includes(one)))) {
      return;
    }
    throw new NineError(
      "EINVAL",
      `The save cuts the rich text ${pointerOf(old.path)} into pieces, which would lose its formatting. ` +
        "Make that edit in an application, or add the pieces and remove the text in separate saves",
    );
  }

  #copy(origin: StoredValue): TypedValue {
    this.#carried.add(origin);
    return this.#copier.copy(origin);
  }

  #replacingString(old: StoredValue, text: string, place: Place): StoredValue | undefined {
    const isTelling = (one: StoredValue) => old.isFormatted || isDistinctive(one);
    const moved = [this.#removed, this.#rewritten].flatMap((pool) => pool.equalTo(text));
    const equal = choose(moved.filter(isTelling), place) ??
      agreed(this.#conflicts.equalTo(text).filter(isTelling));
    if (equal) return equal;
    // A plain text that looks like a date is no reason to make the next one a date.
    const keepsText = (one: StoredValue) => old.type === "text" && old.json !== "" && inTypeOf(one, old.json);
    const undone = this.#droppedLeaf(text, place);
    if (undone && !keepsText(undone) && !inTypeOf(old, text) && !isReformatted(old, undone)) return undone;
    if (old.isFormatted && areTextsAlike(old.json, text)) return undefined;
    const copied = agreed(this.#all.equalTo(text));
    if (copied && isDistinctive(copied) && !keepsText(copied)) return copied;
    const edited = this.#richTextLike(text, place);
    return edited && !areTextsAlike(old.json, text) ? edited : undefined;
  }

  #typedLeaf(json: string | number, place: Place, known?: StoredValue): TypedValue {
    const scalar = known && inTypeOf(known, json);
    if (scalar) {
      this.hasChangedCounter ||= known.type === "counter";
      this.#carried.add(known);
      return scalar;
    }
    const isEdited = typeof json === "string" && known?.isFormatted &&
      (this.#isTaken(known) || areTextsAlike(known.json, json));
    // As in a row that stays in its place, a field's new number is an edit, and equals another field's only by chance.
    const isNewNumber = typeof json === "number" && typeof known?.json === "number" &&
      typeof known.key === "string";
    const equal = isNewNumber ? undefined : this.#originOf(json, place);
    if (equal && (!isEdited || equal.isFormatted)) return this.#copy(equal);
    const text = isEdited ? known : typeof json === "string" && this.#richTextLike(json, place);
    if (text) {
      this.#carried.add(text);
      this.#editedTexts.getOrInsert(text, []).push(json as string);
      return this.#copier.copyText(text, formattedSplices(text, json as string));
    }
    const refilled = this.#inTypeBeforeNull(json, place);
    if (refilled) return refilled;
    if (known && this.#isTaken(known)) checkNoNearMiss(known, json);
    this.#untyped.push({ ...place, json });
    return json;
  }

  /** A key that an earlier save has set to null gets its type back with the next value that fits. */
  #inTypeBeforeNull(json: string | number, { parent, path }: Place): TypedValue | undefined {
    const key = path.at(-1);
    if (typeof key !== "string" || parent?.children.get(key)?.json !== null) return undefined;
    const before = this.#dropped.at(parent, key).find((one) => one.json !== null);
    return before?.essence ? inTypeOf(before, json) : undefined;
  }

  #originOf(json: Json, place: Place): StoredValue | undefined {
    const key = place.path.at(-1);
    return this.#found.getOrInsertComputed(place.parent, () => new Map()).getOrInsertComputed(
      canonical([typeof key === "string" ? key : null, json]),
      () =>
        typeof json === "object"
          ? this.#containerLike(json, place)
          : this.#equalLeaf(json as string | number, place) ?? this.#droppedLeaf(json, place),
    );
  }

  /** Numbers and short strings are often equal by chance. So they count as moved only if more points to that. */
  #equalLeaf(json: string | number, place: Place): StoredValue | undefined {
    const key = place.path.at(-1);
    const moved = this.#removed.equalTo(json).filter((one) =>
      this.taken.removed.has(one) || one.parent === place.parent ||
      typeof key === "string" && one.key === key || isDistinctive(one)
    );
    const found = choose(moved, place) ??
      agreed(this.#conflicts.equalTo(json).filter((one) => !one.parent || isDistinctive(one)));
    if (found) return found;
    if (typeof key === "number" && place.parent) {
      // An item may move while its old place counts as edited, or within a list that the save copies or brings back.
      const equal = [this.#all, this.#conflicts, this.#dropped].flatMap((pool) => pool.equalTo(json));
      const sibling = agreed(equal.filter((one) => one.parent === place.parent));
      if (sibling) return sibling;
    }
    if (typeof json === "number") return undefined;
    const copied = this.#all.equalTo(json);
    return copied.some(isDistinctive) ? agreed(copied) : undefined;
  }

  /** A number or short string counts only in the place that it had. */
  #droppedLeaf(json: Json, { path, parent }: Place): StoredValue | undefined {
    const isInPlace = (one: StoredValue) => one.key === path.at(-1) && parent && one.parent?.id === parent.id;
    return this.#dropped.equalTo(json).find((one) => one.essence && (isDistinctive(one) || isInPlace(one)));
  }

  #containerLike(json: Json, place: Place): StoredValue | undefined {
    if (Object.keys(json!).length === 0) return undefined;
    const withId = this.#removed.withIdOf(json);
    return choose(this.#removed.equalTo(json), place) ??
      agreed(this.#conflicts.equalTo(json)) ??
      agreed(this.#all.equalTo(json)) ??
      this.#dropped.equalTo(json)[0] ??
      choose(this.#removed.renumbered(json), place) ??
      (withId.length === 1 ? withId[0] : undefined) ??
      choose(this.#removed.mostLike(json), place) ??
      choose(withId, place) ??
      agreed(this.#conflicts.mostLike(json)) ??
      [...this.#dropped.withIdOf(json), ...this.#dropped.mostLike(json)].find((one) => one.essence) ??
      agreed(this.#all.mostLike(json));
  }

  #richTextLike(text: string, place: Place): StoredValue | undefined {
    return choose(this.#removed.richTextsLike(text), place) ??
      choose(this.#rewritten.richTextsLike(text), place);
  }

  #isCarried(value: StoredValue | undefined): boolean {
    return value !== undefined && (this.#carried.has(value) || this.#isCarried(value.parent));
  }

  #isTaken(value: StoredValue | undefined): boolean {
    const { removed, rewritten } = this.taken;
    return value !== undefined && (removed.has(value) || rewritten.has(value) || this.#isTaken(value.parent));
  }
}

/** The error for values that have the same JSON but different types, if a save does not show which of them it means. */
export function ambiguity(a: StoredValue, b: StoredValue): NineError {
  return new NineError(
    "EINVAL",
    `${pointerOf(a.path)} and ${
      pointerOf(b.path)
    } differ in types or formatting that JSON does not show, and the save ` +
      "could mean either. Move one value in each save, or first make the two differ",
  );
}

/** Picks one of several removed values, preferring those from the same parent or key. Throws if the choice changes the types. */
function choose(candidates: readonly StoredValue[], { parent, path }: Place): StoredValue | undefined {
  const key = path.at(-1);
  const tiers = [
    candidates.filter((one) => one.parent === parent),
    candidates.filter((one) => typeof key === "string" && one.key === key),
    candidates,
  ];
  const [first, ...others] = tiers.find(({ length }) => length > 0) ?? [];
  const other = others.find(({ essence }) => essence !== first.essence);
  if (other) throw ambiguity(first, other);
  return first;
}

/** The origin of a copy, if all candidates have the same types. The originals stay, so a doubt is no reason to refuse the save. */
function agreed(candidates: readonly StoredValue[]): StoredValue | undefined {
  return candidates.every(({ essence }) => essence === candidates[0].essence) ? candidates[0] : undefined;
}

/** Whether a text has formatting that an earlier version of it lacks. Going back to that version would lose it. */
function isReformatted(text: StoredValue, earlier: StoredValue): boolean {
  const kindsOf = ({ marks, blocks, json }: StoredValue) => [
    ...marks.map(({ name, value, start, end }) => ({
      kind: `${name}=${value}`,
      words: `${json}`.slice(start, end),
    })),
    ...blocks.values().map((block) => ({ kind: canonical(block.json), words: "" })),
  ];
  const known = kindsOf(earlier);
  const isKnown = ({ kind, words }: typeof known[0]) =>
    known.some((one) => one.kind === kind && one.words.includes(words));
  return areTextsAlike(text.json, earlier.json) && !kindsOf(text).every(isKnown);
}

function isDistinctive(value: StoredValue): boolean {
  if (typeof value.json !== "string" || value.type === "str") return false;
  return value.isFormatted || value.signature !== "" && value.json.length >= DISTINCTIVE_LENGTH;
}
