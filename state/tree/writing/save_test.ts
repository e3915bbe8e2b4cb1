import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { Copy, linesOf } from "../testing/fixture.ts";

const OLD = "one\ntwo\nthree\n";
const NEW = "one\ntwo\nTHREE\n";

/** The ways in which programs save a file by renaming another over it. */
const SAVES: Record<string, (copy: Copy, text: string) => void> = {
  "sed -i": (copy, text) => {
    copy.write("sedAbC", text);
    copy.mv("sedAbC", "f.md");
  },
  "an editor in a folder of its own": (copy, text) => {
    copy.write("d/new", text);
    copy.mv("d/new", "f.md");
  },
  "vim": (copy, text) => {
    copy.mv("f.md", "f.md~");
    copy.write("f.md", text, true);
    copy.rm("f.md~");
  },
  "Word": (copy, text) => {
    copy.write("~WRD0000.tmp", text);
    copy.mv("f.md", "~WRL0001.tmp");
    copy.mv("~WRD0000.tmp", "f.md");
    copy.rm("~WRL0001.tmp");
  },
};

/** Replicas that start with `f.md` and a folder `d`. */
function copies(count: number): Copy[] {
  const first = Copy.first(1);
  first.mkdir("d");
  first.write("f.md", OLD, true);
  const others = Array.from({ length: count - 1 }, (_, i) => new Copy(i + 2));
  for (const other of others) other.pull(first);
  return [first, ...others];
}

function meet(copies: readonly Copy[]): string[] {
  for (const to of copies) for (const from of copies) if (to !== from) to.pull(from);
  for (const copy of copies) {
    assertEquals(linesOf(copy.shown(), true), linesOf(copies[0].shown(), true));
    assertEquals(copy.tree(), linesOf(copies[0].shown()));
  }
  return copies[0].tree().map((line) => line.replace(/-[0-9a-f]{8}-[0-9a-f]{8}/, "-A-H"));
}

for (const [how, save] of Object.entries(SAVES)) {
  Deno.test(`a save as by ${how} merges with concurrent changes to the file`, () => {
    const done = (there: (copy: Copy) => void) => {
      const [a, b] = copies(2);
      save(a, NEW);
      there(b);
      return meet([a, b]);
    };
    assertEquals(done((copy) => copy.mv("f.md", "d/g.md")), ["d/", `d/g.md = ${NEW}`], "moved");
    assertEquals(done((copy) => copy.write("f.md", "ONE\ntwo\nthree\n", true)), [
      "d/",
      "f.md = ONE\ntwo\nTHREE\n",
    ], "edited elsewhere");
    assertEquals(done((copy) => copy.write("f.md", "one\ntwo\n3\n", true)), [
      "d/",
      `f.md = ${NEW}`,
      "f.md.conflict-A-H = one\ntwo\n3\n",
    ], "edited there");
    assertEquals(done((copy) => copy.rm("f.md")), ["d/", `f.md = ${NEW}`], "removed");
    assertEquals(done((copy) => save(copy, NEW)), ["d/", `f.md = ${NEW}`], "saved alike");
    assertEquals(
      done((copy) => save(copy, "ONE\ntwo\nthree\n")),
      ["d/", "f.md = ONE\ntwo\nTHREE\n"],
      "saved",
    );
  });

  Deno.test(`a file that is saved twice as by ${how}, with syncs in between, stays one file`, () => {
    const [a, b, c] = copies(3);
    const { node } = a.at("f.md");
    // A running sync delivers each step separately.
    const commit = a.commit.bind(a);
    a.commit = () => {
      const batch = commit();
      c.pull(a);
      return batch;
    };
    save(a, "one\n2\nthree\n");
    save(a, NEW);
    assertEquals([a.at("f.md").node, c.at("f.md").node], [node, node]);
    b.mv("f.md", "d/g.md");
    assertEquals(meet([a, b, c]), ["d/", `d/g.md = ${NEW}`]);
  });
}

Deno.test("a file that is saved with a backup keeps its identity, and the backup is a new file", () => {
  const [a, b] = copies(2);
  const { node } = a.at("f.md");
  for (const text of ["one\n2\nthree\n", NEW]) {
    a.mv("f.md", "f.md~");
    a.write("f.md", text, true);
  }
  assertEquals(a.at("f.md").node, node);
  b.mv("f.md", "d/g.md");
  assertEquals(meet([a, b]), ["d/", `d/g.md = ${NEW}`, "f.md~ = one\n2\nthree\n"]);
});

Deno.test("a file that is saved with a hard link as its backup keeps its identity, as with perl -i.bak", () => {
  const [a, b] = copies(2);
  a.write("XXtemp", NEW);
  a.ln("f.md", "f.md.bak");
  a.mv("XXtemp", "f.md");
  assertEquals(a.tree(), ["d/", `f.md = ${NEW}`, `f.md.bak = ${OLD}`]);
  b.write("f.md", "ONE\ntwo\nthree\n", true);
  b.mv("f.md", "d/g.md");
  assertEquals(meet([a, b]), ["d/", "d/g.md = ONE\ntwo\nTHREE\n", `f.md.bak = ${OLD}`]);
});

