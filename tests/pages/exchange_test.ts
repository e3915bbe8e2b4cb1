import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import {
  Client,
  dial,
  type Duplex,
  type FileServer,
  NineError,
  O,
  type RemoteFile,
  Tree,
} from "../../9p/mod.ts";
import { PAGE_BYTES } from "../../lib/pages/page.ts";
import { mem } from "../../servers/mem/mod.ts";
import { remote } from "../../servers/remote/mod.ts";
import { POOL_PAGES } from "../../lib/supervisor/pages/layout.ts";
import { until } from "../support/slowness.ts";
import { Instance, pattern, serve, socketPair } from "./rig.ts";

const DATA = pattern(PAGE_BYTES);

async function fileOf(client: Client): Promise<RemoteFile> {
  const tree = await Tree.attach(client);
  await tree.writeFile("/file", DATA);
  return await (await tree.root.walk(["file"])).open(O.RDWR);
}

/** `mem`, with some functions replaced. They get the original. */
function memWith(change: (inner: Required<FileServer>) => Partial<FileServer>): FileServer {
  const inner = mem() as Required<FileServer>;
  return { ...inner, ...change(inner) };
}

/** `mem`, whose reads wait until `go` is called. */
function slowMem(): { server: FileServer; go(): void; views: Uint8Array[] } {
  const gate = Promise.withResolvers<void>();
  const views: Uint8Array[] = [];
  const server = memWith((inner) => ({
    async read(node, handle, offset, into, call) {
      const own = new Uint8Array(into.byteLength);
      views.push(into);
      await gate.promise;
      return own.subarray(0, inner.read(node, handle, offset, own, call) as number);
    },
  }));
  return { server, go: gate.resolve, views };
}

Deno.test("large reads and writes avoid the socket, and small ones use it", async () => {
  await using instance = new Instance();
  serve(mem(), instance.serverEnd);
  const file = await fileOf(await instance.client());
  assert.deepEqual(await file.readBytes(0, PAGE_BYTES), DATA);
  assert.deepEqual(await file.readBytes(PAGE_BYTES - 5, PAGE_BYTES), DATA.subarray(-5));
  const into = new Uint8Array(2 * PAGE_BYTES);
  assert.equal(await file.read(7, into), PAGE_BYTES - 7);
  assert.deepEqual(into.subarray(0, PAGE_BYTES - 7), DATA.subarray(7));
  assert.equal(await file.read(PAGE_BYTES, into), 0);
  assert.ok(instance.socketBytes < 2000, `${instance.socketBytes}`);
  assert.deepEqual(await file.readBytes(0, 100), DATA.subarray(0, 100));
  assert.equal(instance.pools.counts().exchanged, 5);
  await instance.holds(0, 0);
});

Deno.test("a server's views of its pages are empty once it has answered", async () => {
  await using instance = new Instance();
  const views: Uint8Array[] = [];
  const server = memWith((inner) => ({
    read(node, handle, offset, into, call) {
      views.push(into);
      if (offset === 1) throw new NineError("EPERM", "Refused");
      if (offset === 2) return Promise.reject(new NineError("EPERM", "Refused later"));
      if (offset === 3) return Promise.resolve(new Uint8Array(into.byteLength + 1));
      return inner.read(node, handle, offset, into, call);
    },
    write: (
      node,
      handle,
      offset,
      data,
      call,
    ) => (views.push(data), inner.write(node, handle, offset, data, call)),
  }));
  serve(server, instance.serverEnd);
  const file = await fileOf(await instance.client());
  await file.readBytes(0, PAGE_BYTES);
  await assert.rejects(file.readBytes(1, PAGE_BYTES), { code: "EPERM" });
  await assert.rejects(file.readBytes(2, PAGE_BYTES), { code: "EPERM" });
  await assert.rejects(file.readBytes(3, PAGE_BYTES), { code: "EIO" });
  assert.deepEqual(views.map((view) => view.byteLength), [0, 0, 0, 0, 0]);
  await instance.holds(0, 0);
});

