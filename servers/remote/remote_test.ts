import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { dial, type FileServer, O, type RequestContext, S, Tree } from "../../9p/mod.ts";
import { type Dialect, DIALECTS } from "../../9p/wire/field.ts";
import { mem } from "../mem/mod.ts";
import { remote } from "./mod.ts";
import { errno } from "../../tests/support/errno.ts";
import { names, text } from "../../tests/support/read_tree.ts";
import { eventually } from "../../tests/support/slowness.ts";

const CALL: RequestContext = {
  user: { name: "owner", groups: new Set(["owner"]), standing: "owner" },
  signal: new AbortController().signal,
};

interface Chain extends AsyncDisposable {
  /** What is behind, by a client of its own. */
  readonly there: Tree;
  /** The same through `remote`. */
  readonly here: Tree;
  /** One more client of it. */
  another(): Promise<Tree>;
  cut(): void;
  /** How often `remote` has connected to the server behind it. */
  dials(): number;
}

/** A client in front of `remote` in front of a server. */
async function chain(
  dialect: Dialect,
  front?: Dialect,
  server?: FileServer,
  options: { lockWaitMs?: number } = {},
): Promise<Chain> {
  const stack = new AsyncDisposableStack();
  const behind = stack.use(await served(server ?? mem() as FileServer, options));
  const there = stack.use(await Tree.dial(behind.address));
  let dials = 0;
  const connect = (signal: AbortSignal) => dial(behind.address, signal).finally(() => dials++);
  const through = stack.use(remote(connect, { dialects: [dialect] }));
  const node = stack.use(await served(through.server));
  const here = stack.use(await Tree.dial(node.address, { dialects: [front ?? dialect] }));
  const another = async () => stack.use(await Tree.dial(node.address));
  return {
    there,
    here,
    another,
    cut: () => behind.cut(),
    dials: () => dials,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

for (const dialect of DIALECTS) {
  for (const front of DIALECTS) {
    Deno.test(`remote serves a tree of ${dialect} to a client of ${front}`, async () => {
      await using both = await chain(dialect, front);
      const { here, there } = both;
      const data = Uint8Array.from({ length: 300_000 }, (_, at) => at >> 4);
      await here.mkdir("/dir");
      await here.writeFile("/dir/file", data);
      assert.deepEqual(await there.readFile("/dir/file"), data);
      assert.deepEqual(await here.readFile("/dir/file"), data);
      for (let i = 0; i < 300; i++) await there.writeFile(`/dir/entry-${i}`, String(i));
      assert.equal((await names(here, "/dir")).length, 301);
      assert.deepEqual(await names(here, "/dir"), await names(there, "/dir"));
      await here.setattr("/dir/file", { mode: 0o600, size: 10 });
      assert.equal((await there.stat("/dir/file")).mode, S.IFREG | 0o600);
      assert.equal((await here.stat("/dir/file")).size, 10);
      await here.rename("/dir/file", "/dir/other");
      assert.equal((await there.stat("/dir/other")).size, 10);
      await here.remove("/dir/other");
      await assert.rejects(there.stat("/dir/other"), errno("ENOENT"));
      await assert.rejects(here.stat("/dir/other"), errno("ENOENT"));
      assert.deepEqual((await here.stat("/dir")).qid.path, (await there.stat("/dir")).qid.path);
    });
  }
}

Deno.test("remote passes on what only .L has", async () => {
  await using both = await chain("9P2000.L");
  const { here, there } = both;
  await here.writeFile("/file", "x");
  await here.link("/file", "/second");
  await here.symlink("file", "/link");
  await here.make("/fifo", { mode: S.IFIFO | 0o640 });
  assert.equal((await there.stat("/second")).nlink, 2);
  assert.equal(await text(here, "/link"), "x");
  assert.equal((await there.stat("/fifo")).mode, S.IFIFO | 0o640);
  {
    await using file = await here.walk("/file");
    await file.setxattr("user.a", new Uint8Array([1, 2]));
    assert.deepEqual(await file.listxattr(), ["user.a"]);
    assert.deepEqual(await file.getxattr("user.a"), new Uint8Array([1, 2]));
    await file.fsync();
    assert.equal((await file.statfs()).blocks, (await there.statfs()).blocks);
  }
  await here.mkdir("/dir");
  await here.rename("/file", "/dir/moved");
  assert.deepEqual(await names(there, "/dir"), ["moved"]);
});

const WRITE = { type: "write", start: 0, length: 0, procId: 1, clientId: "same" } as const;
const UNLOCK = { ...WRITE, type: "unlock" } as const;

// Whether the other side waits itself, or is to be asked again.
for (const lockWaitMs of [5000, 0]) {
  Deno.test(`remote locks files where they are kept, with clients of both sides (${lockWaitMs} ms there)`, async () => {
    await using both = await chain("9P2000.L", undefined, undefined, { lockWaitMs });
    await both.there.writeFile("/file", "x");
    const open = async (tree: Tree) => await tree.open("/file", O.RDWR);
    const there = await open(both.there);
    const one = await open(both.here);
    const two = await open(await both.another());
    assert.ok(await one.lock(WRITE));
    assert.equal(await there.lock(WRITE), false);
    assert.equal(await two.lock(WRITE), false, "the same names of another client are another owner");
    assert.ok(await two.lock(UNLOCK));
    assert.equal((await there.getlock({ ...WRITE, type: "unlock" }))?.type, "write");
    assert.equal((await two.getlock(WRITE))?.procId, 1);
    assert.equal(await one.getlock(WRITE), undefined);

    let isTaken = false;
    const waiting = two.lock({ ...WRITE, waits: true }).then((taken) => isTaken = taken);
    await there.getattr();
    assert.equal(isTaken, false);
    await one.close();
    await waiting;
    assert.ok(isTaken, "a lock ends with its fid");
    assert.equal(await there.lock(WRITE), false);

    const aborter = new AbortController();
    const late = await open(both.here);
    const given = assert.rejects(late.lock({ ...WRITE, waits: true }, aborter.signal));
    await late.getattr();
    aborter.abort();
    await given;
    await two.lock(UNLOCK);
    assert.ok(await there.lock(WRITE), "nobody has what was given up");
  });
}

Deno.test("remote keeps locks here where the other side has none", async () => {
  await using both = await chain("9P2000", "9P2000.L");
  await both.there.writeFile("/file", "x");
  const one = await both.here.open("/file", O.RDWR);
  const two = await (await both.another()).open("/file", O.RDWR);
  assert.ok(await one.lock(WRITE));
  assert.equal(await two.lock(WRITE), false);
});

Deno.test("remote follows a rename with fids that are held, and goes on after a removal", async () => {
  await using both = await chain("9P2000.L");
  const { here, there } = both;
  await here.mkdir("/a");
  await here.mkdir("/b");
  await here.writeFile("/a/file", "one");
  await using file = await here.open("/a/file", O.RDWR);
  await using below = await here.walk("/a/file");
  await here.rename("/a", "/b/c");
  assert.equal((await below.getattr()).size, 3);
  assert.equal(await text(there, "/b/c/file"), "one");
  await here.remove("/b/c/file");
  assert.equal(await file.write(3, new TextEncoder().encode("two")), 3);
  assert.equal((await below.getattr()).size, 6);
  // A new file of that name is another one.
  await here.writeFile("/b/c/file", "new");
  assert.equal((await below.getattr()).size, 6);
  assert.equal(await text(here, "/b/c/file"), "new");
});

Deno.test("remote sees what others change on the other side", async () => {
  await using both = await chain("9P2000.L");
  const { here, there } = both;
  await there.writeFile("/file", "one");
  await using held = await here.walk("/file");
  await there.remove("/file");
  await assert.rejects(here.stat("/file"), errno("ENOENT"));
  await there.writeFile("/file", "other");
  assert.equal((await here.stat("/file")).size, 5);
  assert.equal((await held.getattr()).size, 3);
});

Deno.test("remote keeps the number of its fids bounded", async () => {
  const behind = await served(mem());
  await using _ = behind;
  await using there = await Tree.dial(behind.address);
  await using through = remote(behind.address);
  const { server } = through;
  const root = await server.attach("", CALL);
  for (let i = 0; i < 2000; i++) await there.writeFile(`/file-${i}`, "");
  for (let i = 0; i < 2000; i++) {
    const dentry = await server.walk(root, `file-${i}`, CALL);
    server.hold!(dentry);
    assert.equal(await server.walk(root, `file-${i}`, CALL), dentry);
    server.drop!(dentry);
  }
  assert.ok(root.children.size <= 256, `${root.children.size} places are known`);
  const again = await server.walk(root, "file-0", CALL);
  assert.equal((await server.getattr(again, undefined, CALL)).size, 0);
});

Deno.test("remote dials again after the connection has died, and finds places by their paths", async () => {
  await using both = await chain("9P2000.L");
  const { here, there } = both;
  await there.mkdir("/dir");
  await there.writeFile("/dir/kept", "kept");
  await there.writeFile("/dir/replaced", "old");
  await using kept = await here.walk("/dir/kept");
  await using replaced = await here.walk("/dir/replaced");
  await using open = await here.open("/dir/kept");
  await there.writeFile("/dir/new", "new");
  await there.rename("/dir/new", "/dir/replaced");
  both.cut();
  await eventually(() => both.dials() > 1);
  assert.equal((await kept.getattr()).size, 4);
  await assert.rejects(replaced.getattr(), errno("ESTALE"));
  assert.equal(await open.read(0, new Uint8Array(4)), 4, "what was open is open again");
  assert.equal(await text(here, "/dir/kept"), "kept");
});

/** A server whose first reads wait until they are flushed. */
function slow(waits: number, hides: (dentry: unknown) => boolean = () => false) {
  const server = mem() as FileServer;
  const waiting = Promise.withResolvers<void>();
  return {
    waiting: waiting.promise,
    server: {
      ...server,
      qid: (dentry: unknown) => hides(dentry) ? { ...server.qid(dentry), version: 0 } : server.qid(dentry),
      read(dentry: unknown, handle: unknown, offset: number, into: Uint8Array, call: RequestContext) {
        if (waits-- <= 0) return server.read!(dentry, handle, offset, into, call);
        waiting.resolve();
        return new Promise<Uint8Array>((_, reject) =>
          call.signal.addEventListener("abort", () => reject(call.signal.reason))
        );
      },
    } as FileServer,
  };
}

Deno.test("remote asks again for what is under way when the connection dies", async () => {
  const { server, waiting } = slow(1);
  await using both = await chain("9P2000.L", "9P2000.L", server);
  await both.here.writeFile("/file", "x");
  await using file = await both.here.open("/file");
  const reading = file.read(0, new Uint8Array(10));
  await waiting;
  both.cut();
  assert.equal(await reading, 1);
});

Deno.test("remote says EIO for a stream that is under way when the connection dies", async () => {
  const { server, waiting } = slow(1, (dentry) => server.name(dentry) === "file");
  await using both = await chain("9P2000.L", "9P2000.L", server);
  await both.here.writeFile("/file", "x");
  await using file = await both.here.open("/file");
  const reading = assert.rejects(file.read(0, new Uint8Array(10)), errno("EIO"));
  await waiting;
  both.cut();
  await reading;
  await assert.rejects(file.read(0, new Uint8Array(10)), errno("EIO"));
  assert.equal(await text(both.here, "/file"), "x");
});

Deno.test("remote passes a flush on: the read on the other side ends", async () => {
  const server = mem();
  const waiting = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<void>();
  const slow = {
    ...server,
    read(_dentry: unknown, _handle: unknown, _offset: number, _into: Uint8Array, { signal }: RequestContext) {
      waiting.resolve();
      return new Promise<Uint8Array>((_, reject) =>
        signal.addEventListener("abort", () => {
          ended.resolve();
          reject(signal.reason);
        })
      );
    },
  } as FileServer;
  await using both = await chain("9P2000.L", "9P2000.L", slow);
  await both.here.writeFile("/file", "x");
  await using file = await both.here.open("/file");
  const aborter = new AbortController();
  const reading = assert.rejects(file.read(0, new Uint8Array(10), aborter.signal), { name: "AbortError" });
  await waiting.promise;
  aborter.abort();
  await reading;
  await ended.promise;
});

Deno.test("remote says ENOTCONN while the other side is away, and dials at most now and then", async () => {
  const behind = await served(mem());
  await using through = remote(behind.address);
  const { server } = through;
  const root = await server.attach("", CALL);
  await behind[Symbol.asyncDispose]();
  await eventually(() => !through.isConnected);
  const walk = async () => await server.walk(root, "file", CALL);
  await assert.rejects(walk(), (thrown: Error) => /the socket does not exist/.test(thrown.message));
  await assert.rejects(walk(), errno("ENOTCONN"));
  await assert.rejects(walk(), /the next attempt is in \d+ ms/);
  assert.equal((await server.getattr(root, undefined, CALL)).qid.path, root.qid.path, "the root is known");
  assert.ok(!through.isConnected);
});

Deno.test("with claimOf, the server sees each request as the user who asks", async () => {
  const inner = mem() as FileServer<object>;
  const openers: string[] = [];
  const server: FileServer<object> = {
    ...inner,
    open: (node, flags, call) => (openers.push(call.user.name), inner.open!(node, flags, call)),
  };
  await using behind = await served(server as FileServer, {}, (name) => ({ ...CALL.user, name }));
  await using through = remote(behind.address, {
    uname: "owner",
    claimOf: ({ name }) => name === "owner" ? undefined : { uname: name, nUname: 0xffffffff },
  });
  const as = (name: string): RequestContext => ({ ...CALL, user: { ...CALL.user, name } });
  const root = await through.server.attach("", CALL);
  await through.server.make!(root, "d", { mode: S.IFDIR | 0o777, uid: "owner" }, CALL);
  const dir = await through.server.walk(root, "d", as("ann"));
  const users = ["ann", "owner", "bob", "ann"];
  for (const dentry of [root, dir]) {
    for (const name of users) await through.server.open!(dentry, O.RDONLY, as(name));
    assert.deepEqual(openers.splice(0), users);
  }
  const handle = await through.server.open!(dir, O.RDONLY, as("bob"));
  behind.cut();
  await through.server.getattr(dir, handle, CALL);
  assert.deepEqual(openers, ["bob", "bob"]);
});

Deno.test("a caller that changes the attributes, as the namespace does, changes no place", async () => {
  await using behind = await served(mem() as FileServer);
  await using through = remote(behind.address);
  const { server } = through;
  const dir = await server.make!(
    await server.attach("", CALL),
    "d",
    { mode: S.IFDIR | 0o777, uid: "owner" },
    CALL,
  );
  server.hold!(dir);
  (await server.getattr(dir, undefined, CALL)).qid.path = 12345;
  behind.cut();
  assert.notEqual((await server.getattr(dir, undefined, CALL)).qid.path, 12345);
});