Deno.test("a file that another replica wrote to keeps its identity when it is renamed over another", () => {
  const [a, b] = copies(2);
  a.write("draft.md", "draft\n", true);
  b.pull(a);
  b.write("draft.md", "draft\nof b\n", true);
  a.pull(b);
  const { node } = a.at("draft.md");
  a.mv("draft.md", "f.md");
  assertEquals(a.at("f.md").node, node);
  b.mv("f.md", "d/old.md");
  assertEquals(meet([a, b]), ["d/", `d/old.md = ${OLD}`, "f.md = draft\nof b\n"]);
});

Deno.test("a concurrent write to the temporary file of a save appears under the target name, without a conflict", () => {
  for (const text of [true, false]) {
    const [a, b, c] = copies(3);
    a.write("draft", "draft\n", text);
    b.pull(a);
    b.write("draft", "draft\nof b\n", text);
    a.mv("draft", "f.md");
    assertEquals(meet([a, b, c]), ["d/", "f.md = draft\nof b\n"]);
    c.write("f.md", "of c\n", text);
    assertEquals(meet([a, b, c]), ["d/", "f.md = of c\n"]);
    b.rm("f.md");
    assertEquals(meet([a, b, c]), ["d/"]);
  }
});

Deno.test("concurrent writes by two replicas to the temporary file of a save are kept as a conflict", () => {
  const [a, b] = copies(2);
  a.write("draft", "draft\n");
  b.pull(a);
  b.write("draft", "of b\n");
  a.write("draft", "of a\n");
  a.mv("draft", "f.md");
  assertEquals(meet([a, b]).map((line) => line.replace(/.* = /, "")).sort(), ["d/", "of a\n", "of b\n"]);
});

Deno.test("renaming a file with hard links, or onto a name that was vacated for good, is not a save", () => {
  const [a, b] = copies(2);
  a.ln("f.md", "l");
  a.write("new", NEW, true);
  a.mv("new", "f.md");
  assertEquals(a.tree(), ["d/", `f.md = ${NEW}`, `l = ${OLD}`]);
  b.write("f.md", "ONE\ntwo\nthree\n", true);
  assertEquals(meet([a, b]), ["d/", `f.md = ${NEW}`, "l = ONE\ntwo\nthree\n"]);
  a.mv("f.md", "report-1.md");
  a.write("f.md", "another one\n", true);
  b.write("f.md", "one\ntwo\nTHREE\nfour\n", true);
  assertEquals(meet([a, b]), [
    "d/",
    "f.md = another one\n",
    "l = ONE\ntwo\nthree\n",
    "report-1.md = one\ntwo\nTHREE\nfour\n",
  ]);
});

Deno.test("a file that is moved aside within the folder of its creation takes the saved contents", () => {
  const a = Copy.first(1);
  const b = new Copy(2);
  a.mkdir("d");
  a.write("f", "old\n");
  a.mv("f", "d/f");
  a.mv("d/f", "aside");
  a.write("d/f", "new\n");
  const expected = a.tree().filter((line) => !line.startsWith("aside"));
  a.rm("aside");
  b.pull(a);
  assertEquals([a.tree(), b.tree(), linesOf(a.shown())], [expected, expected, expected]);
});

Deno.test("a backup that went through other folders does not take the saved file there", () => {
  const copy = Copy.first(1);
  for (const folder of ["d", "e"]) copy.mkdir(folder);
  copy.write("f", "old\n");
  for (const [from, to] of [["f", "f~"], ["f~", "d/x"], ["d/x", "e/x"], ["e/x", "f~"]]) copy.mv(from, to);
  copy.write("f", "new\n");
  assertEquals(copy.tree(), ["d/", "e/", "f = new\n", "f~ = old\n"]);
});

Deno.test("saved contents survive next to a concurrent write that did not build on them", () => {
  const [a, b] = copies(2);
  a.write("draft", "first\n");
  b.pull(a);
  a.write("draft", "saved\n");
  a.mv("draft", "f.md");
  b.write("draft", "of b\n");
  const texts = () => meet([a, b]).map((line) => line.replace(/.* = /, "")).sort();
  assertEquals(texts(), ["d/", "of b\n", "saved\n"]);
  const path = a.tree().find((line) => line.endsWith("of b\n"))!.replace(/ = .*/s, "");
  for (const [copy, text] of [[a, "later\n"], [b, "last\n"]] as const) {
    copy.write(path, text);
    assertEquals(texts(), ["d/", text, "saved\n"]);
  }
});
