import assert from "node:assert/strict";
import { type Copy, meet, plain, World } from "../testing/copies.ts";

/** Two replicas start equal, work concurrently and sync. */
async function apart(
  before: (copy: Copy) => void,
  one: (copy: Copy) => void,
  two: (copy: Copy) => void,
  expected: string[],
  then: (copies: Copy[], world: World) => void = () => {},
): Promise<void> {
  await World.with(2, (copies, world) => {
    one(copies[0]);
    two(copies[1]);
    assert.deepEqual(plain(meet(copies)), expected);
    then(copies, world);
  }, before);
}

const nothing = () => {};

Deno.test("edit / edit of mergeable text: both edits are in it", () =>
  apart(
    (copy) => copy.write("notes.md", "one\ntwo\nthree\n"),
    (copy) => copy.write("notes.md", "ONE\ntwo\nthree\n"),
    (copy) => copy.write("notes.md", "one\ntwo\nthree\nfour\n"),
    ["notes.md = ONE\ntwo\nthree\nfour\n"],
  ));

Deno.test("write / write: one wins, the other becomes a conflict file", () =>
  apart(
    (copy) => copy.write("f", "old"),
    (copy) => copy.write("f", "mine"),
    (copy) => copy.write("f", "yours"),
    ["f = yours", "f.conflict-A-H = mine"],
  ));

Deno.test("write / delete: the file is revived", () =>
  apart(
    (copy) => copy.write("f", "old"),
    (copy) => copy.write("f", "new"),
    (copy) => copy.rm("f"),
    ["f = new"],
  ));

Deno.test("move / move of one file: one place", () =>
  apart(
    (copy) => {
      copy.mkdir("d");
      copy.mkdir("e");
      copy.write("f", "x");
    },
    (copy) => copy.mv("f", "d/f"),
    (copy) => copy.mv("f", "e/f"),
    ["d/", "e/", "e/f = x"],
  ));

Deno.test("move / move of one file, then a removal: the index matches the documents", () =>
  apart(
    (copy) => {
      copy.mkdir("d");
      copy.mkdir("e");
      copy.write("f", "x");
    },
    (copy) => copy.mv("f", "d/f"),
    (copy) => copy.mv("f", "e/f"),
    ["d/", "e/", "e/f = x"],
    ([a, b]) => {
      a.rm("e/f");
      a.check();
      meet([a, b]);
    },
  ));

Deno.test("moves that would form a cycle: one is reverted, and nothing is lost", () =>
  apart(
    (copy) => {
      copy.mkdir("d");
      copy.mkdir("e");
      copy.write("d/f", "x");
      copy.write("e/g", "y");
    },
    (copy) => copy.mv("d", "e/d"),
    (copy) => copy.mv("e", "d/e"),
    ["e/", "e/d/", "e/d/f = x", "e/g = y"],
    ([a, b]) => {
      // The displaced directory completes its move once the cycle is gone.
      a.mv("e/d", "d");
      assert.deepEqual(a.tree(), ["d/", "d/e/", "d/e/g = y", "d/f = x"]);
      assert.deepEqual(meet([a, b]), a.tree());
    },
  ));

Deno.test("create / create of files: both are kept", () =>
  apart(nothing, (copy) => copy.write("f", "mine"), (copy) => copy.write("f", "yours"), [
    "f = yours",
    "f.conflict-A-H = mine",
  ]));

Deno.test("create / create of a file and a directory: the directory has the name", () =>
  apart(nothing, (copy) => copy.write("f", "mine"), (copy) => copy.mkdir("f"), [
    "f/",
    "f.conflict-A-H = mine",
  ]));

Deno.test("mkdir / mkdir: one directory with both contents, which keeps its number", () => {
  const numbers: number[] = [];
  const make = (name: string) => (copy: Copy) => {
    numbers.push(copy.mkdir("d"));
    copy.write(`d/${name}`, name);
    copy.mkdir("d/e");
    copy.write(`d/e/${name}`, name);
  };
  return apart(nothing, make("f"), make("g"), [
    "d/",
    "d/e/",
    "d/e/f = f",
    "d/e/g = g",
    "d/f = f",
    "d/g = g",
  ], ([a, b]) => {
    assert.deepEqual([a, b].map((copy) => copy.at("d")), numbers);
    // Operations on the merged directory affect both originals.
    a.write("d/h", "h");
    a.rm("d/f");
    a.rm("d/g");
    b.write("d/e/i", "i");
    assert.deepEqual(meet([a, b]), ["d/", "d/e/", "d/e/f = f", "d/e/g = g", "d/e/i = i", "d/h = h"]);
    a.mv("d", "moved");
    b.check();
    assert.deepEqual(meet([a, b]), [
      "moved/",
      "moved/e/",
      "moved/e/f = f",
      "moved/e/g = g",
      "moved/e/i = i",
      "moved/h = h",
    ]);
    for (const path of ["e/f", "e/g", "e/i", "e", "h", ""]) b.rm(`moved/${path}`.replace(/\/$/, ""));
    assert.deepEqual(meet([a, b]), []);
  });
});

