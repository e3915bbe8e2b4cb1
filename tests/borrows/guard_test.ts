/** Borrows as 9P clients see them, on a node in this process. */
import assert from "node:assert/strict";
import { formatAddress, O, type RemoteFile, type Tree } from "../../9p/mod.ts";
import { served } from "../../9p/client/testing/served.ts";
import { readErrors } from "../../faces/client/control/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import { fill, outcome, type RuledNode, ruledNode, tempFolder } from "../policies/ruled_node.ts";
import { until } from "../support/slowness.ts";

const utf8 = new TextEncoder();

/** An open `/borrows/ctl`. */
interface Lent extends AsyncDisposable {
  readonly key: string;
  say(line: string): Promise<unknown>;
  next(): Promise<string>;
}

async function ask(tree: Tree, line: string): Promise<Lent> {
  const file = await tree.open("/borrows/ctl", O.RDWR);
  const key = crypto.randomUUID();
  const lines: string[] = [];
  const say = (line: string) => file.write(0, utf8.encode(line));
  await say(`${line} key=${key}`);
  async function next(): Promise<string> {
    if (lines.length === 0) {
      lines.push(...new TextDecoder().decode(await file.readBytes(0, 4096)).trim().split("\n"));
    }
    return lines.shift()!;
  }
  return { key, say, next, [Symbol.asyncDispose]: () => file.close() };
}

async function borrow(tree: Tree, line: string): Promise<Lent> {
  const lent = await ask(tree, line);
  assert.match(await lent.next(), /^held /);
  return lent;
}

/** A new session of the owner that acts for these borrows. */
async function holder(node: RuledNode, ...borrows: Lent[]): Promise<Tree> {
  const tree = await node.as("0");
  await tree.writeFile("/borrows/ctl", `join ${borrows.map(({ key }) => key).join(" ")}`);
  return tree;
}

function waiters(node: RuledNode, count: number): Promise<unknown> {
  const all = async () => JSON.parse(await node.text("/borrows/status.json")) as { waiters: number }[];
  return until(
    `${count} wait`,
    async () => (await all()).reduce((sum, one) => sum + one.waiters, 0) === count,
  );
}

function changesIn(tree: Tree, top: string, open: RemoteFile): Record<string, () => Promise<unknown>> {
  return {
    write: () => open.write(0, utf8.encode("x")),
    open: () => tree.open(`${top}/a/d/f`, O.WRONLY),
    truncate: () => tree.setattr(`${top}/a/d/f`, { size: 0 }),
    chmod: () => tree.setattr(`${top}/a/d`, { mode: 0o700 }),
    xattr: () => open.setxattr("user.a", utf8.encode("x")),
    create: () => tree.writeFile(`${top}/a/d/new`, ""),
    mkdir: () => tree.mkdir(`${top}/a/d/sub`),
    remove: () => tree.remove(`${top}/a/d/f`),
    "move out": () => tree.rename(`${top}/a/d/f`, `${top}/out`),
    "move in": () => tree.rename(`${top}/a/dd`, `${top}/a/d/in`),
    "move it": () => tree.rename(`${top}/a/d`, `${top}/out`),
    "move its ancestor": () => tree.rename(`${top}/a`, `${top}/out`),
    "link out": () => tree.link(`${top}/a/d/f`, `${top}/out`),
    "link in": () => tree.link(`${top}/a/dd`, `${top}/a/d/in`),
    "by a hard link": () => tree.writeFile(`${top}/link`, "x"),
    "by a bind": () => tree.writeFile(`/bound${top}/d/f`, "x"),
  };
}

