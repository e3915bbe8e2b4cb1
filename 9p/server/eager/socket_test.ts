import assert from "node:assert/strict";
import { assertBytes } from "../../../tests/support/assert_bytes.ts";
import { hammer, pair, TGETATTR } from "./testing/peers.ts";
import { Attention } from "./attention.ts";
import { EagerSocket } from "./socket.ts";
import { Descriptor } from "./descriptor.ts";
import { eventually } from "../../../tests/support/slowness.ts";
import { recordLatency } from "../../../tests/support/record_latency.ts";

const ignore = !Descriptor.isPossible;

/** An attention that polls from the first turn that may, however slowly a busy machine lets the client ask. */
function polling(): Attention {
  const attention = new Attention(Infinity);
  Object.defineProperty(attention.trial, "polls", { get: () => true, set: () => {} });
  return attention;
}

/** Answers every read with what it brought, until the end. */
async function echo(socket: EagerSocket): Promise<void> {
  const into = new Uint8Array(16384);
  for (let count; (count = await socket.read(into)) !== null;) {
    for (let sent = 0; sent < count;) sent += await socket.write(into.subarray(sent, count));
  }
}

/** One request and its reply. */
async function turn(client: Deno.TcpConn): Promise<void> {
  await client.write(TGETATTR);
  const into = new Uint8Array(64);
  for (let got = 0; got < TGETATTR.length;) got += await client.read(into) ?? assert.fail("The end came");
}

Deno.test({
  name: "EagerSocket carries every byte in order while it polls, and ends when the client does",
  ignore,
  async fn() {
    using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const child = hammer(listener.addr.port, 300);
    const socket = new EagerSocket(await listener.accept(), polling());
    await echo(socket);
    socket.close();
    assert(Number(new TextDecoder().decode((await child.output()).stdout)) > 0);
  },
});

Deno.test({
  name: "EagerSocket.write ends a long reply that the kernel took in part",
  ignore,
  async fn() {
    const [server, client] = await pair();
    const socket = new EagerSocket(server, polling());
    const serving = echo(socket);
    const long = new Uint8Array(8 << 20).map((_, i) => i * 7);
    for (let i = 0; i < 300; i++) await turn(client);
    const sending = (async () => {
      for (let sent = 0; sent < long.length;) sent += await client.write(long.subarray(sent));
      await client.closeWrite();
    })();
    // The client reads late, so that the buffers fill. The send may block until it reads.
    await Promise.race([sending, new Promise((wake) => setTimeout(wake, 300))]);
    const got = new Uint8Array(long.length);
    let length = 0;
    for (let count; length < long.length && (count = await client.read(got.subarray(length))) !== null;) {
      length += count;
    }
    assert.equal(length, long.length);
    assertBytes(got, long);
    await sending;
    await serving;
    socket.close();
    client.close();
  },
});

Deno.test({
  name: "EagerSocket.close ends a read that waits, and later reads and writes fail",
  ignore,
  async fn() {
    const [server, client] = await pair();
    const socket = new EagerSocket(server, polling());
    const reading = socket.read(new Uint8Array(64));
    socket.close();
    await assert.rejects(reading);
    await assert.rejects(socket.read(new Uint8Array(64)));
    await assert.rejects(socket.write(TGETATTR));
    client.close();
  },
});

Deno.test({
  name: "EagerSocket leaves timers and a second client their turn while one client hammers",
  ignore,
  async fn() {
    using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const attention = polling();
    const child = hammer(listener.addr.port, 600_000);
    const socket = new EagerSocket(await listener.accept(), attention);
    // The connection may be reset when the client is killed.
    const serving = echo(socket).catch(() => assert.ok(isKilled));
    let isKilled = false;
    await eventually(() => socket.isEager, "the socket polls");
    const late: number[] = [];
    for (const end = performance.now() + 500; performance.now() < end;) {
      const start = performance.now();
      // The delay of this timer is what is measured.
      await new Promise((wake) => setTimeout(wake, 1));
      late.push(performance.now() - start);
    }
    const connecting = Deno.connect({ hostname: "127.0.0.1", port: listener.addr.port });
    const [server, client] = await Promise.all([listener.accept(), connecting]);
    client.setNoDelay();
    const second = new EagerSocket(server, attention);
    const servingSecond = echo(second);
    const waited: number[] = [];
    for (const end = performance.now() + 400; performance.now() < end;) {
      const start = performance.now();
      await turn(client);
      waited.push(performance.now() - start);
      // This client is the one that asks only now and then.
      await new Promise((wake) => setTimeout(wake, 15));
    }
    client.close();
    isKilled = true;
    child.kill();
    await Promise.all([serving, servingSecond, child.output()]);
    socket.close();
    second.close();
    // Starving shows in every turn, and a busy machine only in some.
    recordLatency("median beside a polled client", Math.max(percentile(late, 0.5), percentile(waited, 0.5)));
  },
});

Deno.test("Attention.isAlone is false for a while after another socket was active", async () => {
  const attention = new Attention();
  const one = await pair();
  const two = await pair();
  const first = new EagerSocket(one[0], attention);
  const second = new EagerSocket(two[0], attention);
  attention.note(first, 100);
  assert.deepEqual([attention.isAlone(first, 105), attention.isAlone(first, 111)], [false, true]);
  attention.note(second, 112);
  attention.note(first, 113);
  assert.deepEqual([attention.isAlone(first, 120), attention.isAlone(first, 124)], [false, true]);
  for (const conn of [...one, ...two]) conn.close();
});

function percentile(times: number[], share: number): number {
  return times.toSorted((a, b) => a - b)[Math.floor(times.length * share)];
}