Deno.test("merged directories separate again when one of them moves", () =>
  World.with(3, ([a, b, c]) => {
    a.mkdir("d");
    a.write("d/f", "x");
    b.mkdir("d");
    b.write("d/g", "y");
    c.receive(b);
    meet([a, b]);
    c.mv("d", "e");
    assert.deepEqual(meet([a, b, c]), ["d/", "d/f = x", "e/", "e/g = y"]);
  }));

Deno.test("rmdir / create inside: the directory is revived with the new file, and goes when that is removed", () =>
  apart(
    (copy) => copy.mkdir("d"),
    (copy) => copy.rm("d"),
    (copy) => copy.write("d/f", "x"),
    ["d/", "d/f = x"],
    ([a, b]) => {
      a.rm("d/f");
      assert.deepEqual(a.tree(), ["d/"]);
      a.rm("d");
      assert.deepEqual(meet([a, b]), []);
    },
  ));

Deno.test("chmod / chown / setfattr / touch: all of them hold", () =>
  apart(
    (copy) => copy.write("f", "x"),
    (copy) => {
      copy.chmod("f", 0o600);
      copy.setfattr("f", "user.a", "1");
    },
    (copy) => {
      copy.chown("f", "you");
      copy.setfattr("f", "user.b", "2");
      copy.touch("f", 1000);
    },
    ["f = x"],
    ([a]) => {
      const { mode, uid, mtime, ino } = a.row("f");
      assert.deepEqual([mode & 0o7777, uid, mtime.sec], [0o600, "you", 1000]);
      assert.deepEqual(a.index.xattrNames(ino), ["user.a", "user.b"]);
    },
  ));

Deno.test("link / unlink of the other name: the file has the new one", () =>
  apart(
    (copy) => copy.write("f", "x"),
    (copy) => copy.ln("f", "g"),
    (copy) => copy.rm("f"),
    ["g = x"],
    ([a]) => assert.equal(a.row("g").nlink, 1),
  ));

Deno.test("two files swap names atomically", () =>
  apart(
    (copy) => {
      copy.write("f", "f");
      copy.write("g", "g");
      copy.mkdir("d");
      copy.mkdir("d/e");
    },
    (copy) => {
      copy.mv("f", "h");
      copy.mv("g", "f");
      copy.mv("h", "g");
      copy.mv("d/e", "e");
      copy.mv("d", "e/d");
      copy.mv("e", "x");
      copy.mv("x/d", "e");
      copy.mv("x", "d");
    },
    nothing,
    ["d/", "e/", "f = g", "g = f"],
  ));

const wroteBoth = [
  (copy: Copy) => copy.write("f", "old"),
  (copy: Copy) => copy.write("f", "mine"),
  (copy: Copy) => copy.write("f", "yours"),
] as const;
const both = ["f = yours", "f.conflict-A-H = mine"];
const conflictOf = (copy: Copy) => copy.entries().find(({ path }) => path.includes(".conflict-"))!.path;

Deno.test("a conflict file: removing it resolves the conflict everywhere", () =>
  apart(...wroteBoth, both, ([a, b]) => {
    a.rm(conflictOf(a));
    a.check();
    assert.deepEqual(meet([a, b]), ["f = yours"]);
  }));

Deno.test("a conflict file: moving it makes it an independent file with the same inode number", () =>
  apart(...wroteBoth, both, ([a, b]) => {
    a.setfattr("f", "user.x", "1");
    const ino = a.at(conflictOf(a));
    a.mv(conflictOf(a), "g");
    assert.equal(a.at("g"), ino);
    assert.deepEqual(meet([a, b]), ["f = yours", "g = mine"]);
    assert.deepEqual(b.index.xattrNames(b.at("g")), ["user.x"]);
    b.mv("g", "f");
    assert.deepEqual(meet([a, b]), ["f = mine"]);
  }));

