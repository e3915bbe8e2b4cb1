import assert from "node:assert/strict";
import { type FileServer, NineError } from "../../../9p/mod.ts";
import { fails, Fixture, owner } from "../testing/fixture.ts";
import { type Mounted, parseMountinfo } from "./mount_table.ts";
import { MountWatch } from "./mount_watch.ts";
import { OwnMounts } from "./own_mounts.ts";
import type { Dentry } from "../dentry.ts";

/** A table of mounts that the test changes. */
class Table {
  mounts: Mounted[] = [];
  readonly watch = {
    hasChanged: () => this.#changed && !(this.#changed = false),
    read: () => this.mounts,
  };
  #changed = false;

  async set(...mounts: [path: string, type: string][]): Promise<void> {
    await Promise.resolve();
    this.mounts = mounts.map(([path, type], id) => ({
      id: `${id}`,
      device: "0:50",
      path,
      type,
      source: "x",
    }));
    this.#changed = true;
  }
}

/** A tree in which nothing is found. */
const nothing: FileServer<object, unknown> = {
  ...{} as FileServer<object, unknown>,
  walk: (_dir, name) => {
    throw new NineError("ENOENT", `There is no ${name}`);
  },
};

Deno.test("a mount of the node's own tree is found by a name that comes back, and is not touched", async () => {
  const table = new Table();
  const asked: string[] = [];
  const own = new OwnMounts({
    watch: table.watch,
    ask(path) {
      asked.push(path);
      // As the kernel does, this asks the mount's server, which is the node itself.
      if (path.includes("/own/")) {
        assert.throws(() => node.walk({}, path.split("/").at(-1)!, owner), { code: "ENOENT" });
      }
      return Promise.resolve();
    },
  });
  const node = own.listenTo(nothing);
  using f = new Fixture({ ownMounts: own });
  for (const name of ["own", "other", "plain"]) Deno.mkdirSync(f.at(name));
  await f.server.getattr(f.root, undefined, owner);

  const held = f.walk("own");
  await table.set(
    ["/", "ext4"],
    [f.at("own"), "fuse"],
    [f.at("other"), "fuse.sshfs"],
    ["/elsewhere", "fuse"],
  );
  const later = f.server.walk(f.root, "own", owner);
  assert.ok(later instanceof Promise);
  await assert.rejects(later, { code: "EBUSY" });
  assert.deepEqual(asked.map((path) => path.replace(/\/[^/]*$/, "")), [f.at("own"), f.at("other")]);

  f.walk("other");
  fails("EBUSY", () => f.server.rename(f.walk("plain"), f.root, "own", false, owner));
  for (const withAttr of [false, true]) {
    const handle = f.open(f.root, 0);
    const entries = f.server.list(f.root, handle, 0, 10, withAttr, owner) as { name: string; mode: number }[];
    assert.deepEqual(entries.map(({ name, mode }) => `${name} ${mode >>> 12}`).sort(), [
      "other 4",
      "own 4",
      "plain 4",
    ]);
    f.close(f.root, handle);
  }
  // A dentry that was there before the mount.
  const real = Date.now;
  Date.now = () => real() + 1001;
  try {
    fails("EBUSY", () => f.server.getattr(held, undefined, owner));
  } finally {
    Date.now = real;
  }

  await table.set(["/", "ext4"]);
  assert.equal(f.server.walk(f.root, "own", owner), held);
});

Deno.test("the node's own tree mounted over a folder that it serves: the folder below is served on", async () => {
  const table = new Table();
  const own = new OwnMounts({
    watch: table.watch,
    ask: (path) => Promise.resolve(void assert.throws(() => node.walk({}, path.split("/").at(-1)!, owner))),
  });
  const node = own.listenTo(nothing);
  using f = new Fixture({ ownMounts: own });
  f.drop(f.create(f.root, "file", "below"));
  await table.set([f.served, "fuse"]);
  await f.server.getattr(f.root, undefined, owner);
  // To the machine another folder is there now.
  Deno.renameSync(f.served, `${f.folder}/below`);
  Deno.mkdirSync(f.served);
  const real = Date.now;
  Date.now = () => real() + 1001;
  try {
    assert.equal(f.read(f.walk("file")), "below");
  } finally {
    Date.now = real;
  }
});

Deno.test("a folder inside a new mount of the node's own tree is refused before it is served", async () => {
  const table = new Table();
  const own = new OwnMounts({
    watch: table.watch,
    async ask(path) {
      await new Promise((next) => setTimeout(next));
      if (path.startsWith("/own/")) assert.throws(() => node.walk({}, path.split("/").at(-1)!, owner));
    },
  });
  const node = own.listenTo(nothing);
  await table.set(["/own", "fuse"], ["/other", "fuse"]);
  await assert.rejects(own.check("/own/data"), { code: "EBUSY" });
  for (const folder of ["/other/data", "/"]) await own.check(folder);
});

Deno.test("a mount that does not answer is avoided until it does", async () => {
  const table = new Table();
  let answer = () => {};
  const own = new OwnMounts({
    watch: table.watch,
    ask: () => new Promise<void>((done) => answer = done),
    answerMs: 10,
  });
  using f = new Fixture({ ownMounts: own });
  Deno.mkdirSync(f.at("dead"));
  await table.set([f.at("dead"), "nfs4"]);
  await assert.rejects(f.server.walk(f.root, "dead", owner) as Promise<Dentry>, { code: "ETIMEDOUT" });
  // Nobody waits a second time, also when something else was mounted.
  await table.set([f.at("dead"), "nfs4"]);
  fails("ETIMEDOUT", () => f.server.walk(f.root, "dead", owner));
  answer();
  await new Promise((next) => setTimeout(next));
  assert.ok(f.walk("dead").inode.isDir);
});

Deno.test("parseMountinfo reads the kernel's table, and a MountWatch is quiet while nothing is mounted", () => {
  const [one, two] = parseMountinfo(new TextEncoder().encode(
    "36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw\n" +
      "61 36 0:52 / /a\\040b rw shared:1 master:2 - fuse.sshfs me@host:\\011 rw,user_id=0\nbroken\n",
  ));
  assert.deepEqual(one, {
    id: "36",
    device: "98:0",
    path: "/mnt2",
    root: "/mnt1",
    type: "ext3",
    source: "/dev/root",
  });
  assert.deepEqual(two, {
    id: "61",
    device: "0:52",
    path: "/a b",
    root: "/",
    type: "fuse.sshfs",
    source: "me@host:\t",
  });
  using watch = new MountWatch();
  assert.ok(watch.read().some(({ path }) => path === "/proc"));
  watch.hasChanged();
  assert.equal(watch.hasChanged(), false);
});