Deno.test("a stream is read by pages only while its reads are large", async () => {
  await using instance = new Instance();
  serve(memWith((inner) => ({ qid: (node) => ({ ...inner.qid(node), version: 0 }) })), instance.serverEnd);
  const file = await fileOf(await instance.client());
  const byPage: boolean[] = [];
  for (const offset of [0, 1, PAGE_BYTES - 5, PAGE_BYTES - 5]) {
    const { exchanged } = instance.pools.counts();
    assert.deepEqual(await file.readBytes(offset, 65_536), DATA.subarray(offset, offset + 65_536));
    byPage.push(instance.pools.counts().exchanged > exchanged);
  }
  assert.deepEqual(byPage, [false, true, true, false]);
});

Deno.test("where one end has no pages, both speak plain 9P", async () => {
  await using instance = new Instance();
  serve(mem(), Object.assign(instance.serverEnd, { pages: undefined }));
  const client = await instance.client();
  assert.deepEqual(await (await fileOf(client)).readBytes(0, PAGE_BYTES), DATA);
  assert.equal(instance.pools.counts().exchanged, 0);
});

Deno.test("when the pool is exhausted, further requests go by the socket", async () => {
  await using instance = new Instance();
  const { server, go, views } = slowMem();
  serve(server, instance.serverEnd);
  const file = await fileOf(await instance.client());
  const reads = Array.from({ length: POOL_PAGES + 3 }, (_, at) => file.readBytes(at, 40_000));
  await until("all reads wait", () => views.length === reads.length);
  assert.equal(await file.write(0, DATA), PAGE_BYTES);
  go();
  for (const [at, read] of reads.entries()) assert.deepEqual(await read, DATA.subarray(at, at + 40_000));
  assert.equal(instance.pools.counts().refused, 4);
  await instance.holds(0, 0);
});

Deno.test("a flushed read gives its page back, and its late end does not touch it", async () => {
  await using instance = new Instance();
  const { server, go, views } = slowMem();
  serve(server, instance.serverEnd);
  const file = await fileOf(await instance.client());
  const aborter = new AbortController();
  const read = file.readBytes(0, PAGE_BYTES, aborter.signal);
  await until("the read waits", () => views.length === 1);
  await instance.holds(0, 1);
  aborter.abort();
  await assert.rejects(read, { name: "AbortError" });
  assert.equal(views[0].byteLength, 0);
  await instance.holds(0, 0);
  go();
  await assert.rejects(file.readBytes(0, PAGE_BYTES, aborter.signal), { name: "AbortError" });
  assert.deepEqual(await file.readBytes(5, PAGE_BYTES), DATA.subarray(5));
  await instance.holds(0, 0);
});

Deno.test("the page of an abandoned write stays the server's until it has answered", async () => {
  await using instance = new Instance();
  const gate = Promise.withResolvers<number>();
  const server = memWith((inner) => ({
    write: (node, handle, offset, data, call) =>
      offset === 1 ? gate.promise : inner.write(node, handle, offset, data, call),
  }));
  serve(server, instance.serverEnd);
  const file = await fileOf(await instance.client({ flushMs: 1 }));
  const aborter = new AbortController();
  const write = file.write(1, DATA, aborter.signal);
  aborter.abort();
  await assert.rejects(write, { code: "EINTR" });
  assert.deepEqual(await file.readBytes(0, PAGE_BYTES), DATA);
  assert.equal(instance.pools.counts().heldByServer, 1);
  gate.resolve(PAGE_BYTES);
  await instance.holds(0, 0);
});

Deno.test("the pages of a dead server are reclaimed", async () => {
  await using instance = new Instance();
  serve(slowMem().server, instance.serverEnd);
  const file = await fileOf(await instance.client());
  const reads = Promise.allSettled([0, 1, 2].map((at) => file.readBytes(at, PAGE_BYTES)));
  await instance.holds(0, 3);
  instance.kill();
  assert.deepEqual((await reads).map(({ status }) => status), ["rejected", "rejected", "rejected"]);
});