Deno.test("a conflict file: moving it over the winner leaves only it", () =>
  apart(...wroteBoth, both, ([a, b]) => {
    a.mv(conflictOf(a), "f");
    a.check();
    assert.deepEqual(meet([a, b]), ["f = mine"]);
  }));

for (
  const [what, act, content] of [
    ["written to", (copy, path) => copy.append(path, " and more"), "mine and more"],
    ["cut", (copy, path) => copy.truncate(path, 2), "mi"],
    ["given another mode", (copy, path) => copy.chmod(path, 0o600), "mine"],
    ["given an attribute", (copy, path) => copy.setfattr(path, "user.a", "1"), "mine"],
    ["given a second name", (copy, path) => copy.ln(path, "g"), "mine"],
  ] as readonly [string, (copy: Copy, path: string) => void, string][]
) {
  Deno.test(`a conflict file that is ${what} becomes an independent file in place, with the same inode number`, () =>
    apart(...wroteBoth, both, ([a, b]) => {
      const path = conflictOf(a);
      const ino = a.at(path);
      act(a, path);
      a.check();
      assert.equal(a.at(path), ino);
      meet([a, b]);
      for (const copy of [a, b]) assert.equal(copy.read(path), content);
      // The file no longer depends on the winner.
      b.rm("f");
      b.check();
      assert.equal(b.read(path), content);
      meet([a, b]);
    }));
}

Deno.test("a conflict file moves with its file, has its mode, and outlives its removal", () =>
  apart(...wroteBoth, both, ([a, b]) => {
    a.mkdir("d");
    a.mv("f", "d/g");
    assert.deepEqual(plain(a.tree()), ["d/", "d/g = yours", "d/g.conflict-A-H = mine"]);
    a.chmod("d/g", 0o640);
    assert.equal(a.row(conflictOf(a)).mode & 0o777, 0o640);
    a.check();
    a.rm("d/g");
    assert.deepEqual(plain(a.tree()), ["d/", "d/g.conflict-A-H = mine"]);
    assert.deepEqual(plain(meet([a, b])), ["d/", "d/g.conflict-A-H = mine"]);
    b.rm(conflictOf(b));
    b.rm("d");
    assert.deepEqual(meet([a, b]), []);
  }));

Deno.test("a conflict file that moved with its file is found by its earlier name", () =>
  apart(...wroteBoth, both, ([a, b]) => {
    const path = conflictOf(a);
    const ino = a.at(path);
    const place = a.place(path);
    a.batch(() => {
      a.mv("f", "g");
      a.log("unlink", { ino, ...place, held: false });
    });
    assert.deepEqual(a.tree(), ["g = yours"]);
    assert.deepEqual(meet([a, b]), ["g = yours"]);
  }));

Deno.test("a conflict file of a file with two names moves to the remaining name", () =>
  apart(
    (copy) => {
      copy.write("f", "old");
      copy.mkdir("d");
      copy.ln("f", "d/g");
    },
    (copy) => copy.write("f", "mine"),
    (copy) => copy.write("f", "yours"),
    ["d/", "d/g = yours", "f = yours", "f.conflict-A-H = mine"],
    ([a, b]) => {
      a.rm("f");
      a.check();
      assert.deepEqual(plain(meet([a, b])), ["d/", "d/g = yours", "d/g.conflict-A-H = mine"]);
    },
  ));

Deno.test("when the winner of a name goes, the loser keeps its conflict name", () =>
  apart(nothing, (copy) => copy.write("f", "mine"), (copy) => copy.write("f", "yours"), both, ([a, b]) => {
    const { ino } = a.row(conflictOf(a));
    a.rm("f");
    assert.deepEqual(plain(meet([a, b])), ["f.conflict-A-H = mine"]);
    assert.equal(a.at(conflictOf(a)), ino);
    a.mv(conflictOf(a), "f");
    assert.deepEqual(meet([a, b]), ["f = mine"]);
  }));

/** A replica's conflicts without author and hash, each with the path that it lost against. */
const listed = (copy: Copy, conflicts = copy.writer.conflicts.withNamed()) =>
  conflicts.map(({ path, of, lost, size }) =>
    [...plain([path]), of, lost, copy.read(path)].join(" ") +
    (size === copy.row(path).size ? "" : " of another size")
  );