Deno.test("borrows", async (t) => {
  using folder = tempFolder();
  Deno.mkdirSync(`${folder.path}/a`);
  await using node = await ruledNode(`mounts:
  - { at: /data, mem: {} }
  - { at: /volume, volume: v }
  - { at: /host, host: ${folder.path} }
  - { at: /again, host: ${folder.path}/a }`);
  const { owner } = node;
  await fill(owner, "/data/a/", "/volume/a/");
  for (const top of ["/data", "/volume", "/host"]) {
    await fill(owner, `${top}/a/d/`, `${top}/a/d/f`, `${top}/a/dd`);
    await owner.link(`${top}/a/d/f`, `${top}/link`);
    await owner.link(`${top}/a/dd`, `${top}/other`);
    await owner.writeFile("/ctl", `bind ${top}/a /bound${top}`);
  }

  await t.step("a shared one keeps every change out, by every path, and lets the rest go on", async () => {
    for (const top of ["/data", "/volume", "/host"]) {
      await using open = await owner.open(`${top}/a/d/f`, O.RDWR);
      await using _lent = await borrow(owner, `shared ${top}/a/d others=0`);
      for (const [name, change] of Object.entries(changesIn(owner, top, open))) {
        assert.equal(await outcome(change()), "EBUSY", `${name} in ${top}`);
      }
      assert.equal(await node.text(`${top}/a/d/f`), "text\n");
      await owner.writeFile(`${top}/other`, "text\n");
    }
    await using lent = await borrow(owner, "shared /again others=0 'note=the backup'");
    assert.equal(await outcome(owner.writeFile("/host/a/d/f", "x")), "EBUSY");
    assert.match(
      (await readErrors(owner)).at(-1)!.reason,
      /^\/again is borrowed shared by \S+ for the backup/,
    );
    await lent.say("release");
    await owner.writeFile("/host/a/d/f", "text\n");
  });

  await t.step("its holder does not write either, and does not wait for itself", async () => {
    await using lent = await borrow(owner, "shared /data others=3600");
    const own = await holder(node, lent);
    assert.equal(await outcome(own.writeFile("/data/a/dd", "x")), "EBUSY");
    await using upgrade = await ask(own, "exclusive /data/a");
    assert.match(await upgrade.next(), /^ended EDEADLK/);
  });

  await t.step("an exclusive one is for its holder alone, also in computed files", async () => {
    await using open = await owner.open("/data/a/dd");
    await using dir = await owner.open("/data/a");
    await using lent = await borrow(owner, "exclusive /data/a others=0");
    for (const path of ["/data/a", "/data/a/dd", "/data/other", "/bound/data/dd"]) {
      assert.equal(await outcome(owner.open(path)), "EBUSY", path);
    }
    assert.equal(await outcome(open.readBytes(0, 65536)), "EBUSY");
    assert.equal(await outcome(dir.list().next()), "EBUSY");
    await owner.stat("/data/a/dd");
    const own = await holder(node, lent);
    await own.writeFile("/data/a/new", "mine");
    await own.link("/data/a/new", "/data/late");
    assert.equal(await outcome(owner.open("/data/late")), "EBUSY");
    assert.equal(await outcome(owner.readFile("/x/head/data/a/new")), "EBUSY");
    assert.equal(await own.readText("/x/head/data/a/new"), "mine");
  });

  await t.step("waiters go in their order, with their own bytes, and can give up", async () => {
    await using log = await owner.create("/data/log", 0o644, O.RDWR | O.APPEND);
    await using first = await borrow(owner, "shared /data/log");
    const writes = ["a", "b", "c"].map((text) => log.write(0, utf8.encode(text)));
    const giveUp = new AbortController();
    const given = outcome(log.write(0, utf8.encode("!"), giveUp.signal));
    await using second = await ask(owner, "exclusive /data");
    await using third = await ask(owner, "shared /data/log");
    assert.match(await second.next(), /^waiting \/data\/log is borrowed shared/);
    assert.match(await third.next(), /^waiting \/data is about to be borrowed exclusively/);
    await waiters(node, 6);
    giveUp.abort();
    assert.notEqual(await given, "ok");
    await first.say("release");
    await Promise.all(writes);
    assert.match(await second.next(), /^held/);
    const read = log.readBytes(0, 100);
    await waiters(node, 2);
    await second.say("release");
    assert.equal(new TextDecoder().decode(await read), "abc");
    assert.match(await third.next(), /^held/);
  });

  await t.step("a waiter never gets a file that the holder has replaced or moved", async () => {
    for (const top of ["/data", "/volume", "/host"]) {
      await fill(owner, `${top}/r/`, `${top}/r/replaced`, `${top}/r/moved`);
      await using lent = await borrow(owner, `exclusive ${top}/r`);
      const writing = owner.writeFile(`${top}/r/replaced`, "late");
      const removing = outcome(owner.remove(`${top}/r/moved`));
      await waiters(node, 2);
      await (await holder(node, lent)).rename(`${top}/r/moved`, `${top}/r/replaced`);
      await lent.say("release");
      await writing;
      assert.deepEqual([await removing, await node.text(`${top}/r/replaced`)], ["ESTALE", "late"]);
    }
  });

  await t.step("two holders never wait for each other", async () => {
    await using one = await borrow(owner, "exclusive /data/a others=3600");
    await using other = await borrow(owner, "exclusive /host/a others=3600");
    const reading = (await holder(node, one)).readText("/host/a/dd");
    await waiters(node, 1);
    assert.equal(await outcome((await holder(node, other)).readFile("/data/a/dd")), "EBUSY");
    await other.say("release");
    assert.equal(await reading, "text\n");
  });

  await t.step("it ends with its time, its holder, the owner's word, or a change of its mounts", async () => {
    const ann = await node.as("ann");
    const ends: [string, () => unknown, RegExp][] = [
      ["ttl=0.1", () => {}, /ETIMEDOUT It was not renewed/],
      ["for=0.1", () => {}, /ETIMEDOUT Its time/],
      ["", () => owner.writeFile("/ctl", "bind /host /data/a/mounted"), /mounts at \/data\/a\/mounted/],
      ["", async () => {
        const [{ id }] = JSON.parse(await node.text("/borrows/status.json"));
        assert.equal(await outcome(ann.writeFile("/borrows/ctl", `end ${id}`)), "ENOENT");
        await owner.writeFile("/borrows/ctl", `end ${id}`);
      }, /has ended it/],
    ];
    for (const [setting, end, reason] of ends) {
      await using lent = await borrow(owner, `exclusive /data/a ${setting}`);
      await end();
      assert.match(await lent.next(), reason);
      assert.equal(await outcome(lent.say("release")), "ESTALE");
    }
    const leaving = await node.as("0");
    await borrow(leaving, "exclusive /data/a others=3600");
    // What is mounted below the path is covered too.
    const reading = node.text("/host/other");
    await waiters(node, 1);
    await leaving.client[Symbol.asyncDispose]();
    assert.equal(await reading, "text\n");
    await owner.writeFile("/ctl", "unmount /data/a/mounted");
  });

  await t.step("peers and restores are held back; snapshots and control files never", async () => {
    await owner.writeFile("/ctl", "snapshot create v before");
    await owner.writeFile("/ctl", "bind /policies /data/rules");
    await using lent = await borrow(owner, "exclusive / others=0");
    assert.equal(await outcome((await node.as("node:beta")).readFile("/volume/a/dd")), "EBUSY");
    assert.equal(await outcome(owner.writeFile("/ctl", "snapshot restore v before undo")), "EBUSY");
    await (await holder(node, lent)).writeFile("/ctl", "snapshot restore v before undo");
    assert.equal(await node.text("/snap/v/before/a/dd"), "text\n");
    await owner.writeFile("/data/rules/p.yaml", "rules: []");
    await owner.readFile("/status");
    for (const path of ["/ctl", "/borrows", "/log", "/policies", "/data/rules", "/snap/v", "/x"]) {
      assert.equal(await outcome(ask(owner, `shared ${path}`)), "EINVAL", path);
    }
  });

  await t.step("a user borrows own files, or what a rule allows", async () => {
    await owner.setattr("/data", { mode: 0o777 });
    const ann = await node.as("ann");
    await fill(ann, "/data/ann/", "/data/ann/secret");
    await owner.symlink("a", "/data/to-a");
    const tries = (tree: Tree, line: string) =>
      outcome(borrow(tree, line).then((lent) => lent.say("release")));
    assert.equal(await tries(ann, "exclusive /data/ann"), "ok");
    assert.equal(await tries(ann, "shared /data/a"), "EACCES");
    assert.equal(await tries(await node.as("none"), "shared /data/a"), "EACCES");
    assert.equal(await tries(await node.as("node:beta"), "shared /data/a"), "ENOENT");
    await node.rule(
      { allow: "borrow", who: "ann", path: "/data/a" },
      { deny: "write", who: "ann", path: "/data/a" },
      { deny: "borrow", who: "ann", path: "/data/ann/secret" },
    );
    assert.equal(await tries(ann, "shared /data/to-a"), "ok");
    assert.equal(await tries(ann, "exclusive /data/a"), "EACCES");
    assert.equal(await tries(ann, "shared /data/ann"), "EACCES");
    assert.match(
      await node.text("/log/audit"),
      /"user":"ann","action":"borrow","path":"\/data\/a","effect":"allow"/,
    );
    await using _lent = await borrow(owner, "shared /data/a");
    assert.equal(await ann.readText("/borrows/status"), "");
    assert.match(await node.text("/borrows/status"), /^\d+ held shared \/data\/a /);
  });

  await t.step("wrong lines are refused", async () => {
    const lines = [
      "shared",
      "shared data",
      "shared /data ttl=0",
      "shared /data wait=x",
      "shared /data key=short",
    ];
    for (const line of [...lines, "shared /data color=red", "renew", "join x", "lend /data"]) {
      assert.equal(await outcome(owner.writeFile("/borrows/ctl", line)), "EINVAL", line);
    }
    assert.equal(await outcome(ask(owner, "shared /data/absent")), "ENOENT");
  });

  await t.step("it begins when the writes in flight have ended", async () => {
    const inner = mem({ mode: 0o777 });
    const begun = Promise.withResolvers<void>();
    const disk = Promise.withResolvers<void>();
    const write: typeof inner.write = async (file, handle, offset, data, call) => {
      const copy = data.slice();
      begun.resolve();
      await disk.promise;
      return await inner.write!(file, handle, offset, copy, call);
    };
    await using slow = await served({ ...inner, write });
    await owner.writeFile("/ctl", `import ${formatAddress(slow.address)} /slow`);
    await fill(owner, "/slow/beside/");
    const writing = owner.writeFile("/slow/f", "late");
    await begun.promise;
    await using _beside = await borrow(owner, "shared /slow/beside");
    await using lent = await ask(owner, "shared /slow");
    assert.match(await node.text("/borrows/status"), /waiting shared \/slow /);
    disk.resolve();
    assert.match(await lent.next(), /^held/);
    assert.equal(await node.text("/slow/f"), "late");
    await writing;
    await owner.writeFile("/ctl", "unmount /slow");
  });
});
