import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import {
  call,
  change,
  type Dentry,
  dump,
  file,
  get,
  mkdir,
  now,
  numbers,
  put,
  rewrite,
  walk,
} from "./testing/fixture.ts";
import { type Side, withPair } from "./testing/pair.ts";
import { eventually } from "../../tests/support/slowness.ts";

const text = (bytes: string) => new TextEncoder().encode(bytes);
const conflictOf = ({ server, root }: Side) => dump(server, root).join("\n").match(/\S*\.conflict-\S*/)![0];

Deno.test("receive: merged changes are visible at once, also through open files", async () => {
  await withPair(({ server, root }) => {
    put(server, mkdir(server, root, "d"), "f", "old");
    put(server, root, "g", "g");
  }, async ({ a, b, receive }) => {
    // Load the whole tree into memory.
    dump(a.server, a.root);
    const f = walk(a.server, a.root, "d/f");
    const reading = now(a.server.open(f, O.RDONLY, call));
    a.server.hold(f);
    const { qid } = now(a.server.getattr(f, undefined, call));
    rewrite(b.server, walk(b.server, b.root, "d/f"), "newer");
    b.server.rename(walk(b.server, b.root, "d"), b.root, "e", false, call);
    b.server.remove(walk(b.server, b.root, "g"), call);
    put(b.server, b.root, "h", "h");
    b.server.setxattr(walk(b.server, b.root, "h"), "user.a", text("1"), 0, call);
    await receive(a, b);
    assert.deepEqual(dump(a.server, a.root), dump(b.server, b.root));
    assert.equal(f.path, "/e/f");
    const into = new Uint8Array(100);
    const count = a.server.read(f, reading, 0, into, call) as number;
    assert.equal(new TextDecoder().decode(into.subarray(0, count)), "newer");
    const after = now(a.server.getattr(f, undefined, call));
    assert.equal(after.qid.path, qid.path);
    assert.notEqual(after.qid.version, qid.version);
    a.server.drop(f);
  });
});

Deno.test("receive: local changes wait during a merge, and unsettled writes are not lost", async () => {
  await withPair(({ server, root }) => {
    put(server, root, "f", "old");
    put(server, root, "g", "old");
  }, async ({ a, b, receive }) => {
    const [f, g] = ["f", "g"].map((name) => walk(a.server, a.root, name));
    const writing = now(a.server.open(f, O.WRONLY, call));
    a.server.hold(f);
    now(a.server.write(f, writing, 0, text("mine"), call));
    rewrite(b.server, walk(b.server, b.root, "f"), "yours");
    rewrite(b.server, walk(b.server, b.root, "g"), "yours");
    const received = receive(a, b);
    // No change waits until the Worker asks to block them.
    let waited: unknown;
    while (!((waited = a.server.create(a.root, "made", file, O.WRONLY, call)) instanceof Promise)) {
      a.server.remove(walk(a.server, a.root, "made"), call);
      await new Promise((wake) => setTimeout(wake, 0));
    }
    assert.equal(get(a.server, g), "old");
    await received;
    assert.equal(get(a.server, g), "yours");
    await waited;
    await receive(b, a);
    assert.deepEqual(dump(b.server, b.root), dump(a.server, a.root));
    const [winner, loser] = ["f", conflictOf(a).slice(1)].map((name) =>
      get(a.server, walk(a.server, a.root, name))
    );
    assert.deepEqual([winner, loser].sort(), ["mine", "yours"]);
    // The writer goes on with its own version.
    now(a.server.write(f, writing, 0, text("M"), call));
    now(a.server.close(f, writing, call));
    a.server.drop(f);
    assert.equal(get(a.server, f), "Mine");
  });
});

Deno.test("receive: a file that is removed while open stays readable until it is closed", async () => {
  await withPair(({ server, root }) => put(server, root, "f", "old"), async ({ a, b, receive }) => {
    const f = walk(a.server, a.root, "f");
    const reading = now(a.server.open(f, O.RDWR, call));
    a.server.hold(f);
    b.server.remove(walk(b.server, b.root, "f"), call);
    mkdir(b.server, b.root, "f");
    await receive(a, b);
    assert.equal(now(a.server.getattr(f, undefined, call)).nlink, 0);
    const into = new Uint8Array(3);
    assert.equal(a.server.read(f, reading, 0, into, call), 3);
    assert.ok(walk(a.server, a.root, "f").inode.isDirectory);
    now(a.server.close(f, reading, call));
    a.server.drop(f);
    await a.store.caughtUp();
    assert.equal(a.store.index.node(f.inode.ino), undefined);
  });
});

