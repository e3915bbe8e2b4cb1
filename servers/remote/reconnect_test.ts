/** What becomes of files and requests when the connection to the other side is lost. */
import assert from "node:assert/strict";
import { NineError, O, OTHERS_CHANGE_XATTR, type RequestContext, S, Tree } from "../../9p/mod.ts";
import { assertTook, eventually, until } from "../../tests/support/slowness.ts";
import { mem } from "../mem/mod.ts";
import { chain } from "./testing/chain.ts";
import { remote } from "./mod.ts";
import { errno } from "../../tests/support/errno.ts";
import { text } from "../../tests/support/read_tree.ts";
import { nextSecond } from "../../tests/support/clock_ticks.ts";

const CALL: RequestContext = {
  user: { name: "owner", groups: new Set(["owner"]), standing: "owner" },
  signal: new AbortController().signal,
};

for (const isDone of [true, false]) {
  const when = isDone ? "after it was done" : "before it was done";
  Deno.test(`remote does a change once where the connection dies ${when}`, async () => {
    await using both = await chain();
    const { here, done } = both;
    await here.writeFile("/file", "text");

    both.lose("rename", isDone);
    await here.rename("/file", "/moved");
    both.lose("link", isDone);
    await here.link("/moved", "/second");
    both.lose("remove", isDone);
    await here.remove("/second");
    both.lose("setattr", isDone);
    await here.setattr("/moved", { mode: 0o600 });
    assert.equal((await here.stat("/moved")).mode, S.IFREG | 0o600);
    assert.deepEqual([done.rename, done.link, done.remove], [1, 1, 1]);

    both.lose("write", isDone);
    await using file = await here.open("/moved", O.RDWR);
    assert.equal(await file.write(4, new TextEncoder().encode(" more")), 5);
    assert.equal(await text(here, "/moved"), "text more");
  });
}

Deno.test("remote makes no file for two where the connection dies under a create", async () => {
  await using both = await chain();
  const { here } = both;
  both.lose("create", false);
  await using _ = await here.create("/first", 0o644, O.RDWR);
  both.lose("create", true);
  await assert.rejects(here.create("/lock", 0o644, O.RDWR), errno("EEXIST"));
  both.lose("create", true);
  const root = await here.walk("/");
  await root.create("plain", { mode: S.IFREG | 0o644 }, O.RDWR | O.CREAT);
  assert.equal(
    await root.write(0, new Uint8Array(3)),
    3,
    "open(2) without O_EXCL takes the one that is there",
  );
  both.lose("make", true);
  await assert.rejects(here.mkdir("/dir"), errno("EEXIST"));
  assert.equal(both.done.create, 3);
});

Deno.test("remote goes on writing to a file that was created read-only, as git's objects are", async () => {
  await using both = await chain();
  const { here, there, done } = both;
  await using file = await here.create("/object", 0o444, O.WRONLY);
  await file.write(0, new TextEncoder().encode("a"));
  both.goAway();
  // The tree in memory checks no modes, as a disk does.
  both.dies = (act) => {
    if (act === "open" && done.setattr !== 1) throw new NineError("EACCES", "It is read-only");
  };
  both.comeBack();
  await file.write(1, new TextEncoder().encode("b"));
  both.dies = () => undefined;
  assert.deepEqual(
    [await text(there, "/object"), (await there.stat("/object")).mode],
    ["ab", S.IFREG | 0o444],
  );
});

Deno.test("remote takes locks anew, and an owner who has lost one of them loses all", async () => {
  await using both = await chain();
  const { here } = both;
  const lock = { type: "write", start: 0, length: 0, procId: 1, clientId: "me" } as const;
  for (const name of ["kept", "taken", "related"]) await here.writeFile(`/${name}`, name);
  await using kept = await here.open("/kept", O.RDWR);
  await using taken = await here.open("/taken", O.RDWR);
  await using related = await here.open("/related", O.RDWR);
  assert.ok(await kept.lock({ ...lock, procId: 2 }));
  assert.ok(await taken.lock(lock));
  assert.ok(await related.lock(lock));
  both.goAway();
  const other = await Tree.dial(both.behind.address);
  await using _ = other;
  await using thief = await other.open("/taken", O.RDWR);
  assert.ok(await thief.lock(lock));
  both.comeBack();
  const into = new Uint8Array(10);
  for (const lost of [related, taken]) await assert.rejects(lost.read(0, into), errno("EIO"));
  assert.equal(await kept.read(0, into), 4);
  await using rival = await other.open("/kept", O.RDWR);
  assert.equal(await rival.lock(lock), false);
  await using heir = await other.open("/related", O.RDWR);
  assert.ok(await heir.lock({ ...lock, waits: true }));
});

