/** Values on their way into a document, with the types that JSON cannot express. */
import type { Json } from "../json/mod.ts";
import type { Backend } from "./engine.ts";
import { applySplices, type Splice } from "./splices.ts";
import { BLOCK, type Mark, type StoredValue } from "./stored_value.ts";
import type { Key } from "./values.ts";

export type TypedValue = Json | Scalar | RichText | TypedValue[] | { [key: string]: TypedValue };

type Datatype = NonNullable<Parameters<Backend["put"]>[3]>;
type Expand = "none" | "before" | "after" | "both";

/** A counter, date, byte array, ImmutableString, or a number of a certain type. */
export class Scalar {
  constructor(readonly type: Datatype, readonly value: unknown) {}
}

export class RichText {
  /** `splices` are made after the text has been written. */
  constructor(
    readonly text: string,
    readonly marks: readonly (Mark & { readonly expand: Expand })[],
    readonly blocks: ReadonlyMap<number, TypedValue>,
    readonly splices: readonly Splice[] = [],
  ) {}
}

/** Makes the typed copies for one save. Every move, copy and restore of a value uses it. */
export class Copier implements Disposable {
  #clone: Backend | undefined;
  readonly #marks = new Map<string, RichText["marks"]>();

  copy(stored: StoredValue): TypedValue {
    const { json } = stored;
    if (!stored.signature && typeof json !== "number") return json;
    if (typeof json === "object") {
      const entries = [...stored.children].map(([key, child]) => [key, this.copy(child)] as const);
      return Array.isArray(json) ? entries.map(([, child]) => child) : Object.fromEntries(entries);
    }
    if (stored.isFormatted) return this.copyText(stored, []);
    const [type, value] = stored.value;
    return new Scalar(type as Datatype, value instanceof Date ? value.getTime() : value);
  }

  copyText(stored: StoredValue, splices: readonly Splice[]): RichText {
    const marks = this.#marks.getOrInsertComputed(
      `${stored.id} ${stored.heads}`,
      () => stored.marks.length > 0 ? this.#withExpansions(stored) : [],
    );
    const blocks = new Map(stored.blocks.entries().map(([at, block]) => [at, this.copy(block)]));
    return new RichText(stored.json as string, marks, blocks, splices);
  }

  [Symbol.dispose](): void {
    this.#clone?.free();
  }

  /** Automerge does not tell whether a mark grows with text typed at its ends. So this types there, in a clone. */
  #withExpansions({ doc, heads, id, marks }: StoredValue): RichText["marks"] {
    const clone = this.#clone ??= doc.clone();
    if (heads) clone.isolate(heads);
    const ends = [...new Set(marks.flatMap(({ start, end }) => [start, end]))].sort((a, b) => a - b);
    for (const at of ends.toReversed()) clone.splice(id, at, 0, "x");
    const grown = Map.groupBy(clone.marks(id), ({ name, value }) => `${name}=${value}`);
    clone.rollback();
    if (heads) clone.integrate();
    const typedAt = new Map(ends.map((at, i) => [at, at + i]));
    return marks.map((mark) => {
      const growsAt = (at: number) =>
        grown.get(`${mark.name}=${mark.value}`)?.some(({ start, end }) =>
          start <= typedAt.get(at)! && typedAt.get(at)! < end
        );
      const ifGrowsAfter = growsAt(mark.start) ? "both" : "after";
      const otherwise = growsAt(mark.start) ? "before" : "none";
      return { ...mark, expand: growsAt(mark.end) ? ifGrowsAfter : otherwise };
    });
  }
}

export function write(
  doc: Backend,
  verb: "put" | "insert",
  parent: string,
  key: Key,
  value: TypedValue,
): void {
  const index = key as number;
  if (value instanceof Scalar) doc[verb](parent, index, value.value as number, value.type);
  else if (value instanceof RichText) writeText(doc, doc[`${verb}Object`](parent, index, ""), value);
  else if (typeof value === "string") doc[`${verb}Object`](parent, index, value);
  else if (typeof value === "number") {
    doc[verb](parent, index, value, Number.isSafeInteger(value) ? "int" : "f64");
  } else if (typeof value !== "object" || value === null) doc[verb](parent, index, value);
  else if (canHydrate(value)) doc[`${verb}ObjectFromHydrate`](parent, index, value);
  else fill(doc, doc[`${verb}Object`](parent, index, Array.isArray(value) ? [] : {}), value);
}

/** Writes the items or fields of an empty list or map. */
export function fill(doc: Backend, id: string, value: TypedValue): void {
  if (Array.isArray(value)) value.forEach((item, i) => write(doc, "insert", id, i, item));
  else for (const [key, field] of Object.entries(value!)) write(doc, "put", id, key, field);
}

function writeText(doc: Backend, id: string, { text, marks, blocks, splices }: RichText): void {
  let at = 0;
  for (const [index, block] of blocks) {
    doc.splice(id, at, 0, text.slice(at, index));
    fill(doc, doc.insertObject(id, index, Array.isArray(block) ? [] : {}), block);
    at = index + BLOCK.length;
  }
  doc.splice(id, at, 0, text.slice(at));
  for (const { name, value, ...range } of marks) {
    doc.mark(id, range, name, value, Number.isSafeInteger(value) ? "int" : undefined);
  }
  applySplices(doc, id, splices, marks);
}

/** Hydrating is nine times as fast as a call for each value, but it turns very large and very small numbers into integers. */
function canHydrate(value: TypedValue): boolean {
  if (value instanceof Scalar || value instanceof RichText) return false;
  if (typeof value === "number") {
    return Number.isSafeInteger(value) || Math.abs(value - Math.round(value)) > 1e-9;
  }
  return typeof value !== "object" || value === null || Object.values(value).every(canHydrate);
}
