import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { Copy, linesOf } from "./testing/fixture.ts";

/** Replicas that start equal. The last one wins ties. */
function copies(count: number, before: (copy: Copy) => void): Copy[] {
  const first = Copy.first(1);
  before(first);
  const others = Array.from({ length: count - 1 }, (_, i) => new Copy(i + 2));
  for (const other of others) other.pull(first);
  return [first, ...others];
}

/** Gives every replica all records, and checks that they show the same tree. */
function meet(copies: readonly Copy[]): string[] {
  for (const to of copies) for (const from of copies) if (to !== from) to.pull(from);
  for (const copy of copies) {
    assertEquals(linesOf(copy.shown()), copy.tree());
    assertEquals(copy.tree(), copies[0].tree());
  }
  return copies[0].tree();
}

const timeOf = (copy: Copy, path: string) => copy.index.node(copy.at(path).node)!.attributes!.mtime.sec;

Deno.test("a file that two copies moved is gone once it is removed, also from the place that lost", () => {
  const [a, b] = copies(2, (copy) => {
    copy.mkdir("d");
    copy.mkdir("e");
    copy.write("f", "x");
  });
  a.mv("f", "d/f");
  b.mv("f", "e/f");
  assertEquals(meet([a, b]), ["d/", "e/", "e/f = x"]);
  a.rm("e/f");
  assertEquals(a.tree(), ["d/", "e/"]);
  assertEquals(meet([a, b]), ["d/", "e/"]);
});

Deno.test("a directory that was displaced from a cycle is gone once it is removed", () => {
  const [a, b] = copies(2, (copy) => {
    copy.mkdir("d");
    copy.mkdir("e");
  });
  a.mv("d", "e/d");
  b.mv("e", "d/e");
  assertEquals(meet([a, b]), ["e/", "e/d/"]);
  a.rm("e/d");
  a.rm("e");
  assertEquals(meet([a, b]), []);
});

Deno.test("a move beats a concurrent removal, even after earlier moves", () => {
  const [a, b] = copies(2, (copy) => {
    copy.mkdir("d");
    copy.mkdir("e");
    copy.write("f", "x");
  });
  a.mv("f", "d/f");
  b.mv("f", "e/f");
  meet([a, b]);
  a.rm("e/f");
  b.mv("e/f", "g");
  assertEquals(meet([a, b]), ["d/", "e/", "g = x"]);
});

/** Two replicas with a revived file: one removed `f` while the other wrote to it. */
function revived(): Copy[] {
  const [a, b] = copies(2, (copy) => copy.write("f", "old"));
  a.rm("f");
  b.write("f", "new");
  assertEquals(meet([a, b]), ["f = new"]);
  return [a, b];
}

Deno.test("a revived file keeps its name when it gets a hard link", () => {
  const [a, b] = revived();
  a.ln("f", "l");
  assertEquals(a.tree(), ["f = new", "l = new"]);
  assertEquals(meet([a, b]), ["f = new", "l = new"]);
});

Deno.test("a file revived under a conflict name keeps that name when it gets a hard link", () => {
  const [a, b] = copies(2, (copy) => copy.write("f", "old"));
  a.rm("f");
  a.write("f", "another");
  b.write("f", "new");
  const before = meet([a, b]);
  const conflict = before.find((line) => line.endsWith("= new"))!.split(" ")[0];
  b.ln(conflict, "l");
  assertEquals(meet([a, b]), [...before, "l = new"]);
});

Deno.test("versions that the remover had seen stay deleted when the revived file is moved", () => {
  for (const mergeable of [false, true]) {
    const [a, b, c] = copies(3, (copy) => copy.write("f", "old\n", mergeable));
    a.write("f", "seen\n", mergeable);
    b.write("f", "not seen\n", mergeable);
    c.pull(a);
    c.rm("f");
    assertEquals(meet([a, b, c]), ["f = not seen\n"]);
    a.mv("f", "g");
    assertEquals(meet([a, b, c]), ["g = not seen\n"]);
    a.ln("g", "h");
    assertEquals(meet([a, b, c]), ["g = not seen\n", "h = not seen\n"]);
    for (const copy of [a, b, c]) copy.trim([a, b, c].filter((other) => other !== copy));
    assertEquals(meet([a, b, c]), ["g = not seen\n", "h = not seen\n"]);
    a.rm("g");
    b.rm("h");
    assertEquals(meet([a, b, c]), []);
  }
});

