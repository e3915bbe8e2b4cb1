/** Servers and clients that break the rules of page exchange, played frame by frame. */
import assert from "node:assert/strict";
import { type Duplex, O, Reader, RemoteFile } from "../../9p/mod.ts";
import { codecOf, NOTAG, PAGED_VERSION } from "../../9p/wire/codec.ts";
import type { Body, Message, MessageName } from "../../9p/wire/messages.ts";
import { Writer } from "../../9p/wire/writer.ts";
import { PAGE_BYTES } from "../../lib/pages/page.ts";
import { mem } from "../../servers/mem/mod.ts";
import { POOL_PAGES } from "../../lib/supervisor/pages/layout.ts";
import { Instance, pattern, serve, socketPair } from "./rig.ts";

const codec = codecOf(PAGED_VERSION);
const QID = { type: 0, version: 1, path: 1 };

class Player {
  constructor(readonly duplex: Duplex) {}

  async send<K extends MessageName>(name: K, tag: number, body: Body<K>): Promise<void> {
    const out = new Writer();
    codec.encode(out, name, tag, body);
    await this.duplex.write(out.written());
  }

  async next<K extends MessageName>(name: K): Promise<Message<K>> {
    const head = new DataView((await this.#read(7)).buffer);
    const body = await this.#read(head.getUint32(0, true) - 7);
    const from = new Reader(body).window(0, body.byteLength);
    const message = codec.decode(head.getUint8(4), head.getUint16(5, true), from)!;
    assert.equal(message.kind, name);
    return message as Message<K>;
  }

  async #read(count: number): Promise<Uint8Array<ArrayBuffer>> {
    const bytes = new Uint8Array(count);
    for (let done = 0; done < count;) done += (await this.duplex.read(bytes.subarray(done)))!;
    return bytes;
  }
}

/** An open file of a server that the test plays. */
async function played(instance: Instance): Promise<{ server: Player; file: RemoteFile }> {
  const server = new Player(instance.serverEnd);
  const starting = instance.client();
  const { msize, version } = await server.next("Tversion");
  await server.send("Rversion", NOTAG, { msize, version });
  const opening = new RemoteFile(await starting, 1, QID).open(O.RDWR);
  await server.send("Rlopen", (await server.next("Tlopen")).tag, { qid: QID, iounit: 0 });
  return { server, file: await opening };
}

Deno.test("a count beyond the request fails that request alone", async () => {
  await using instance = new Instance();
  const { server, file } = await played(instance);
  for (const count of [50_001, PAGE_BYTES + 1, 2 ** 32 - 1]) {
    const read = assert.rejects(file.readBytes(0, 50_000), { code: "EPROTO" });
    await server.send("Rpread", (await server.next("Tpread")).tag, { count });
    await read;
    const write = assert.rejects(file.write(0, new Uint8Array(50_000)), { code: "EPROTO" });
    await server.send("Rpwrite", (await server.next("Tpwrite")).tag, { count });
    await write;
  }
  assert.equal(file.client.end, undefined);
  await instance.holds(0, 0);
});

const BREACHES: Record<string, (server: Player, tag: number) => Promise<unknown>> = {
  "gives a page twice": (server, tag) =>
    Promise.all([0, 1].map(() => server.send("Rpread", tag, { count: 1 }))),
  "gives a page that it never had": (server) => server.send("Rpread", 999, { count: 1 }),
  "gives the reply of another request": (server, tag) => server.send("Rpwrite", tag, { count: 1 }),
  "names a page itself": (server, tag) =>
    server.send("Tpread", tag, { fid: 1, offset: 0, count: 1, page: 99 }),
};

for (const [what, breach] of Object.entries(BREACHES)) {
  Deno.test(`a server that ${what} loses its connection and its pages`, async () => {
    await using instance = new Instance();
    const { server, file } = await played(instance);
    const reads = Promise.allSettled([file.readBytes(0, PAGE_BYTES), file.readBytes(0, PAGE_BYTES)]);
    await breach(server, (await server.next("Tpread")).tag);
    assert.equal((await file.client.ended).code, "EPROTO");
    assert.equal((await reads)[1].status, "rejected");
    await instance.holds(0, 0);
  });
}

Deno.test("a server that writes after giving does not change bytes that the node has copied", async () => {
  await using instance = new Instance();
  const { server, file } = await played(instance);
  const reading = file.readBytes(0, 50_000);
  const { tag, page } = await server.next("Tpread");
  const { bytes } = instance.serverEnd.pages!.accept(page);
  bytes.set(pattern(50_000));
  await server.send("Rpread", tag, { count: 50_000 });
  const read = await reading;
  bytes.fill(0xff);
  assert.deepEqual(read, pattern(50_000));
});

Deno.test("a server refuses a page that does not exist, and a count beyond a page", async () => {
  await using instance = new Instance();
  serve(mem(), instance.serverEnd);
  const client = await instance.client();
  const request = { fid: 1, offset: 0, count: 1, page: 0 };
  await assert.rejects(client.rpc("Tpread", { ...request, page: POOL_PAGES }), { code: "EPROTO" });
  await assert.rejects(client.rpc("Tpwrite", { ...request, count: PAGE_BYTES + 1 }), { code: "EPROTO" });
  // The second shows that the first gave its page back.
  for (const name of ["Tpread", "Tpwrite"] as const) {
    await assert.rejects(client.rpc(name, request), { code: "EBADF" });
  }
});

Deno.test("a client that shares no pages gets neither their version nor their messages", async () => {
  const [near, far] = socketPair();
  const connection = serve(mem(), far);
  const client = new Player(near);
  await client.send("Tversion", NOTAG, { msize: 8192, version: PAGED_VERSION });
  assert.equal((await client.next("Rversion")).version, "9P2000.L");
  await client.send("Tpread", 1, { fid: 1, offset: 0, count: 1, page: 0 });
  assert.equal((await client.next("Rlerror")).ecode, 95);
  near.close();
  await connection.stop();
});