for (
  const [what, act, isNamed] of [
    ["is saved by a rename over it", (copy) => {
      copy.write("d/~f", "newer");
      copy.mv("d/~f", "d/f");
    }, false],
    ["is moved", (copy) => copy.mv("d/f", "d/g"), true],
    ["is removed", (copy) => copy.rm("d/f"), true],
  ] as readonly [string, (copy: Copy) => void, boolean][]
) {
  Deno.test(`a conflict about a name is listed on all copies once the file that won ${what}`, () =>
    apart(
      (copy) => copy.mkdir("d"),
      (copy) => copy.write("d/f", "mine"),
      (copy) => copy.write("d/f", "yours"),
      ["d/", "d/f = yours", "d/f.conflict-A-H = mine"],
      ([a, b]) => {
        const lost = "/d/f.conflict-A-H /d/f name mine";
        const [{ by, sec }] = a.writer.conflicts.all();
        assert.deepEqual(listed(a), [lost]);
        act(a);
        assert.deepEqual(listed(a), [lost]);
        // An exchange lists only the conflicts in the tree's rows.
        assert.deepEqual(a.writer.conflicts.all().length, isNamed ? 0 : 1);
        meet([a, b]);
        assert.deepEqual(listed(b), [lost]);
        const [there] = b.writer.conflicts.withNamed();
        assert.deepEqual([there.by, there.sec], [by, sec]);
        b.mv(there.path.slice(1), "d/f");
        for (const copy of [b, a]) {
          meet([a, b]);
          assert.deepEqual(listed(copy), []);
        }
      },
    ));
}

Deno.test("directories and near misses of conflict names are not listed as conflicts", () =>
  World.with(1, ([copy]) => {
    for (
      const name of ["f.conflict-", "f.conflict-0123456-01234567", ".conflict-01234567-01234567", "conflict"]
    ) {
      copy.write(name, "x");
    }
    copy.mkdir("d.conflict-01234567-01234567");
    copy.write("d.conflict-01234567-01234567/f.conflict-x.conflict-01234567-01234567", "x");
    assert.deepEqual(copy.writer.conflicts.withNamed().map(({ path, of }) => [path, of]), [[
      "/d.conflict-01234567-01234567/f.conflict-x.conflict-01234567-01234567",
      "/d.conflict-01234567-01234567/f.conflict-x",
    ]]);
  }));

Deno.test("a revived file keeps its name when it gets a hard link", () =>
  apart(
    (copy) => copy.write("f", "old"),
    (copy) => copy.write("f", "new"),
    (copy) => copy.rm("f"),
    ["f = new"],
    ([a, b]) => {
      a.ln("f", "g");
      a.check();
      assert.deepEqual(meet([a, b]), ["f = new", "g = new"]);
    },
  ));

Deno.test("the index matches the documents when a revived file moves", () =>
  apart(
    (copy) => copy.write("f.md", "one\ntwo\nthree\n"),
    (copy) => copy.write("f.md", "ONE\ntwo\nthree\n"),
    (copy) => {
      copy.write("f.md", "one\ntwo\nTHREE\n");
      copy.rm("f.md");
    },
    ["f.md = ONE\ntwo\nthree\n"],
    ([a, b]) => {
      a.mv("f.md", "g.md");
      a.check();
      meet([a, b]);
    },
  ));

Deno.test("an open file that another replica removes stays open without a name, and is a new file if revived", () =>
  World.with(2, ([a, b]) => {
    const ino = a.at("f");
    a.held.add(ino);
    b.rm("f");
    b.mkdir("f");
    a.receive(b);
    a.check();
    assert.deepEqual(a.tree(), ["f/"]);
    assert.equal(a.index.node(ino)!.nlink, 0);
    assert.notEqual(a.at("f"), ino);
    a.log("forget", { ino });
    a.apply();
    assert.equal(a.index.node(ino), undefined);
    meet([a, b]);
  }, (copy) => copy.write("f", "x")));

Deno.test("a removed open file that another replica writes to is revived as a separate file", () =>
  World.with(2, ([a, b]) => {
    const ino = a.at("f");
    a.held.add(ino);
    a.rm("f");
    b.write("f", "y");
    a.receive(b);
    a.check();
    assert.deepEqual(a.tree(), ["f = y"]);
    assert.notEqual(a.at("f"), ino);
    assert.equal(a.index.node(ino)!.size, 1);
    assert.deepEqual(meet([a, b]), ["f = y"]);
  }, (copy) => copy.write("f", "x")));

