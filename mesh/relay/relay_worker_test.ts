import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { setTimeout as sleep } from "node:timers/promises";
import type { Duplex } from "../../9p/mod.ts";
import { assertBytes } from "../../tests/assert_bytes.ts";
import { assertTook, until } from "../../tests/slowness.ts";
import { newSecretKey, signerOf } from "../member/mod.ts";
import { WINDOW_BYTES } from "./messages.ts";
import { children } from "../../supervisor/mod.ts";
import { PortStream, RelayWorker } from "./mod.ts";

/** Two ends of a stream, which stands for a connection between two members. */
function pipe(): [Duplex, Duplex] {
  const { port1, port2 } = new MessageChannel();
  return [new PortStream(port1), new PortStream(port2)];
}

interface Member extends Disposable {
  readonly key: string;
  readonly worker: RelayWorker;
  readonly incoming: { key: string; stream: PortStream }[];
}

function member(): Member {
  const secret = newSecretKey();
  const incoming: Member["incoming"] = [];
  const worker = new RelayWorker({
    secret,
    onStream: (key, stream) => incoming.push({ key, stream }),
    onFail: (reason) => assert.equal(reason, "killed on request"),
  });
  return { key: signerOf(secret).key, worker, incoming, [Symbol.dispose]: () => worker.close() };
}

function join(dialler: Member, other: Member): Duplex {
  const [near, far] = pipe();
  dialler.worker.carry(other.key, true, near);
  other.worker.carry(dialler.key, false, far);
  return near;
}

function pattern(length: number): Uint8Array {
  return new Uint8Array(Buffer.alloc(length, Uint8Array.from({ length: 251 }, (_, i) => i + 1)));
}

async function writeAndClose(stream: Duplex, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await stream.write(bytes.subarray(at, at + 100_000));
  stream.close();
}

async function readAll(stream: Duplex, ...before: Uint8Array[]): Promise<Uint8Array> {
  const parts = [...before];
  const part = new Uint8Array(300_000);
  for (let count; (count = await stream.read(part)) !== null;) parts.push(part.slice(0, count));
  return Buffer.concat(parts);
}

Deno.test("RelayWorker: two members reach each other through a third one, and know who the other one is", async () => {
  using relay = member();
  using a = member();
  using b = member();
  join(a, relay);
  const cable = join(b, relay);
  await assert.rejects(a.worker.connect(relay.key, b.key), /No way through another member/);
  await b.worker.reserve(relay.key);
  const stream = await a.worker.connect(relay.key, b.key);
  await until("it has come", () => b.incoming.length === 1);
  const [{ key, stream: other }] = b.incoming;
  assert.equal(key, a.key);

  const sent = pattern(5 * WINDOW_BYTES);
  const start = performance.now();
  const [got] = await Promise.all([readAll(other), writeAndClose(stream, sent)]);
  assertTook(performance.now() - start, 2000, "5 MiB");
  assertBytes(got, sent);

  // The connection to the relay is lost and made again. In a node, the heartbeat would detect the loss.
  cable.close();
  await assert.rejects(a.worker.connect(relay.key, b.key), /No way/);
  join(b, relay);
  await b.worker.reserve(relay.key);
  (await a.worker.connect(relay.key, b.key)).close();

  // Several relays at once.
  join(b, a);
  await Promise.all([a.worker.reserve(relay.key), b.worker.reserve(relay.key), b.worker.reserve(a.key)]);

  // A killed Worker takes its streams with it, and its successor relays again.
  const child = children.get("relay")!;
  child.send("kill");
  await child.stopped();
  await until("the streams have ended", () => relay.worker.carried === 0);
  join(a, relay);
  join(b, relay);
  await b.worker.reserve(relay.key);
  (await a.worker.connect(relay.key, b.key)).close();
  relay.worker.rest();
  await until("it rests", () => child.state.phase.name === "resting");
  assert.equal(child.state.restarts, 1);
});

Deno.test("RelayWorker: a slow reader loses nothing", async (t) => {
  using relay = member();
  using a = member();
  using b = member();
  join(a, relay);
  join(b, relay);
  await b.worker.reserve(relay.key);
  const open = async () => {
    const near = await a.worker.connect(relay.key, b.key);
    await until("it has come", () => b.incoming.length === 1);
    return [near, b.incoming.pop()!.stream];
  };
  const untilQuiet = (stream: PortStream) =>
    until("nothing more comes", () => performance.now() - stream.heardAt > 500);

  await t.step("the end comes while it does not read", async () => {
    const [near, far] = await open();
    // The first part fills its window. The second one stays in libp2p, and the end arrives behind it.
    const sent = pattern(WINDOW_BYTES + 1000);
    for (let at = 0; at < WINDOW_BYTES;) at += await near.write(sent.subarray(at, WINDOW_BYTES));
    await untilQuiet(far);
    await writeAndClose(near, sent.subarray(WINDOW_BYTES));
    await sleep(300);
    assertBytes(await readAll(far), sent);
  });

  await t.step("it reads a little and stops again: the writer waits", async () => {
    const [near, far] = await open();
    const sent = pattern(10 * WINDOW_BYTES);
    let hasWritten = false;
    const writing = writeAndClose(near, sent).finally(() => hasWritten = true);
    writing.catch(() => {});
    await untilQuiet(far);
    // Each of these lets libp2p go on, and what it has held fills the window again at once.
    const parts: Uint8Array[] = [];
    for (let total = 0; total < WINDOW_BYTES;) {
      const part = new Uint8Array(100_000);
      parts.push(part.subarray(0, (await far.read(part))!));
      total += parts.at(-1)!.length;
      await sleep(20);
    }
    await sleep(1500);
    assert.ok(!hasWritten, "The writer is held back");
    assertBytes(await readAll(far, ...parts), sent);
    await writing;
  });
});