Deno.test("remote lets nothing be written beside a file whose lock is lost, and lets that lock be released", async () => {
  await using both = await chain();
  const { here } = both;
  const lock = { type: "write", start: 0, length: 0, procId: 1, clientId: "me" } as const;
  await here.mkdir("/dir");
  for (const path of ["/dir/db", "/dir/log", "/elsewhere"]) await here.writeFile(path, "text");
  await using db = await here.open("/dir/db", O.RDWR);
  await using log = await here.open("/dir/log", O.RDWR);
  await using reader = await here.open("/dir/log", O.RDONLY);
  await using elsewhere = await here.open("/elsewhere", O.RDWR);
  assert.ok(await db.lock(lock));
  both.goAway();
  await using other = await Tree.dial(both.behind.address);
  await using thief = await other.open("/dir/db", O.RDWR);
  assert.ok(await thief.lock(lock));
  both.comeBack();
  await assert.rejects(log.write(0, new Uint8Array(1)), errno("EIO"));
  assert.equal(await reader.read(0, new Uint8Array(10)), 4);
  assert.equal(await elsewhere.write(0, new Uint8Array(1)), 1);
  assert.ok(await db.lock({ ...lock, type: "unlock" }));
  await assert.rejects(db.lock(lock), errno("EIO"));
});

Deno.test("remote never calls durable what was written before the connection was lost", async () => {
  await using both = await chain();
  await using file = await both.here.create("/file", 0o644, O.RDWR);
  await file.write(0, new Uint8Array(3));
  both.goAway();
  both.comeBack();
  await assert.rejects(file.fsync(), errno("EIO"));
  await file.write(0, new Uint8Array(3));
  await file.fsync();

  // A later write over the new connection does not vouch for an earlier one.
  await file.write(0, new Uint8Array(3));
  both.goAway();
  both.comeBack();
  await file.write(3, new Uint8Array(3));
  await assert.rejects(file.fsync(), errno("EIO"));
});

Deno.test("remote lets no writer and no holder of a lock go on in a file that another replica has changed", async () => {
  const files = mem();
  await using both = await chain(
    {},
    {
      ...files,
      getxattr: (node, name, call) =>
        name.startsWith(OTHERS_CHANGE_XATTR)
          ? new TextEncoder().encode("replaced")
          : files.getxattr(node, name, call),
    },
  );
  await both.there.writeFile("/file", "ours");
  await using writer = await both.here.open("/file", O.WRONLY);
  await using holder = await both.here.open("/file", O.RDONLY);
  await using reader = await both.here.open("/file", O.RDONLY);
  assert.ok(await holder.lock({ type: "read", start: 0, length: 0, procId: 1, clientId: "me" }));
  both.goAway();
  await both.there.writeFile("/file", "theirs");
  both.comeBack();
  const into = new Uint8Array(6);
  await assert.rejects(writer.write(0, into), errno("EIO"));
  await assert.rejects(holder.read(0, into), errno("EIO"));
  assert.equal(await reader.read(0, into), 6);
  assert.equal(new TextDecoder().decode(into), "theirs");
});