Deno.test("a write that was left to another name survives that name's concurrent removal", () => {
  const [a, b, c] = copies(3, (copy) => {
    copy.write("f", "old");
    copy.ln("f", "l");
  });
  // Each leaves the file to the name that the other one removes.
  a.rm("f");
  b.write("l", "left to f");
  b.rm("l");
  assertEquals(b.tree(), ["f = left to f"]);
  assertEquals(meet([a, b, c]), ["l = left to f"]);
  // Removing the last name removes the file, whatever the earlier removers had seen.
  c.rm("l");
  assertEquals(meet([a, b, c]), []);
});

Deno.test("two writes both survive if each was left to a name that the other replica removed", () => {
  const [a, b] = copies(2, (copy) => {
    copy.write("f", "old");
    copy.ln("f", "l");
  });
  a.write("f", "one");
  a.rm("f");
  b.write("l", "two");
  b.rm("l");
  const tree = meet([a, b]);
  assertEquals(tree.map((line) => line.replace(/^.* = /, "")).sort(), ["one", "two"]);
  for (const copy of [a, b]) copy.trim([a, b].filter((other) => other !== copy));
  assertEquals(meet([a, b]), tree);
});

Deno.test("a write that was left to a name survives that name's concurrent move and removal", () => {
  for (const to of ["d/f", "g"]) {
    const [a, b, c] = copies(3, (copy) => {
      copy.mkdir("d");
      copy.write("f", "old");
      copy.ln("f", "l");
    });
    b.mv("f", to);
    c.pull(b);
    a.write("f", "new");
    a.rm("f");
    b.pull(a);
    assertEquals(b.tree(), ["d/", `${to} = new`, "l = new"]);
    b.rm("l");
    c.rm(to);
    assertEquals(meet([a, b, c]), ["d/", "l = new"]);
  }
});

Deno.test("trimming does not revive a file that another replica removes concurrently", () => {
  const [a, b] = copies(2, (copy) => {
    copy.mkdir("d");
    for (const name of ["f", "g"]) copy.write(name, "old");
  });
  for (const path of ["d", "f", "g"]) a.chmod(path, 0o700);
  meet([a, b]);
  b.trim([a]);
  for (const path of ["d", "f", "g"]) a.rm(path);
  a.write("g", "new");
  assertEquals(meet([a, b]), ["g = new"]);
});

Deno.test("trimming revives nothing, in whatever order the documents are trimmed", () => {
  const [a, b, c] = copies(3, (copy) => {
    copy.mkdir("d");
    copy.write("d/x", "x");
    copy.mkdir("e");
    copy.write("e/f", "old");
    copy.mv("e/f", "d/f");
  });
  const { node } = a.at("d/f");
  b.mv("d/f", "g");
  c.pull(b);
  a.write("d/f", "new");
  a.rm("d/f");
  c.rm("g");
  const all = [a, b, c];
  assertEquals(meet(all), ["d/", "d/x = x", "e/"]);
  for (let pass = 0; pass < 3; pass++) {
    meet(all);
    for (const copy of all) copy.trim(all.filter((other) => other !== copy));
    assertEquals(meet(all), ["d/", "d/x = x", "e/"]);
  }
  // Once the contents are trimmed, no entry of the file is left.
  const keys = [...a.documents.all()].flatMap((document) => document.keys());
  assertEquals(keys.filter((key) => key.includes(node)), []);
});

Deno.test("a name that two copies gave to one file is one name, and goes at once", () => {
  const [a, b] = copies(2, (copy) => copy.write("f", "x"));
  a.ln("f", "l");
  b.ln("f", "l");
  assertEquals(meet([a, b]), ["f = x", "l = x"]);
  assertEquals(a.index.node(a.at("f").node)?.nlink, 2);
  a.mv("l", "m");
  assertEquals(meet([a, b]), ["f = x", "m = x"]);
  b.rm("m");
  assertEquals(meet([a, b]), ["f = x"]);
});

Deno.test("a file with two names is gone where two copies that had seen the same removed one each", () => {
  const [a, b] = copies(2, (copy) => {
    copy.write("f", "old");
    copy.ln("f", "l");
  });
  a.rm("f");
  b.rm("l");
  assertEquals(meet([a, b]), []);
});

