import { deepStrictEqual as assertEquals, ok as assert } from "node:assert/strict";
import { Random } from "../../../tests/fuzz/random.ts";
import { seeds } from "../../../tests/support/seeds.ts";
import { Copy, linesOf } from "../testing/fixture.ts";
import { indexTree } from "../index_tree.ts";
import { workApart } from "../testing/simulation.ts";

const lines = (copy: Copy) => linesOf(indexTree(copy.index), true);
const sizeOf = (copy: Copy) =>
  [...copy.documents.all()].reduce((sum, document) => sum + document.save().length, 0);
const keysOf = (copy: Copy) => [...copy.documents.all()].map((document) => document.keys().length).sort();

Deno.test("trimming and re-rooting keep what is live and nothing else", () => {
  const copy = Copy.first();
  for (let i = 0; i < 300; i++) copy.write("f", `version ${i}`);
  copy.mkdir("d");
  copy.mv("f", "d/g");
  for (let i = 0; i < 100; i++) {
    copy.write("x", "x");
    copy.rm("x");
  }
  const before = lines(copy);
  const large = sizeOf(copy);
  copy.trim([]);
  copy.reroot();
  assertEquals(lines(copy), before);
  assertEquals(linesOf(copy.shown(), true), before);
  assert(sizeOf(copy) * 4 < large, `${sizeOf(copy)} bytes after ${large}`);
  copy.write("d/g", "after");
  copy.mv("d/g", "h");
  assertEquals(copy.tree(), ["d/", "h = after"]);
});

Deno.test("trimming leaves nothing of what was moved and then removed", () => {
  const copy = Copy.first();
  for (const dir of ["a", "b", "c"]) copy.mkdir(dir);
  for (let i = 0; i < 10; i++) {
    copy.write(`a/${i}`, "x");
    copy.mv(`a/${i}`, `b/${i}`);
    copy.mv(`b/${i}`, `c/${i}`);
  }
  copy.write("c/stays", "y");
  for (let i = 0; i < 10; i++) copy.rm(`c/${i}`);
  copy.rm("a");
  copy.rm("b");
  const before = lines(copy);
  // A tombstone stays until older edges are trimmed, so this takes several passes.
  for (let pass = 0; pass < 3; pass++) copy.trim([]);
  assertEquals(lines(copy), before);
  assertEquals(linesOf(copy.shown(), true), before);
  assertEquals(keysOf(copy), [0, 0, 3, 3], "root, its time and c; c's time and the file that stays");
  assertEquals([...copy.index.nodes()].length, 3);
  const records = copy.log.length;
  copy.trim([]);
  assertEquals(copy.log.length, records, "there is nothing left to do");
});

Deno.test("a trim replicates, and conflicts stay", () => {
  const a = Copy.first();
  a.write("f", "old");
  a.write("g", "gone");
  a.rm("g");
  const b = new Copy(2);
  b.pull(a);
  a.write("f", "mine");
  b.write("f", "yours");
  a.pull(b);
  b.pull(a);
  a.pull(b);
  const before = lines(a);
  a.trim([b]);
  a.reroot();
  b.reroot();
  b.pull(a);
  assertEquals([lines(a), lines(b)], [before, before]);
  assertEquals(keysOf(a), keysOf(b));
  a.rm("f");
  b.pull(a);
  assertEquals(a.tree().length, 1, "the conflict file is still there");
  assertEquals(lines(a), lines(b));

  const removed = lines(a);
  a.pull(b);
  a.trim([b]);
  b.pull(a);
  assertEquals(
    [lines(a), lines(b)],
    [removed, removed],
    "the conflict file outlasts the trim of its removed file",
  );
  a.rm(a.tree()[0].split(" = ")[0]);
  a.trim([]);
  assertEquals([...a.index.nodes()].length, 1, "only the root is left");
});

Deno.test("a removed file is not trimmed while a replica has not seen the removal", () => {
  const a = Copy.first();
  a.write("f", "old");
  const b = new Copy(2);
  b.pull(a);
  a.pull(b);
  a.rm("f");
  a.trim([b]);
  b.write("f", "written meanwhile");
  a.pull(b);
  b.pull(a);
  assertEquals(a.tree(), ["f = written meanwhile"]);
  assertEquals(lines(a), lines(b));
});

Deno.test("trimming never changes the shown tree after work on merged conflicts", () => {
  for (const seed of seeds(40, 400)) {
    const [copy, ...others] = workApart(seed);
    for (const other of others) copy.pull(other);
    const random = new Random(seed);
    for (let step = 0; step < 6; step++) {
      const files = copy.tree().filter((line) => line.includes(" = ")).map((line) => line.split(" = ")[0]);
      if (files.length === 0) break;
      const file = random.pick(files);
      const move = () => copy.mv(file, `moved-${step}`);
      const write = () => copy.write(file, "new");
      const remove = () => copy.rm(file);
      random.pick([move, write, remove, remove])();
      const before = lines(copy);
      copy.trim([]);
      assertEquals(lines(copy), before, `seed ${seed}, step ${step}`);
    }
  }
});

Deno.test("trimming never changes the shown tree", () => {
  for (let seed = 1; seed <= 100; seed++) {
    const copies = workApart(seed);
    for (const copy of copies) for (const other of copies) if (other !== copy) copy.pull(other);
    const before = lines(copies[0]);
    for (const copy of copies) {
      copy.trim(copies.filter((other) => other !== copy));
      copy.reroot();
    }
    for (const copy of copies) assertEquals(lines(copy), before, `seed ${seed}`);
    assertEquals(linesOf(copies[0].shown(), true), before, `seed ${seed}`);
    for (const copy of copies) for (const other of copies) if (other !== copy) copy.pull(other);
    for (const copy of copies) assertEquals(lines(copy), before, `seed ${seed}, exchanged`);
  }
});
