/** Random edits of one document. Every new value is a unique word, so a test can tell whether an edit has vanished. */
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import type { Random } from "../../../state/disk/random.ts";

// deno-lint-ignore no-explicit-any -- Plain JSON, or Automerge's proxy.
type Loose = any;

export const FIRST_VERSION = { fields: {}, items: [], tags: [] };

export function wordsIn(value: unknown): Set<string> {
  return new Set(JSON.stringify(value).match(/<\d+>/g));
}

export class RandomEdits {
  readonly acknowledged = new Set<string>();
  /** By a writer who had seen them. */
  readonly overwritten = new Set<string>();
  #count = 0;

  constructor(readonly random: Random) {}

  pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)];
  }

  /** Edits a parsed `edit/NAME.json`. Call the result when the save has succeeded. */
  editFile(file: Loose): () => void {
    const { $base: _, $conflicts, ...contents } = file;
    const before = wordsIn(contents);
    const replaced = this.#edit(contents);
    const losers = $conflicts.filter(({ path, reason }: Loose) =>
      /different/.test(reason) && `${path}/`.startsWith(`${replaced}/`)
    );
    const resolved = this.random.chance(0.1) ? $conflicts.splice(0, 1) : [];
    const after = wordsIn(contents);
    for (const word of before.difference(after).union(wordsIn([losers, resolved]))) {
      this.overwritten.add(word);
    }
    return () => after.difference(before).forEach((word) => this.acknowledged.add(word));
  }

  /** Edits as an application does. It sees the losing values too. */
  editDocument<T>(doc: Automerge.Doc<T>): Automerge.Doc<T> {
    const before = wordsIn(allValues(doc));
    const next = Automerge.change(doc, (proxy) => void this.#edit(proxy));
    const after = wordsIn(allValues(next));
    for (const word of before.difference(after)) this.overwritten.add(word);
    for (const word of after.difference(before)) this.acknowledged.add(word);
    return next;
  }

  assertNoneVanished(file: unknown, message: string): void {
    assert.deepEqual(
      [...this.acknowledged.difference(this.overwritten).difference(wordsIn(file))],
      [],
      message,
    );
  }

  /** Returns the path of the value that it has replaced, moved or removed. */
  #edit({ fields, items, tags }: Loose): string {
    const word = `<${++this.#count}>`;
    const key = this.pick(["a", "b"]);
    const i = this.random.below(items.length);
    const j = this.random.below(tags.length);
    const edits: [unknown, string, () => unknown][] = [
      [true, `/fields/${key}`, () => fields[key] = this.pick([word, { inner: word }])],
      [fields[key]?.inner, `/fields/${key}/inner`, () => fields[key].inner = word],
      [fields[key], `/fields/${key}`, () => delete fields[key]],
      [items.length < 5, "none", () => items.splice(i, 0, { id: this.#count, title: word, notes: [] })],
      [items[i], `/items/${i}/title`, () => items[i].title = word],
      [items[i], "none", () => items[i].notes.push(word)],
      [items[i], "/items", () => items.splice(i, 1)],
      [items[i], "/items", () => [items.push(JSON.parse(JSON.stringify(items[i]))), items.splice(i, 1)]],
      [tags.length < 4, "none", () => tags.push(word)],
      [tags[j], `/tags/${j}`, () => tags[j] = word],
      [tags[j], `/tags/${j}`, () => tags.splice(j, 1)],
    ];
    const [, path, edit] = this.pick(edits.filter(([isPossible]) => isPossible));
    edit();
    return path;
  }
}

function allValues(doc: Loose, [type, id]: Loose = ["map", "_root"]): unknown {
  const backend = Automerge.getBackend(doc);
  if (type !== "map" && type !== "list") return type === "text" ? backend.text(id) : id;
  const keys = type === "map" ? backend.keys(id) : [...Array(backend.length(id)).keys()];
  return keys.map((key) => backend.getAll(id, key).map((value) => allValues(doc, value)));
}