Deno.test("a conflict file that outlived its file's removal stays one when the revived file is moved", () => {
  const [a, b, c] = copies(3, (copy) => copy.write("f", "old"));
  b.write("f", "kept");
  c.write("f", "won");
  a.pull(b);
  a.pull(c);
  const conflict = a.tree()[1].split(" ")[0];
  assertEquals(a.tree(), ["f = won", `${conflict} = kept`]);
  b.write("f", "not seen");
  a.rm("f");
  const before = meet([a, b, c]);
  b.mv("f", "g");
  assertEquals(meet([a, b, c]), before.map((line) => line.replace(/^f/, "g")));
});

Deno.test("trimming keeps the versions deleted that a revived file's remover had seen, wherever the tombstone is", () => {
  const [a, b, c] = copies(3, (copy) => {
    copy.mkdir("d");
    copy.write("f", "old");
  });
  a.write("f", "by a");
  b.write("f", "by b");
  c.write("f", "by c");
  const d = new Copy(4);
  d.pull(a);
  d.rm("f");
  const e = new Copy(5);
  e.pull(b);
  e.mv("f", "d/f");
  e.rm("d/f");
  const all = [a, b, c, d, e];
  assertEquals(meet(all), ["d/", "d/f = by c"]);
  meet(all);
  for (const copy of all) copy.trim(all.filter((other) => other !== copy));
  assertEquals(meet(all), ["d/", "d/f = by c"]);
});

Deno.test("a name that leaves a directory updates its time", () => {
  const [a, b] = copies(2, (copy) => {
    copy.mkdir("d");
    copy.mkdir("e");
    copy.write("d/f", "old");
  });
  let before = timeOf(a, "d");
  a.mv("d/f", "e/f");
  assertEquals(timeOf(a, "d") > before, true, "moved away");
  a.mv("e/f", "d/f");
  a.write("d/f", "mine");
  meet([a, b]);
  b.write("d/f", "yours");
  a.write("d/f", "mine too");
  const conflict = meet([a, b]).find((line) => line.includes("conflict"))!.split(" ")[0];
  before = timeOf(a, "d");
  a.mv(conflict, "e/g");
  assertEquals(timeOf(a, "d") > before, true, "adopted elsewhere");
  meet([a, b]);
  a.write("d/f", "mine again");
  b.write("d/f", "yours again");
  const next = meet([a, b]).find((line) => line.includes("conflict"))!.split(" ")[0];
  before = timeOf(a, "d");
  a.rm(next);
  assertEquals(timeOf(a, "d") > before, true, "resolved");
  meet([a, b]);
  assertEquals(timeOf(b, "d"), timeOf(a, "d"));
  for (const copy of [a, b]) copy.trim([a, b].filter((other) => other !== copy));
  meet([a, b]);
  assertEquals(timeOf(b, "d"), timeOf(a, "d"));
});

Deno.test("removing a name from either of two merged directories updates the shown time", () => {
  const [a, b] = copies(2, () => {});
  a.mkdir("d");
  b.mkdir("d");
  a.write("d/a", "a");
  b.write("d/b", "b");
  assertEquals(meet([a, b]), ["d/", "d/a = a", "d/b = b"]);
  for (const name of ["d/a", "d/b"]) {
    const before = timeOf(a, "d");
    a.rm(name);
    assertEquals(timeOf(a, "d") > before, true, name);
  }
  meet([a, b]);
  assertEquals(timeOf(b, "d"), timeOf(a, "d"));
});

Deno.test("files that are removed one after the other take one update, and a conflict among them is still resolved", () => {
  const names = Array.from({ length: 20 }, (_, i) => `d/f${i}`);
  const [a, b] = copies(2, (copy) => {
    copy.mkdir("d");
    for (const name of [...names, "both"]) copy.write(name, name);
  });
  const removeAll = (paths: readonly string[]) => {
    a.batching = true;
    for (const path of paths) a.rm(path);
    a.batching = false;
    return a.commit()!.updates.length;
  };
  assertEquals(removeAll(names.slice(0, 10)), 1);

  a.write("both", "here");
  b.write("both", "there");
  const conflict = meet([a, b]).find((line) => line.includes("conflict"))!.split(" ")[0];
  removeAll([...names.slice(10, 15), "both", conflict, ...names.slice(15), "d"]);
  assertEquals(meet([a, b]), []);
});