/** A client of a node that has mounted the instance. `front` may change the node's end of the client's socket. */
async function throughNode(
  instance: Instance,
  front = (duplex: Duplex) => duplex,
  change = (server: FileServer) => server,
) {
  const link = await instance.client();
  const mounted = remote(link);
  const [near, far] = socketPair();
  const connection = serve(change(mounted.server as FileServer), front(far));
  const client = await Client.start(near, { msize: PAGE_BYTES + 24 });
  return {
    file: await fileOf(client),
    mountEnded: link.ended,
    async [Symbol.asyncDispose]() {
      await client[Symbol.asyncDispose]();
      await connection.stop();
      await mounted.close();
    },
  };
}

Deno.test("replies from pages and other replies leave a node in order", async () => {
  await using instance = new Instance();
  serve(mem(), instance.serverEnd);
  await using node = await throughNode(instance);
  const counts = Array.from({ length: 60 }, (_, at) => [200_000, 100, 50_000, 300_000][at % 4]);
  const reads = counts.map((count, at) => node.file.readBytes(at, count));
  for (const [at, read] of reads.entries()) assert.deepEqual(await read, DATA.subarray(at, at + counts[at]));
  await instance.holds(0, 0);
});

for (const end of ["goes on", "breaks"]) {
  Deno.test(`a page outlives its server while a reply is sent from it, until the socket ${end}`, async () => {
    await using instance = new Instance();
    serve(mem(), instance.serverEnd);
    const gate = Promise.withResolvers<void>();
    await using node = await throughNode(instance, (duplex) => ({
      read: (into) => duplex.read(into),
      write: (bytes) =>
        bytes.byteLength === PAGE_BYTES ? gate.promise.then(() => duplex.write(bytes)) : duplex.write(bytes),
      close: () => duplex.close(),
    }));
    const read = node.file.readBytes(0, PAGE_BYTES);
    await instance.holds(1, 0);
    instance.kill();
    await node.mountEnded;
    assert.equal(instance.pools.counts().pools, 1);
    if (end === "breaks") gate.reject(new Error("The client has gone"));
    else gate.resolve();
    if (end === "breaks") await assert.rejects(read, { code: "ECONNRESET" });
    else assert.deepEqual(await read, DATA);
  });
}

Deno.test("a file server between client and mount keeps the bytes of its own reads, and leaks no page by failing", async () => {
  await using instance = new Instance();
  serve(mem(), instance.serverEnd);
  let kept: Uint8Array | undefined;
  await using node = await throughNode(instance, undefined, (inner) => ({
    ...inner,
    async read(node, handle, offset, into, call) {
      const read = await inner.read!(node, handle, offset, into, call) as Uint8Array;
      kept = await inner.read!(node, handle, 0, new Uint8Array(PAGE_BYTES), call) as Uint8Array;
      if (offset === 1) throw new NineError("EPERM", "Refused");
      return read;
    },
  }));
  assert.deepEqual(await node.file.readBytes(0, PAGE_BYTES), DATA);
  await assert.rejects(node.file.readBytes(1, PAGE_BYTES), { code: "EPERM" });
  await instance.holds(0, 0);
  assert.deepEqual(kept, DATA);
});

Deno.test("a client that reads no replies holds a part of the pool, until it is disconnected", async () => {
  await using instance = new Instance();
  serve(mem(), instance.serverEnd);
  await using mounted = remote(await instance.client());
  await using node = await served(mounted.server);
  const socket = await dial(node.address);
  const stall = Promise.withResolvers<null>();
  let isStalled = false;
  await using client = await Client.start(
    {
      read: (into) => isStalled ? stall.promise : socket.read(into),
      write: (bytes) => socket.write(bytes),
      close: () => (stall.resolve(null), socket.close()),
    },
    { msize: PAGE_BYTES + 24 },
  );
  const file = await fileOf(client);
  const { exchanged } = instance.pools.counts();
  isStalled = true;
  for (let i = 0; i < 24; i++) file.readBytes(0, PAGE_BYTES).catch(() => {});
  await until("all reads are answered", () => {
    const now = instance.pools.counts();
    return now.exchanged === exchanged + 24 && now.heldByServer === 0 && now.heldByNode <= POOL_PAGES / 2;
  });
  assert.ok(instance.pools.counts().heldByNode > 0);
  node.cut();
  await instance.holds(0, 0);
});
