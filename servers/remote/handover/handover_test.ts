import assert from "node:assert/strict";
import { served } from "../../../9p/client/testing/served.ts";
import { Client, dial, type FileServer, NineError, O, Qt, Tree } from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { until } from "../../../tests/support/slowness.ts";
import { mem } from "../../mem/mod.ts";
import { remote } from "../mod.ts";
import { Handover } from "./mod.ts";

const signal = new AbortController().signal;
const bytes = (text: string) => new TextEncoder().encode(text);
const text = (data: Uint8Array) => new TextDecoder().decode(data);

/** A client of `first`, through a remote that can be handed over. */
async function rig(first: FileServer, writeMs?: number) {
  const stack = new AsyncDisposableStack();
  const connect = async (server: FileServer) =>
    stack.use(await Client.start(await dial(stack.use(await served(server)).address)));
  let client = await connect(first);
  const through = stack.use(remote(() => Promise.resolve(client), { redials: false }));
  const handover = new Handover(through, writeMs);
  const node = stack.use(await served(handover.server as FileServer));
  const tree = async () => stack.use(await Tree.dial(node.address));
  return {
    handover,
    tree,
    here: await tree(),
    direct: async (server: FileServer) => stack.use(await Tree.attach(await connect(server))),
    /** The old connection ends before the switch if `stopsFirst`, else after it. */
    async swap(next: FileServer, stopsFirst = false) {
      const before = client;
      const after = await connect(next);
      try {
        await handover.hold(signal);
        if (stopsFirst) await before[Symbol.asyncDispose]();
        await handover.switchTo(after, { signal });
        client = after;
      } finally {
        handover.release();
      }
      await before[Symbol.asyncDispose]();
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

Deno.test("Handover: appends, creations and listings under load happen once, without an error", async () => {
  const files = mem() as FileServer;
  await using it = await rig(files);
  await using log = await it.here.create("/log", 0o644, O.WRONLY | O.APPEND);
  let isOver = false;
  let rounds = 0;
  const load = Promise.all([0, 1, 2].map(async (user) => {
    while (!isOver) {
      await log.write(0, bytes("x"));
      await it.here.writeFile(`/new${user}`, "text");
      await it.here.rename(`/new${user}`, `/file${user}`);
      await using root = await it.here.open("/", O.RDONLY);
      assert.ok((await Array.fromAsync(root.list())).some(({ name }) => name === `file${user}`));
      rounds++;
    }
  }));
  for (let i = 0; i < 30; i++) await Promise.race([load, it.swap(files, i % 2 === 0)]);
  isOver = true;
  await load;
  await log.fsync();
  assert.equal((await it.here.stat("/log")).size, rounds);
});

Deno.test("Handover: files, locks and a listing go on in a version with other qids and cookies", async () => {
  const first = mem() as FileServer;
  const second = mem() as FileServer;
  await using it = await rig(first);
  const there = await it.direct(second);
  const names = Array.from({ length: 300 }, (_, i) => `${i}`.padStart(200, "n"));
  for (const [tree, order] of [[it.here, names], [there, names.toReversed()]] as const) {
    await tree.mkdir("/dir");
    await Promise.all(order.map((name) => tree.writeFile(`/dir/${name}`, tree === there ? "new" : "old")));
  }
  await using file = await it.here.open(`/dir/${names[0]}`, O.RDWR);
  await using walked = await it.here.walk(`/dir/${names[1]}`);
  const lock = { type: "write", start: 0, length: 0, procId: 1, clientId: "a" } as const;
  assert.ok(await file.lock(lock));
  await using dir = await it.here.open("/dir", O.RDONLY);
  const listing = dir.list();
  const listed = [(await listing.next()).value];

  await it.swap(second);
  const other = await it.tree();
  for (const name of [names[0], names.at(-1)]) {
    await using rival = await other.open(`/dir/${name}`, O.RDWR);
    assert.equal(await rival.lock({ ...lock, procId: 2 }), name !== names[0]);
  }
  assert.equal(text(await file.readBytes(0, 10)), "new");
  assert.equal(text(await (await walked.open(O.RDONLY)).readBytes(0, 10)), "new");
  listed.push(...await Array.fromAsync(listing));
  assert.deepEqual(listed.map(({ name }) => name).sort(), names.toSorted());
});

Deno.test("Handover: a read and a write that wait on a stream are answered by the new version", async () => {
  const files = mem() as FileServer;
  let waiting = 0;
  const stream: FileServer = {
    ...files,
    qid: (node) => files.qid(node).type & Qt.DIR ? files.qid(node) : { ...files.qid(node), version: 0 },
  };
  const wait = (aborts: AbortSignal) => (waiting++, orAborted(new Promise<never>(() => {}), aborts));
  await using it = await rig({
    ...stream,
    read: (_node, _handle, _offset, _into, call) => wait(call.signal),
    write: (_node, _handle, _offset, _data, call) =>
      wait(call.signal).catch(() => Promise.reject(new NineError("EINTR", "Flushed"))),
  }, 0);
  await using file = await it.here.create("/events", 0o644, O.RDWR);
  const reading = file.readBytes(0, 10);
  const writing = file.write(0, bytes("text"));
  await until("both requests wait", () => waiting === 2);
  await it.swap({ ...stream, read: () => Promise.resolve(bytes("event")) });
  assert.deepEqual([text(await reading), await writing], ["event", 4]);
  assert.equal(text(await (await it.direct(files)).readFile("/events")), "text");
});

Deno.test("Handover: refuses a version that lacks an open file, and waits until a removed one is closed", async () => {
  const files = mem() as FileServer;
  await using it = await rig(files);
  await using file = await it.here.create("/file", 0o644, O.RDWR);
  await assert.rejects(it.swap(mem() as FileServer), /"file" is open, and the new process cannot open it/);
  assert.equal(await file.write(0, bytes("text")), 4);

  await (await it.direct(files)).remove("/file");
  await it.here.writeFile("/other", "");
  let isSwapped = false;
  const swapping = it.swap(files).then(() => isSwapped = true);
  for (let i = 0; i < 50; i++) assert.equal(text(await file.readBytes(0, 10)), "text");
  assert.ok(!isSwapped);
  await file.close();
  await swapping;
});

Deno.test("Handover: a write that is flushed without an answer fails, and is not sent again", async () => {
  const files = mem() as FileServer;
  let writes = 0;
  await using it = await rig({
    ...files,
    write: (
      _node,
      _handle,
      _offset,
      _data,
      call,
    ) => (writes++, orAborted(new Promise<never>(() => {}), call.signal)),
  }, 0);
  await using file = await it.here.create("/mail", 0o644, O.WRONLY | O.APPEND);
  const failing = assert.rejects(file.write(0, bytes("text")), { code: "EIO" });
  await until("the write has arrived", () => writes === 1);
  await Promise.all([it.swap(files), failing]);
  assert.equal(await it.here.readText("/mail"), "");
});
