// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import * as fc from "fast-check";
import { seeds } from "../../../tests/support/seeds.ts";
import { FIRST_VERSION, RandomEdits } from "../testing/random_edits.ts";
import { seeded } from "../../../state/disk/random.ts";
import {
  commit,
  ConflictFinder,
  contentsOf,
  editableText,
  Engine,
  newId,
  outlineOf,
  save,
  withoutOwnKeys,
} from "./mod.ts";

const { library } = new Engine(60, () => {});
const id = newId();

class Replica {
  readonly doc;
  readonly finder = new ConflictFinder();

  constructor(first?: object, actor?: string) {
    this.doc = library.create({ actor });
    if (first) this.save(first);
  }

  read(): any {
    const steps = this.finder.find(this.doc, library);
    let step;
    do step = steps.next(); while (!step.done);
    return JSON.parse(editableText(id, this.doc.getHeads(), contentsOf(this.doc), step.value));
  }

  save(file: any): void {
    save(this.doc, file, { id, user: "ada", prose: new Set(["notes"]), timeMs: 0 });
  }

  editAsApplication(edit: (doc: any) => any): void {
    this.doc.loadIncremental(Automerge.save(edit(Automerge.load(this.doc.save()))));
  }
}

/** Each writer reads before any of them saves. */
function merged(first: object, ...edits: ((file: any) => unknown)[]): any {
  const replica = new Replica(first);
  for (const [i, file] of edits.map(() => replica.read()).entries()) {
    edits[i](file);
    replica.save(file);
  }
  const file = replica.read();
  return { ...withoutOwnKeys(file), conflicts: file.$conflicts.map(({ path, value }: any) => [path, value]) };
}

Deno.test("a save keeps the changes that its writer did not see", () => {
  const { items, ...rest } = merged(
    { items: [], a: 1 },
    (f) => f.items.push(f.a = 2),
    (f) => f.items.push(f.b = 3),
  );
  assert.deepEqual([items.sort(), rest], [[2, 3], { a: 2, b: 3, conflicts: [] }]);
  assert.equal(merged({ notes: "b" }, (f) => f.notes = "ab", (f) => f.notes = "bc").notes, "abc");
});

Deno.test("each kind of hidden edit is a conflict", () => {
  const { color, conflicts } = merged({ color: "green" }, (f) => f.color = "red", (f) => f.color = "blue");
  assert.deepEqual(conflicts, [["/color", { red: "blue", blue: "red" }[color as "red"]]]);
  const list = { items: [{ id: 1 }, { id: 2 }, { id: 3 }] };
  const move = (f: any) => f.items.push(f.items.shift());
  const tick = (f: any) => f.items[0].done = true;
  for (const other of [move, (f: any) => f.items.shift()]) {
    assert.deepEqual(merged(list, other, tick).conflicts, [["/items/0", { id: 1, done: true }]]);
  }
  assert.equal(merged(list, (f) => f.items = null, tick).conflicts[0][0], "/items");
  assert.deepEqual(merged(list, move, (f) => f.other = move(f)).conflicts, [["/items/0", { id: 1 }]]);
  assert.deepEqual(merged({ a: 1 }, (f) => delete f.a, (f) => f.a = 2), { a: 2, conflicts: [["/a", 2]] });
  assert.deepEqual(merged(list, (f) => f.items.pop(), (f) => f.items.pop(), tick).conflicts, []);
});

Deno.test("a move that undoes a removal is a conflict, and two new coordinates are not mixed", () => {
  for (const items of [["c", "a", "b"], [3, 1, 2]]) {
    const { conflicts } = merged({ items }, (f) => f.items.sort().push(9), (f) => f.items.shift());
    assert.deepEqual(conflicts.map(([, value]: any) => value), [items[0]]);
  }
  const { at, conflicts } = merged({ at: [10, 20] }, (f) => f.at = [20, 30], (f) => f.at = [5, 10]);
  assert.deepEqual([at, conflicts[0][1]].sort(), [[20, 30], [5, 10]]);
});

Deno.test("two replacements of one list item are a conflict, and not two items", () => {
  for (
    const [old, a, b] of [[[1, 2], [3, 4], [5, 6]], [{ t: "a" }, { t: "b" }, { t: "c" }], ["a", [1], [2]]]
  ) {
    const { items, conflicts } = merged(
      { items: [old, [7, 8]] },
      (f) => f.items[0] = a,
      (f) => f.items[0] = b,
    );
    assert.deepEqual([items.length, conflicts.length], [2, 1]);
    assert.deepEqual(new Set([items[0], conflicts[0][1]]), new Set([a, b]));
  }
});

