/**
 * A model of one document with an application that writes every type of Automerge, and file writers that sort, move, rename and renumber.
 * A field's name tells its type and every new word is unique, so the model can judge any version without knowing how it was merged.
 */
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import type { Random } from "../../../state/disk/random.ts";

// deno-lint-ignore no-explicit-any -- Plain JSON, or Automerge's proxy.
type Loose = any;

/** A renamed field has `_` appended. */
const TYPES: Readonly<Record<string, string>> = {
  id: "int",
  title: "text",
  votes: "counter",
  due: "timestamp",
  icon: "bytes",
  code: "str",
  size: "uint",
  ratio: "f64",
  big: "int",
  isDone: "boolean",
  owner: "null",
  steps: "list",
  body: "text",
  key: "text",
  todo: "list",
  done: "list",
};
const KEY_WORDS = 6;
const FILLER = " and a long run of text that no writer changes ";

export class TypedModel {
  saves = 0;
  refusals = 0;
  readonly #acknowledged = new Set<string>();
  /** By a writer who was shown them, in the document or in a conflict that the writer deleted. */
  readonly #overwritten = new Set<string>();
  /** The values of `key`, a long text, as its writers saved them. */
  readonly #keys = new Set<string>();
  /** For each title, the `code` of the task that it was written for. No writer changes a code. */
  readonly #codes = new Map<string, string>();
  #count = 0;

  /** Version 0.4.0 cannot read a document in which concurrent changes have integers beyond 2^53. */
  constructor(readonly random: Random, readonly hasBigIntegers = true) {}

  pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)];
  }

  firstVersion(): Automerge.Doc<Loose> {
    return Automerge.change(Automerge.init<Loose>(), (doc) => {
      Object.assign(doc, { todo: [], done: [], key: this.#newKey() });
      for (let n = 0; n < 3; n++) this.#addTask(doc);
    });
  }

  editAsApplication(doc: Automerge.Doc<Loose>): Automerge.Doc<Loose> {
    const next = Automerge.change(doc, (proxy) => {
      const list = this.pick(["todo", "done"]);
      const i = this.random.below(proxy[list].length);
      const task = proxy[list][i];
      const body = [list, i, task && nameIn(task, "body")];
      this.#doOne([
        [proxy.todo.length + proxy.done.length < 6, () => this.#addTask(proxy)],
        [task, () => this.#retitle(task)],
        [task, () => task[nameIn(task, "votes")].increment(2)],
        [task, () => task[nameIn(task, "due")] = new Date(++this.#count * 1000)],
        [task, () => Automerge.splice(proxy, body, task[body[2]].length, 0, ` ${this.#word()}`)],
        [task && this.random.chance(0.3), () => proxy[list].splice(i, 1)],
      ]);
    });
    this.noteEdit(shown(doc), shown(next));
    return next;
  }

  /** Edits a parsed `edit/NAME.json` and saves it. */
  async editAndSave(file: Loose, save: (file: Loose) => Promise<void>): Promise<void> {
    this.checkFile(file);
    const before = structuredClone(contentsOf(file));
    const list = file[this.pick(["todo", "done"])];
    const i = this.random.below(list.length);
    const task = list[i];
    const field = (name: string) => nameIn(task, name);
    const retitle = () => this.#retitle(task);
    // The ids stay in their places while the tasks move.
    const ids = list.map(({ id }: Loose) => id);
    const renumber = () => list.forEach((one: Loose, place: number) => one.id = ids[place]);
    const move = () => this.pick([file.todo, file.done]).push(...list.splice(i, 1));
    const rename = (name: string) => {
      task[name.endsWith("_") ? name.slice(0, -1) : `${name}_`] = task[name];
      delete task[name];
    };
    const lostTask = file.$conflicts.find(({ value }: Loose) => value?.steps && value.id);
    this.#doOne([
      [true, () => file.key = this.#editedKey(file.key)],
      [true, () => file.key = this.#editedKey(file.key)],
      [task, () => task[field("key")] = this.#editedKey(task[field("key")])],
      [task, retitle],
      [task, () => task[field("votes")]++],
      [task, () => list.sort((a: Loose, b: Loose) => (a.id * this.#count) % 7 - (b.id * this.#count) % 7)],
      [task, () => list.reverse()],
      [task, () => task.steps.reverse()],
      [task, move],
      [task, () => [move(), retitle(), task[field("votes")]++, task[field("body")] += ` ${this.#word()}`]],
      [
        task,
        () => rename(field(this.pick(["votes", "due", "icon", "code", "size", "big", "body", "title"]))),
      ],
      [task, () => task[field("body")] = task[field("body")].replace("Hel", "Hell")],
      [task, () => [file.todo, file.done] = [file.done, file.todo]],
      [task && list.length < 4, () => list.push({ ...task, id: ++this.#count })],
      [task, () => task.id = this.pick<Loose>(list).id],
      [task, () => list.forEach((one: Loose, place: number) => one.id = place + 1)],
      [task, () => [list.reverse(), renumber()]],
      [task, () => [list.reverse(), retitle(), renumber()]],
      [task && this.random.chance(0.3), () => [list.splice(i, 1), renumber()]],
      [lostTask && list.length < 4, () => list.push(lostTask.value)],
      [task && this.random.chance(0.3), () => list.splice(i, 1)],
    ]);
    const resolved = file.$conflicts.splice(0, +this.random.chance(0.1));
    this.saves++;
    try {
      await save(file);
    } catch (thrown) {
      if (!/in separate saves|could mean either|JSON cannot carry/.test(`${thrown}`)) throw thrown;
      this.refusals++;
      return;
    }
    for (const word of wordsIn(resolved)) this.#overwritten.add(word);
    this.noteEdit(before, contentsOf(file));
  }

  noteEdit(before: unknown, after: unknown): void {
    for (const word of wordsIn(before).difference(wordsIn(after))) this.#overwritten.add(word);
    for (const word of wordsIn(after).difference(wordsIn(before))) this.#acknowledged.add(word);
  }

  /** Every long text in the file, also in its conflicts, is one that a writer saved. No task has another's title. */
  checkFile(file: Loose): void {
    JSON.stringify(file, (_, value) => {
      const isKey = typeof value === "string" && value.includes(FILLER);
      assert.ok(!isKey || this.#keys.has(value), `nobody wrote ${isKey && value.replaceAll(FILLER, " ")}`);
      const title = value?.steps && value[nameIn(value, "title")];
      if (this.#codes.has(title)) {
        assert.equal(
          value[nameIn(value, "code")],
          this.#codes.get(title),
          `the task with the title ${title}`,
        );
      }
      return value;
    });
  }

  /** Judges the types and the formatting through Automerge. */
  checkTypes(doc: Automerge.Doc<Loose>): void {
    const backend = Automerge.getBackend(doc);
    const itemsOf = (id: string) =>
      Array.from({ length: backend.length(id) }, (_, i) => backend.getWithType(id, i)!);
    const check = (id: string): void => {
      for (const key of backend.keys(id)) {
        const name = key.replace(/_$/, "");
        const [type, value] = backend.getWithType(id, key)! as [string, string];
        assert.equal(type, TYPES[name], `the type of ${key}`);
        if (name === "big" && this.hasBigIntegers) assert.equal(typeof value, "bigint");
        if (name === "steps") {
          assert.deepEqual([...new Set(itemsOf(value).map(([type]) => type))], ["counter"]);
        }
        if (name === "todo" || name === "done") itemsOf(value).forEach(([, task]) => check(task as string));
        if (name !== "body") continue;
        const marked = backend.marks(value).map((
          one,
        ) => [one.name, backend.text(value).slice(one.start, one.end)]);
        assert.deepEqual(marked.sort(), [["bold", "strong"], ["link", "here"]]);
        const [blockType, block] = backend.getWithType(value, 0)!;
        assert.deepEqual(
          [blockType, backend.getWithType(block as string, "type")],
          ["map", [
            "str",
            "heading",
          ]],
        );
      }
    };
    check("_root");
  }

  /** Resolves all conflicts, as many at a time as the file lists, and checks that no word has vanished from both places. */
  async checkNoneVanished(read: () => Promise<Loose>, save: (file: Loose) => Promise<void>): Promise<void> {
    let missing = this.#acknowledged.difference(this.#overwritten);
    for (let round = 0;; round++) {
      const file = await read();
      this.checkFile(file);
      missing = missing.difference(wordsIn(file));
      if (file.$conflicts.length === 0) break;
      assert.ok(round < 10, "resolved conflicts come back");
      await save({ ...file, $conflicts: [] });
    }
    assert.deepEqual([...missing], [], "words have vanished");
  }

  #addTask(doc: Loose): void {
    const id = ++this.#count;
    const i =
      doc.todo.push({ id, title: this.#word(), body: "Helo strong world, see here.", key: this.#newKey() }) -
      1;
    Object.assign(doc.todo[i], {
      votes: new Automerge.Counter(id % 3),
      due: new Date(id * 1000),
      icon: Uint8Array.of(id, 255),
      code: new Automerge.ImmutableString(`c${id}`),
      size: new Automerge.Uint(id),
      ratio: new Automerge.Float64(2),
      big: this.hasBigIntegers ? 2n ** 60n + BigInt(id) : id,
      isDone: false,
      owner: null,
      steps: [],
    });
    doc.todo[i].steps.push(...[1, 2, 3].map((n) => new Automerge.Counter(n)));
    const body = ["todo", i, "body"];
    Automerge.mark(doc, body, { start: 5, end: 11, expand: "after" }, "bold", true);
    Automerge.mark(doc, body, { start: 23, end: 27, expand: "none" }, "link", "https://example.org");
    Automerge.splitBlock(doc, body, 0, {
      type: new Automerge.ImmutableString("heading"),
      parents: [],
      attrs: {},
    });
  }

  #retitle(task: Loose): void {
    const title = this.#word();
    this.#codes.set(title, `${task[nameIn(task, "code")]}`);
    task[nameIn(task, "title")] = title;
  }

  #doOne(choices: readonly Choice[]): void {
    this.pick(choices.filter(([isPossible]) => isPossible))?.[1]();
  }

  #word(): string {
    return `w${++this.#count}x`;
  }

  #newKey(): string {
    return this.#written(Array.from({ length: KEY_WORDS + 1 }, () => this.#word()));
  }

  #editedKey(key: string): string {
    return this.#written(key.split(FILLER).with(this.random.below(KEY_WORDS), this.#word()));
  }

  #written(words: readonly string[]): string {
    this.#keys.add(words.join(FILLER));
    return words.join(FILLER);
  }
}

type Choice = [isPossible: unknown, edit: () => unknown];

function nameIn(task: Loose, name: string): string {
  return task[name] === undefined ? `${name}_` : name;
}

function contentsOf({ $base: _base, $conflicts: _conflicts, ...contents }: Loose): Loose {
  return contents;
}

function shown(doc: Automerge.Doc<Loose>): string {
  return JSON.stringify(doc, (_, value) => typeof value === "bigint" ? 0 : value);
}

function wordsIn(value: unknown): Set<string> {
  return new Set(JSON.stringify(value).match(/\bw\d+x\b/g));
}