Deno.test("remote fails within 3 s while the other side is away, names it, and comes back by itself", async () => {
  await using both = await chain({ ownRoot: { uid: "owner", gid: "owner" } });
  const { here } = both;
  await here.writeFile("/file", "text");
  await using open = await here.open("/file");
  both.goAway();
  const start = performance.now();
  await assert.rejects(open.read(0, new Uint8Array(4)), errno("EIO"));
  assertTook(performance.now() - start, 3000, "reading a file of a node that is away");
  const now = performance.now();
  await assert.rejects(here.stat("/file"), errno("ENOTCONN"));
  await assert.rejects(async () => await Array.fromAsync(here.list("/")), errno("ENOTCONN"));
  assert.equal((await here.stat("/")).mode, S.IFDIR | 0o700);
  assertTook(performance.now() - now, 200, "everything once it is known to be away");
  const { server } = both.through;
  const root = await server.attach("", CALL);
  await assert.rejects(
    async () => await server.walk(root, "file", CALL),
    /^NineError: beta is disconnected \(beta sleeps\)/,
  );
  both.comeBack();
  await eventually(() => both.through.isConnected);
  assert.equal(await open.read(0, new Uint8Array(9)), 4);
});

Deno.test("remote fails within 3 s where the other side says nothing any more", async () => {
  await using both = await chain({ silentMs: 2000 });
  await both.here.writeFile("/file", "text");
  await using open = await both.here.open("/file");
  both.fallSilent();
  const start = performance.now();
  await assert.rejects(open.read(0, new Uint8Array(4)), errno("EIO"));
  assertTook(performance.now() - start, 3100, "reading a file of a node that says nothing");
  both.comeBack();
  await eventually(() => both.through.isConnected);
  assert.equal(await open.read(0, new Uint8Array(9)), 4);
});

Deno.test("remote goes over to another connection without a break", async () => {
  await using both = await chain();
  const { here, through, behind } = both;
  await here.writeFile("/file", "text");
  await using open = await here.open("/file", O.RDWR);
  await using locked = await here.open("/file", O.RDWR);
  const lock = { type: "write", start: 0, length: 0, procId: 1, clientId: "me" } as const;
  assert.ok(await locked.lock(lock));
  await open.write(0, new Uint8Array(2));
  const before = behind.connections;
  const reading = Array.from({ length: 50 }, () => open.read(0, new Uint8Array(4)));
  await through.renew();
  assert.deepEqual(new Set(await Promise.all(reading)), new Set([4]));
  assert.equal(behind.connections, before + 1, "the lock is held on the connection before");
  await open.fsync();
  await here.rename("/file", "/moved");
  assert.equal((await locked.getattr()).size, 4);
  await locked.lock({ ...lock, type: "unlock" });
  await until("the connection before has ended", () => behind.connections === before);
  assert.equal(await locked.read(0, new Uint8Array(4)), 4);
  await open.fsync();
});

Deno.test("remote with a root of its own shows when the other side came, or was last there", async () => {
  await using both = await chain({ ownRoot: { uid: "owner", gid: "owner" } });
  const { here, through } = both;
  await until("the other side is there", () => through.isConnected);
  const { mtimeSec: came } = await here.stat("/");
  await nextSecond();
  assert.equal((await here.stat("/")).mtimeSec, came);
  both.goAway();
  await until("the other side has gone", () => !through.isConnected);
  const { mtimeSec: gone } = await here.stat("/");
  assert.ok(gone > came, `${gone} is not after ${came}`);
  await nextSecond();
  assert.equal((await here.stat("/")).mtimeSec, gone);
  both.comeBack();
  await until("the other side is back", () => through.isConnected);
  assert.ok((await here.stat("/")).mtimeSec > gone);
});

Deno.test("remote with a root of its own is there before the other side is", async () => {
  let attempts = 0;
  const nobody = () => {
    attempts++;
    return Promise.reject(new NineError("EHOSTUNREACH", "it is switched off"));
  };
  await using through = remote(nobody, { name: "gamma", ownRoot: { uid: "owner", gid: "owner" } });
  const { server } = through;
  const start = performance.now();
  const root = await server.attach("", CALL);
  assert.equal((await server.getattr(root, undefined, CALL)).uid, "owner");
  await assert.rejects(async () => await server.open!(root, O.RDONLY, CALL), /gamma is disconnected/);
  assertTook(performance.now() - start, 500, "looking at a node that is away");
  assert.ok(attempts > 0 && attempts < 5);
});