Deno.test("with conflicts, an operation's side effects on other names are visible too", async () => {
  await withPair(({ server, root }) => put(server, root, "f", "old"), async ({ a, b, receive }) => {
    rewrite(a.server, walk(a.server, a.root, "f"), "mine");
    rewrite(b.server, walk(b.server, b.root, "f"), "yours");
    await receive(a, b);
    const conflict = walk(a.server, a.root, conflictOf(a));
    a.server.hold(conflict);
    assert.equal(get(a.server, conflict), "mine");
    a.server.rename(walk(a.server, a.root, "f"), mkdir(a.server, a.root, "d"), "g", false, call);
    await eventually(() => conflict.path.startsWith("/d/g.conflict-"));
    // It is a file like any other.
    const writing = now(a.server.open(conflict, O.WRONLY, call));
    now(a.server.write(conflict, writing, 0, text("M"), call));
    now(a.server.close(conflict, writing, call));
    a.server.rename(conflict, a.root, "mine", false, call);
    a.server.drop(conflict);
    await receive(b, a);
    assert.deepEqual(dump(b.server, b.root), dump(a.server, a.root));
    assert.deepEqual(
      ["mine", "d/g"].map((path) => get(b.server, walk(b.server, b.root, path))),
      ["Mine", "yours"],
    );
  });
});

Deno.test("two replicas converge after random changes and exchanges", async () => {
  await withPair(({ server, root }) => void mkdir(server, root, "n1"), async ({ a, b, receive }) => {
    const below = numbers(7);
    const held = new Map<Side, Dentry[]>([[a, []], [b, []]]);
    for (let round = 0; round < 40; round++) {
      for (const side of [a, b]) {
        for (let i = below(4); i > 0; i--) {
          change(side.server, side.root, below, held.get(side)!);
        }
      }
      if (below(3) === 0) await receive(...below(2) ? [a, b] as const : [b, a] as const);
    }
    for (const [to, from] of [[a, b], [b, a], [a, b]]) await receive(to, from);
    assert.deepEqual(dump(a.server, a.root), dump(b.server, b.root));
    for (const [side, dentries] of held) for (const dentry of dentries) side.server.drop(dentry);
  });
});

Deno.test("receive: a conflict file that a removal moves to another folder can be walked to as soon as it is listed", async () => {
  await withPair(({ server, root }) => {
    put(server, mkdir(server, root, "d"), "f.bin", "old");
    server.link!(walk(server, root, "d/f.bin"), mkdir(server, root, "e"), "g.bin", call);
  }, async ({ a, b, receive }) => {
    for (const side of [a, b]) {
      rewrite(side.server, walk(side.server, side.root, "d/f.bin"), `of ${side === a}`);
    }
    await receive(a, b);
    const [beside] = conflictOf(a).split("/").slice(-2);
    const name = beside === "d" ? "d/f.bin" : "e/g.bin";
    const other = walk(a.server, a.root, beside === "d" ? "e" : "d");
    const namesIn = (dir: Dentry) => dump(a.server, dir).length;
    const before = namesIn(other);
    a.server.remove(walk(a.server, a.root, name), call);
    const until = performance.now() + 10_000;
    // Each name that is listed is looked up.
    while (namesIn(other) === before && performance.now() < until) {
      await new Promise((done) => setTimeout(done, 0));
    }
    assert.equal(namesIn(other), before + 1);
    await receive(b, a);
    assert.deepEqual(dump(a.server, a.root), dump(b.server, b.root));
  });
});

Deno.test("receive: merge globs that are set while the Workers run decide how later versions merge", async () => {
  const names = ["in.md", "out.md"];
  await withPair(({ server, root }) => {
    for (const name of names) put(server, root, name, "1\n2\n3\n4\n5\n");
  }, async ({ a, b, receive }) => {
    put(a.server, a.root, "wake", "a");
    await receive(b, a);
    for (const { store } of [a, b]) store.configure({ merge: ["in.md"] });
    for (const name of names) {
      rewrite(a.server, walk(a.server, a.root, name), "a\n2\n3\n4\n5\n");
      rewrite(b.server, walk(b.server, b.root, name), "1\n2\n3\n4\nb\n");
    }
    await receive(a, b);
    assert.match(conflictOf(a), /^\/out/);
    assert.equal(get(a.server, walk(a.server, a.root, "in.md")), "a\n2\n3\n4\nb\n");
  });
});