Deno.test("a file without $conflicts resolves none", () => {
  const replica = new Replica({ x: 0 });
  for (const [i, file] of [replica.read(), replica.read()].entries()) replica.save({ ...file, x: i + 1 });
  const { $conflicts, ...rest } = replica.read();
  replica.save({ ...rest, y: 1 });
  assert.deepEqual([$conflicts.length, replica.read().$conflicts], [1, $conflicts]);
});

Deno.test("a card that moves to another list, or changes as it moves, conflicts with another move or a removal", () => {
  const board = { todo: [{ title: "a", by: "ada" }, { title: "b" }], done: [] };
  const move = (f: any) => f.done.push(f.todo.shift());
  for (const other of [(f: any) => f.other = move(f), (f: any) => f.todo.shift()]) {
    for (const first of [move, (f: any) => f.todo.push({ ...f.todo.shift(), by: "bo" })]) {
      assert.deepEqual(merged(board, first, other).conflicts, [["/todo/0", board.todo[0]]]);
    }
  }
});

Deno.test("in a long list whose items all change and shift, no neighbour gets an edit", () => {
  const host = (name: number) => ({ name, os: 1, site: 1, seen: 1 });
  const first = { hosts: Array.from({ length: 201 }, (_, i) => host(i + 1)) };
  const annotate = (f: any) => f.hosts[49].note = 50;
  const touch = (f: any) => f.hosts.forEach((one: any) => one.seen = 2);
  assert.deepEqual(merged(first, annotate, touch).hosts[49], { ...host(50), seen: 2, note: 50 });
  const { hosts, conflicts } = merged(first, annotate, (f) => {
    f.hosts = [...f.hosts.slice(1), host(999)];
    touch(f);
  });
  assert.deepEqual(hosts.filter(({ note }: any) => note), []);
  assert.deepEqual(conflicts, [["/hosts/49", { ...host(50), note: 50 }]]);
});

Deno.test("a removed card that comes back among many moved and changed ones is a conflict", () => {
  const first = { todo: Array.from({ length: 501 }, (_, name) => ({ name, step: 1 })), done: [] };
  const finishAll = (f: any) => f.done = f.todo.splice(0).map((card: any) => ({ ...card, step: 2 }));
  const { conflicts } = merged(first, (f) => f.todo.splice(5, 1), finishAll);
  assert.deepEqual(conflicts, [["/todo/5", first.todo[5]]]);
});

Deno.test("a document that an edit has brought back has a conflict", () => {
  const replica = new Replica({ n: 1 });
  const file = replica.read();
  commit(replica.doc, { timeMs: 0, isRemoval: true });
  replica.save({ ...file, n: 2 });
  assert.match(replica.read().$conflicts[0].reason, /removed this, but it stays/);
});

Deno.test("an application's typing and counting in a replaced value are conflicts, until a writer deletes them", () => {
  const replica = new Replica({ title: "Plan" });
  replica.editAsApplication((doc) => Automerge.change(doc, (d: any) => d.votes = new Automerge.Counter(1)));
  const file = replica.read();
  replica.editAsApplication((doc) =>
    Automerge.change(doc, (d: any) => [Automerge.splice(d, ["title"], 4, 0, " B"), d.votes.increment(2)])
  );
  replica.save({ ...file, title: "Draft", votes: "closed" });
  const both = replica.read();
  assert.deepEqual(both.$conflicts.map(({ value }: any) => value), ["Plan B", { increment: 2 }]);
  replica.save({ ...both, $conflicts: both.$conflicts.slice(1) });
  assert.deepEqual(replica.read().$conflicts, both.$conflicts.slice(1));
});

Deno.test("an editor's second save continues its first", () => {
  const replica = new Replica({ items: [] });
  const file = replica.read();
  replica.save({ ...replica.read(), other: 1 });
  for (const items of [["milk"], ["milk"], ["milk", "eggs"]]) replica.save({ ...file, items });
  assert.deepEqual(contentsOf(replica.doc), { items: ["milk", "eggs"], other: 1 });
  assert.throws(() => replica.save({ items: [] }), /"\$base" is missing/);
  assert.throws(() => new Replica({ a: 1 }).save(file), /has not reached this node/);
});

Deno.test("values keep the types that an application gave them", () => {
  const replica = new Replica({});
  const values = {
    n: new Automerge.Counter(1),
    at: new Date(0),
    raw: Uint8Array.of(1),
    s: new Automerge.ImmutableString("a"),
  };
  replica.editAsApplication((doc) =>
    Automerge.change(doc, (d: any) => Object.assign(d, values, { big: 2n ** 60n + 1n }))
  );
  const stale = replica.read();
  assert.deepEqual(withoutOwnKeys(stale), {
    n: 1,
    at: "1970-01-01T00:00:00.000Z",
    raw: "AQ==",
    s: "a",
    big: "1152921504606846977",
  });
  replica.save({ ...replica.read(), n: 2 });
  replica.save({ ...stale, n: 3, at: "2027-01-01T00:00Z", raw: "Ag==", s: "b" });
  assert.deepEqual(Object.keys(values).map((key) => replica.doc.getWithType("_root", key)), [
    ["counter", 4],
    ["timestamp", new Date("2027-01-01")],
    ["bytes", Uint8Array.of(2)],
    ["str", "b"],
  ]);
});

