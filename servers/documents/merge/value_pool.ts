import { canonical, FieldIndex, isObject, type Json, keyOf, likeness, withoutId } from "../json/mod.ts";
import type { StoredValue } from "./stored_value.ts";

/** Stored values that a save may have moved or copied, indexed by their JSON. Each index is built at its first use. */
export class ValuePool {
  #values: StoredValue[] | undefined;
  #leaves: Map<Json, StoredValue[]> | undefined;
  #fields: Map<string, StoredValue[]> | undefined;
  #containers: Containers | undefined;
  #byFields: Map<string, StoredValue[]> | undefined;
  #formatted: [StoredValue, ReadonlySet<string>][] | undefined;

  /** The pool also holds all values below `roots`. */
  constructor(readonly roots: () => Iterable<StoredValue>) {}

  get values(): readonly StoredValue[] {
    return this.#values ??= [...this.roots()].flatMap((root) => [...root.descendants()]);
  }

  equalTo(json: Json): readonly StoredValue[] {
    if (typeof json !== "object") {
      return (this.#leaves ??= Map.groupBy(this.values, (one) => one.json)).get(json) ?? [];
    }
    const { byText } = this.#indexed;
    return byText.size > 0 && byText.get(canonical(json)) || [];
  }

  /** The values that a key of this object has had. */
  at(object: StoredValue, key: string): readonly StoredValue[] {
    this.#fields ??= Map.groupBy(this.values, (one) => `${one.parent?.id} ${one.key}`);
    return this.#fields.get(`${object.id} ${key}`) ?? [];
  }

  /** The objects with this one's `id`. */
  withIdOf(json: Json): readonly StoredValue[] {
    return isObject(json) && "id" in json && json.id !== null && this.#indexed.byId.get(keyOf(json)) || [];
  }

  /** The objects that differ from this one only in their `id`. */
  renumbered(json: Json): readonly StoredValue[] {
    if (!isObject(json) || !("id" in json) || Object.keys(json).length === 1) return [];
    this.#byFields ??= Map.groupBy(
      this.#indexed.byId.values().flatMap((all) => all),
      (one) => canonical(withoutId(one.json)),
    );
    return this.#byFields.get(canonical(withoutId(json))) ?? [];
  }

  /** The objects or lists that share the most fields with this one, and at least half. Their ids may differ. */
  mostLike(json: Json): readonly StoredValue[] {
    const { all, fields } = this.#indexed;
    if (all.length === 0) return [];
    const wanted = withoutId(json);
    return best(fields.candidatesFor(wanted).map((i) => [all[i], likeness(withoutId(all[i].json), wanted)]));
  }

  /** The rich texts that share the most words with this text, and at least half. */
  richTextsLike(text: string): readonly StoredValue[] {
    this.#formatted ??= this.values.filter((one) => one.isFormatted).map((one) => [one, wordsOf(one.json)]);
    if (this.#formatted.length === 0) return [];
    const words = wordsOf(text);
    return best(this.#formatted.map(([one, own]) => [one, sharedPart(own, words)]));
  }

  get #indexed(): Containers {
    if (this.#containers) return this.#containers;
    const all = this.values.filter(({ json }) => typeof json === "object" && Object.keys(json ?? {}).length);
    return this.#containers = {
      all,
      byText: Map.groupBy(all, ({ json }) => canonical(json)),
      byId: Map.groupBy(all.filter(({ json }) => isObject(json) && "id" in json), ({ json }) => keyOf(json)),
      fields: new FieldIndex(all.map(({ json }) => withoutId(json))),
    };
  }
}

/** The objects and lists that are not empty. */
interface Containers {
  readonly all: readonly StoredValue[];
  readonly byText: ReadonlyMap<string, StoredValue[]>;
  readonly byId: ReadonlyMap<string, StoredValue[]>;
  readonly fields: FieldIndex;
}

/** Whether two texts share half of their words. */
export function areTextsAlike(a: Json, b: Json): boolean {
  return sharedPart(wordsOf(a), wordsOf(b)) >= 0.5;
}

function wordsOf(text: Json): Set<string> {
  return new Set(`${text}`.match(/[\p{L}\p{N}]+/gu));
}

function sharedPart(a: ReadonlySet<string>, b: ReadonlySet<string>): number {
  return a.intersection(b).size / Math.max(a.size, b.size, 1);
}

function best(scored: readonly [StoredValue, number][]): StoredValue[] {
  const top = scored.reduce((most, [, score]) => Math.max(most, score), 0.5);
  return scored.filter(([, score]) => score === top).map(([one]) => one);
}