Deno.test("a remote change gives a file a new version, and other files keep theirs", () =>
  World.with(2, ([a, b]) => {
    const f = a.row("f");
    const g = a.row("g");
    b.append("f", "y");
    b.chmod("g", 0o600);
    const changed = a.receive(b);
    assert.deepEqual(new Set(changed), new Set([f.ino, g.ino]));
    assert.ok(a.row("f").version > f.version && a.row("g").version > g.version);
    const { version } = a.row("f");
    b.write("h", "h");
    assert.deepEqual(new Set(a.receive(b)), new Set([1, a.at("h")]));
    assert.equal(a.row("f").version, version);
    assert.deepEqual(a.receive(b), []);
  }, (copy) => {
    copy.write("f", "x");
    copy.write("g", "x");
  }));

Deno.test("snapshots and history show the state before remote changes", () =>
  World.with(2, ([a, b]) => {
    const before = a.tree();
    const seq = a.snapshot("before");
    const { ino, version } = a.row("d/f");
    b.write("d/f", "newer");
    b.mv("d/f", "g");
    b.rm("d");
    b.write("h", "h");
    a.receive(b);
    a.check();
    assert.deepEqual(a.tree(), ["g = newer", "h = h"]);
    assert.equal(a.at("g"), ino);
    assert.deepEqual(a.entries(seq).map(({ path }) => path), ["d", "d/f"]);
    assert.deepEqual(a.index.past.node(ino, seq)!.version, version);
    assert.deepEqual(a.index.past.history(ino, 2).map(({ node }) => node.size), [5, 3]);
    a.log("restore", { snapshot: "before", path: "", held: [] });
    a.apply();
    assert.deepEqual(a.tree(), before);
    assert.deepEqual(meet([a, b]), before);
  }, (copy) => {
    copy.mkdir("d");
    copy.write("d/f", "old");
  }));

Deno.test("a file that is saved from a merged folder changes the time of that folder on all copies", () =>
  World.with(2, ([a, b]) => {
    for (const [copy, name] of [[a, "of a"], [b, "of b"]] as const) {
      copy.mkdir("d");
      copy.write(`d/${name}`, name);
    }
    meet([a, b]);
    for (const [copy, name] of [[a, "of a"], [b, "of b"]] as const) {
      const { sec } = copy.clock.time();
      copy.mv(`d/${name}`, "f");
      meet([a, b]);
      assert.deepEqual([a.row("d").mtime.sec, b.row("d").mtime.sec], [sec, sec]);
    }
  }, (copy) => copy.write("f", "old")));

/** Operations on a conflict file. Each returns a path and the text that it must have afterwards. */
const USES: Record<string, (copy: Copy, path: string) => readonly [string, string]> = {
  moved(copy, path) {
    copy.mv(path, "kept");
    return ["kept", "of a"];
  },
  linked(copy, path) {
    copy.ln(path, "kept");
    return ["kept", "of a"];
  },
  "written to"(copy, path) {
    copy.append(path, ", and more");
    return [path, "of a, and more"];
  },
};

for (const [used, use] of Object.entries(USES)) {
  Deno.test(`a conflict file stays that is ${used} right after its file, which another copy had removed, is removed`, () =>
    World.with(2, ([a, b]) => {
      a.write("d/f", "of a");
      a.rm("d/f");
      for (const text of ["one", "two", "of b"]) b.write("d/f", text);
      b.mv("d/f", "f");
      meet([a, b]);
      const { path } = b.entries().find(({ path }) => path.startsWith("f.conflict-"))!;
      let expected = ["", ""] as readonly string[];
      b.batch(() => {
        b.rm("f");
        expected = use(b, path);
      });
      meet([a, b]);
      assert.equal(a.read(expected[0]), expected[1]);
    }, (copy) => {
      copy.mkdir("d");
      copy.write("d/f", "old");
    }));
}

Deno.test("verify finds no damage where a file has lost its name to an equal one", () =>
  World.with(2, ([a, b]) => {
    a.write("f", "of a");
    b.write("f", "of b");
    meet([a, b]);
    const { path } = a.entries().find(({ path }) => path.startsWith("f.conflict-"))!;
    a.chmod(path, 0o600);
    b.write("f", "of a");
    assert.deepEqual(meet([a, b]), ["f = of a"]);
  }));