Deno.test("any JSON reads back as it was saved, also from an old base", () => {
  const json = fc.array(fc.json({ maxDepth: 3 }), { maxLength: 4 }).filter((all) =>
    !`${all}`.includes("__proto__")
  )
    .map((all) => JSON.parse(`[${all}]`));
  const property = fc.property(json, json, (a, b) => {
    assert.deepEqual(merged({ a }), { a, conflicts: [] });
    const next = [...b, ...a.slice(1)];
    assert.deepEqual(merged({ a }, (f) => f.x = 1, (f) => f.a = next), { a: next, x: 1, conflicts: [] });
  });
  fc.assert(property, { seed: 1, numRuns: 60 });
});

Deno.test("replicas list the same conflicts, and no edit vanishes", () => {
  for (const seed of seeds(4, 300)) {
    const edits = new RandomEdits(seeded(seed));
    const replicas = [
      new Replica(FIRST_VERSION, "aa"),
      new Replica(undefined, "bb"),
      new Replica(undefined, "cc"),
    ];
    const sync = (to: Replica, from: Replica) => to.doc.loadIncremental(from.doc.save());
    for (const replica of replicas) sync(replica, replicas[0]);
    const editors = replicas.map((replica) => replica.read());
    for (let step = 0; step < 60; step++) {
      const i = edits.pick([0, 1, 2]);
      const action = edits.pick(["sync", "sync", "application", "script", "editor"]);
      if (action === "sync") sync(replicas[i], edits.pick(replicas));
      else if (action === "application") replicas[i].editAsApplication((doc) => edits.editDocument(doc));
      else {
        const file = action === "editor" ? editors[i] : replicas[i].read();
        if (action === "editor") editors[i] = replicas[i].read();
        edits.editFile(file)();
        replicas[i].save(file);
      }
    }
    replicas.push(new Replica());
    for (const to of replicas) for (const from of replicas) sync(to, from);
    const [first, ...others] = replicas.map((replica) => ({ ...replica.read(), $base: "" }));
    for (const other of others) assert.deepEqual(other, first, `seed ${seed}`);
    edits.assertNoneVanished(first, `seed ${seed}`);
  }
});

Deno.test("an outline agrees with Automerge, and refuses every cut and flipped bit", () => {
  const replica = new Replica({ text: "x".repeat(500) });
  const needs = replica.doc.getHeads();
  replica.save({ ...replica.read(), items: [1, "ab", {}] });
  const hashes = replica.doc.getHeads();
  const change = replica.doc.saveSince(needs);
  assert.deepEqual(outlineOf(replica.doc.save()), {
    needs: [],
    hashes,
    isWhole: true,
    operations: 507,
    hasMarks: false,
  });
  assert.deepEqual(outlineOf(change), { needs, hashes, isWhole: false, operations: 6, hasMarks: false });
  for (let at = 1; at < change.length; at++) {
    assert.throws(() => outlineOf(change.subarray(0, at)), { code: "EINVAL" });
    assert.throws(() => outlineOf(change.with(at, change[at] ^ 1 << at % 8)), { code: "EINVAL" });
  }
});

Deno.test("a step that never ends is stopped, and the next one gets a new instance", () => {
  let resets = 0;
  const engine = new Engine(0.05, () => resets++);
  const doc = engine.library.create();
  assert.throws(() =>
    engine.run(() => {
      for (;;) doc.putObject("_root", "a", "x".repeat(100_000));
    }), /more than 0.05 s|too busy/);
  assert.equal(resets, 1);
  assert.notEqual(engine.library.create().constructor, doc.constructor);
});

Deno.test("rows with equal ids keep their own edits", () => {
  const items = [{ id: 2, title: "rent", done: false }, { id: 2, title: "plumber", done: false }];
  const tick = (i: number) => (file: any) => file.items[i].done = true;
  assert.deepEqual(merged({ items }, tick(0), (file) => file.items.shift()), {
    items: [items[1]],
    conflicts: [["/items/0", { ...items[0], done: true }]],
  });
  assert.deepEqual(merged({ items }, tick(1), (file) => file.items.shift()), {
    items: [{ ...items[1], done: true }],
    conflicts: [],
  });
  assert.deepEqual(merged({ items }, tick(1), (file) => file.items[1].note = "soon"), {
    items: [items[0], { ...items[1], done: true, note: "soon" }],
    conflicts: [],
  });
});

