import { canonical, isObject, type Json } from "../json/mod.ts";
import type { Backend, Heads } from "./engine.ts";
import { jsonOf, type Key, type Path, type Value } from "./values.ts";

export type Mark = ReturnType<Backend["marks"]>[number];

/** Stands for a block of rich text, such as the start of a heading, in the text's string. */
export const BLOCK = "\ufffc";

/**
 * A value of one version of a document: its JSON, and the types and formatting that JSON does not show. Each of those costs a call
 * into Automerge, so they are read at their first use.
 */
export class StoredValue {
  #value: Value | undefined;
  #children: Map<Key, StoredValue> | undefined;
  #marks: Mark[] | undefined;
  #blocks: Map<number, StoredValue> | undefined;
  readonly #signatures: [exact?: string, essential?: string] = [];

  private constructor(
    readonly doc: Backend,
    readonly heads: Heads | undefined,
    readonly json: Json,
    readonly parent?: StoredValue,
    readonly key?: Key,
  ) {}

  /** Without `heads`, this is the present version, and the document must not change while the result is in use. */
  static of(doc: Backend, value: Value, heads?: Heads, json: Json = jsonOf(doc, value, heads)): StoredValue {
    const stored = new StoredValue(doc, heads, json);
    stored.#value = value;
    return stored;
  }

  /** One value of a map or list. Its `parent` has only an id, and is not read. */
  static at(doc: Backend, parent: Value, key: Key, heads: Heads): StoredValue | undefined {
    const value = doc.getAll(parent[1] as string, key, heads).at(-1);
    if (!value) return undefined;
    return new StoredValue(
      doc,
      heads,
      jsonOf(doc, value, heads),
      StoredValue.of(doc, parent, heads, null),
      key,
    );
  }

  get value(): Value {
    return this.#value ??= this.doc.getAll(this.parent!.id, this.key!, this.heads).at(-1)!;
  }

  get type(): Value[0] {
    return this.value[0];
  }

  /** Only a map, list or text has one. */
  get id(): string {
    return this.value[1] as string;
  }

  get path(): Path {
    return this.parent ? [...this.parent.path, this.key!] : [];
  }

  get children(): ReadonlyMap<Key, StoredValue> {
    const { doc, heads, json } = this;
    if (this.#children) return this.#children;
    const entries: [Key, Json][] = Array.isArray(json)
      ? [...json.entries()]
      : Object.entries(isObject(json) ? json : {});
    return this.#children = new Map(
      entries.map(([key, child]) => [key, new StoredValue(doc, heads, child, this, key)]),
    );
  }

  get marks(): readonly Mark[] {
    return this.#marks ??= this.#isText
      ? this.doc.marks(this.id, this.heads).filter(({ value }) => value !== null)
      : [];
  }

  /** By their indexes in the text. */
  get blocks(): ReadonlyMap<number, StoredValue> {
    if (this.#blocks) return this.#blocks;
    this.#blocks = new Map();
    for (const { index } of this.#isText ? (this.json as string).matchAll(new RegExp(BLOCK, "g")) : []) {
      const value = this.doc.getAll(this.id, index, this.heads).at(-1);
      if (value?.length === 2) this.#blocks.set(index, StoredValue.of(this.doc, value, this.heads));
    }
    return this.#blocks;
  }

  get isFormatted(): boolean {
    return this.marks.length > 0 || this.blocks.size > 0;
  }

  /** Describes all that the JSON leaves out. It is empty if saving the JSON would give this value again. */
  get signature(): string {
    return this.#describe(true);
  }

  /** The signature without the kinds of plain numbers, which JavaScript does not tell apart. */
  get essence(): string {
    return this.#describe(false);
  }

  /** The value itself, and all values below it. */
  *descendants(): Generator<StoredValue> {
    yield this;
    if (typeof this.json !== "object") return;
    for (const child of this.children.values()) yield* child.descendants();
  }

  get #isText(): boolean {
    return typeof this.json === "string" && this.type === "text";
  }

  #describe(isExact: boolean): string {
    return this.#signatures[isExact ? 0 : 1] ??= this.#describeAnew(isExact);
  }

  #describeAnew(isExact: boolean): string {
    const { json } = this;
    if (json === null || typeof json === "boolean") return "";
    if (typeof json === "number") {
      // Automerge makes floats of the integers below 1 in an object that it is given whole.
      const isImplied = this.type === (Number.isSafeInteger(json) && json >= 1 ? "int" : "f64");
      return this.type === "counter" || isExact && !isImplied ? this.type : "";
    }
    if (typeof json === "object") {
      const typed = [...this.children].filter(([, child]) => child.#describe(isExact));
      return typed.length > 0
        ? `{${typed.map(([key, child]) => `${key}:${child.#describe(isExact)}`).sort()}}`
        : "";
    }
    if (!this.#isText) return this.type;
    return [
      ...this.marks.map(({ name, value, start, end }) => `${start}-${end} ${name}=${value}`).sort(),
      ...this.blocks.entries().map(([at, block]) =>
        `${at} ${canonical(block.json)} ${block.#describe(isExact)}`
      ),
    ].join();
  }
}
