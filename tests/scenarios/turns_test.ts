/** Many clients that read much at once: the event loop goes round between them, so that small requests are served. */
import assert from "node:assert/strict";
import type { FileServer, RequestContext } from "../../9p/mod.ts";
import { serveHere } from "../support/in_process.ts";
import { connect } from "../support/connect.ts";
import { MIB, sleep } from "../support/process.ts";
import { RawClient } from "../support/raw_client.ts";

const CLIENTS = 40;
const MSIZE = 8 * MIB + 24;
/** What reads may copy in one turn, and what each that comes after that may still have. */
const TURN_BYTES = 8 * MIB;
const SHORT_BYTES = 64 * 1024;

Deno.test("40 clients read 8 MiB at once: one turn of the event loop copies a part of it", async () => {
  let inTurn = 0;
  let most = 0;
  const counting = (tree: FileServer): FileServer => ({
    ...tree,
    read(node: unknown, handle: unknown, offset: number, into: Uint8Array, call: RequestContext) {
      if (inTurn === 0) setImmediate(() => inTurn = 0);
      const read = tree.read!(node, handle, offset, into, call);
      if (typeof read === "number") inTurn += read;
      most = Math.max(most, inTurn);
      return read;
    },
  } as FileServer);
  await using served = await serveHere({ wrap: counting });
  const owner = await connect(served.socket, { msize: MSIZE });
  const data = await owner.walk(owner.root, "data");
  await owner.put(data, "large", Uint8Array.from({ length: 8 * MIB }, (_, i) => i >> 12));
  const clients = await Promise.all(
    Array.from({ length: CLIENTS }, async () => {
      const client = await RawClient.dial(served.socket, MSIZE);
      await client.open("data", "large");
      return client;
    }),
  );
  for (let round = 0; round < 3; round++) {
    const asked = { fid: clients[0].file, offset: 0, count: 8 * MIB };
    await Promise.all(clients.map((client) => client.send("Tread", asked)));
    for (const reply of await Promise.all(clients.map((client) => client.receive()))) {
      assert.ok(reply.kind === "Rread" && reply.data.byteLength >= 4096);
      assert.ok(reply.data.every((byte, i) => byte === ((i >> 12) & 255)));
    }
  }
  console.log(`at most ${(most / MIB).toFixed(1)} MiB in one turn`);
  assert.ok(most <= TURN_BYTES + CLIENTS * SHORT_BYTES, `${most} bytes in one turn`);
  // A client that is alone gets all of it. The pause starts a new turn of the event loop.
  await sleep(5);
  const fid = await owner.walk(data, "large");
  await owner.open(fid, "r");
  assert.equal((await owner.read(fid, 0, 8 * MIB)).byteLength, 8 * MIB);
  for (const client of clients) client.close();
  owner.wire.close();
});