Deno.test("an edit or a removal of a row that another writer renumbers is a conflict", () => {
  const items = ["milk", "rent", "tea"].map((title, i) => ({ id: i + 1, title }));
  const renumbered = [{ id: 1, title: "rent" }, { id: 2, title: "tea" }];
  const renumber = (file: any) => file.items = renumbered;
  assert.deepEqual(merged({ items }, renumber, (file) => file.items[1].done = true), {
    items: renumbered,
    conflicts: [["/items/1", { id: 2, title: "rent", done: true }]],
  });
  assert.deepEqual(merged({ items }, renumber, (file) => file.items.pop()), {
    items: renumbered,
    conflicts: [["/items/2", items[2]]],
  });
});

Deno.test("an edit stays out of a row that may have taken over an id from the end of the list", () => {
  const items = ["milk", "tea", "rice"].map((title, i) => ({ id: i + 1, title }));
  const cases: [saved: object[], ticked: number][] = [
    [[items[0], items[1], { id: 3, title: "soap" }], 2],
    [[items[0], { id: 2, title: "Rice" }], 1],
  ];
  for (const [saved, i] of cases) {
    assert.deepEqual(merged({ items }, (file) => file.items = saved, (file) => file.items[i].done = true), {
      items: saved,
      conflicts: [[`/items/${i}`, { ...items[i], done: true }]],
    });
  }
});

Deno.test("a row with a new title is the same row if it keeps a word, or if its id was not free", () => {
  const items = ["milk", "tea", "rice"].map((title, i) => ({ id: i + 1, title }));
  for (const [i, title] of [[2, "Brown Rice"], [1, "coffee"]] as const) {
    assert.deepEqual(
      merged({ items }, (file) => file.items[i].title = title, (file) => file.items[i].done = true),
      { items: items.with(i, { id: i + 1, title, done: true } as any), conflicts: [] },
    );
  }
});

Deno.test("rows with ids that exchange one of their texts are still the same rows", () => {
  const items = [{ id: 1, title: "milk", who: "ann" }, { id: 2, title: "rent", who: "bob" }];
  const exchange = (file: any) => [file.items[0].who = "bob", file.items[1].who = "ann"];
  assert.deepEqual(merged({ items }, exchange, (file) => file.items[0].done = true), {
    items: [{ id: 1, title: "milk", who: "bob", done: true }, { id: 2, title: "rent", who: "ann" }],
    conflicts: [],
  });
});

Deno.test("an edit stays out of another row, although the renumbering save changes more", () => {
  const numbered = (rows: object[]) => rows.map((row, i) => ({ ...row, id: i + 1 }));
  const people = ["ann", "bob", "cy"].map((n, i) => ({ n, q: 10 + i, s: `seat ${i}` }));
  const shifts = ["mon", "tue"].flatMap((day) => ["ann", "bob"].map((n) => ({ n, day })));
  const exchange = ([ann, bob, cy]: any[]) => [{ ...bob, n: ann.n }, { ...ann, n: bob.n }, cy];
  const cases: [rows: object[], edit: (rows: any[]) => object[]][] = [
    [numbered(shifts), (rows) => numbered(rows.slice(1).map((row) => ({ ...row, v: 2 })))],
    [numbered(people), (rows) => numbered(rows.slice(1).map(({ n, q }) => ({ n: n.toUpperCase(), q })))],
    [numbered(people), (rows) => numbered(rows.slice(1).map(({ n }) => ({ name: n })))],
    [
      numbered(people.map((inner) => ({ inner }))),
      (rows) => numbered(rows.slice(1).map(({ inner }) => ({ inner: { ...inner, q: 0 } }))),
    ],
    [
      numbered(people),
      ([, , cy]) => numbered([..."xyz"].map((n, i) => ({ n, q: 20 + i, s: `desk ${i}` })).concat(cy)),
    ],
    [people, exchange],
    [people.map((row) => ({ ...row, id: 1 })), exchange],
    [people, (rows) => rows.slice(1).map(({ n }, i) => ({ ...rows[i], n }))],
  ];
  for (const [i, [items, edit]] of cases.entries()) {
    const after = merged(
      { items },
      (file) => file.items = edit(file.items),
      (file) => file.items[1].paid = true,
    );
    assert.deepEqual(
      [after.items, after.conflicts],
      [edit(items), [["/items/1", {
        ...items[1],
        paid: true,
      }]]],
      `case ${i}`,
    );
  }
});

Deno.test("rows whose ids are names stay themselves when they exchange all values", () => {
  const items = [{ id: "lamp", on: true }, { id: "fan", on: false }];
  const toggle = (file: any) => file.items.forEach((item: any) => item.on = !item.on);
  assert.deepEqual(merged({ items }, toggle, (file) => file.items[0].room = "hall"), {
    items: [{ id: "lamp", on: false, room: "hall" }, { id: "fan", on: true }],
    conflicts: [],
  });
});
