import assert from "node:assert/strict";
import { slow } from "../../../tests/support/form.ts";
import { until } from "../../../tests/support/slowness.ts";
import { echo, introduce, testNet } from "./testing/nets.ts";
import type { PeerStream } from "./mod.ts";
import { errno } from "../../../tests/support/errno.ts";

const bytesOf = (text: string) => new TextEncoder().encode(text);

async function read({ duplex }: Pick<PeerStream, "duplex">): Promise<string | null> {
  const bytes = new Uint8Array(100);
  const count = await duplex.read(bytes);
  return count === null ? null : new TextDecoder().decode(bytes.subarray(0, count));
}

Deno.test("connect: each end knows who the other one is, and bytes go both ways", async () => {
  await using a = testNet();
  await using b = testNet();
  introduce(a.net, b.net);
  const duplex = await a.net.connect(b.net.key, "sync 7f");
  const [stream] = b.streams;
  assert.equal(stream.key, a.net.key);
  assert.equal(stream.kind, "sync 7f");
  await duplex.write(bytesOf("from a"));
  assert.equal(await read(stream), "from a");
  await stream.duplex.write(bytesOf("from b"));
  assert.equal(await read({ duplex }), "from b");
  await stream.duplex.write(bytesOf("last words"));
  stream.duplex.close();
  assert.equal(await read({ duplex }), "last words");
  assert.equal(await read({ duplex }), null);
});

Deno.test("connect: replies in two writes do not wait for each other", async () => {
  await using a = testNet();
  await using b = testNet({
    async onStream({ duplex }) {
      const bytes = new Uint8Array(2);
      while (await duplex.read(bytes) !== null) {
        await duplex.write(bytes.subarray(0, 1));
        await duplex.write(bytes.subarray(1));
      }
    },
  });
  introduce(a.net, b.net);
  const duplex = await a.net.connect(b.net.key, "9p");
  const times: number[] = [];
  for (let i = 0; i < 50; i++) {
    const start = performance.now();
    await duplex.write(new Uint8Array(2));
    for (let got = 0; got < 2;) got += (await duplex.read(new Uint8Array(2)))!;
    times.push(performance.now() - start);
  }
  // Nagle's delay would make it 40 ms each time, however idle the machine is.
  times.sort((x, y) => x - y);
  assert.ok(times[5] < 20, `${times[5]} ms`);
});

Deno.test("connect: refuses an address at which another key answers", async () => {
  await using a = testNet();
  await using b = testNet();
  await using mallory = testNet();
  introduce(a.net, b.net, mallory.net);
  await using c = testNet();
  c.net.allow([b.net.key]);
  c.net.learn(b.net.key, mallory.net.addresses());
  await assert.rejects(c.net.connect(b.net.key, "9p"), errno("EACCES"));
  assert.equal(mallory.streams.length, 0);
  // The right one among several is found.
  c.net.learn(b.net.key, b.net.addresses());
  b.net.allow([c.net.key]);
  (await c.net.connect(b.net.key, "9p")).close();
});

Deno.test("connect: a stranger may join, and nothing else", async () => {
  await using a = testNet();
  await using stranger = testNet();
  stranger.net.allow([a.net.key]);
  stranger.net.learn(a.net.key, a.net.addresses());
  await assert.rejects(stranger.net.connect(a.net.key, "9p"), (thrown: Error) => {
    assert.match(thrown.message, /no member/);
    return errno("EACCES")(thrown);
  });
  assert.equal(a.streams.length, 0);
  const joining = await stranger.net.connect(a.net.key, "join");
  await until("the stream has come", () => a.streams.length === 1);
  // Changes of the membership do not affect a join.
  a.net.allow([]);
  await joining.write(bytesOf("let me in"));
  assert.equal(await read(a.streams[0]), "let me in");
});

Deno.test("allow: a removed member loses its open streams, at once and on both ends", async () => {
  await using a = testNet();
  await using b = testNet();
  await using c = testNet();
  introduce(a.net, b.net, c.net);
  const fromB = await b.net.connect(a.net.key, "9p");
  const fromC = await c.net.connect(a.net.key, "9p");
  const toB = await a.net.connect(b.net.key, "9p");
  await until("both have come", () => a.streams.length === 2 && b.streams.length === 1);
  a.net.allow([c.net.key]);
  assert.equal(await read({ duplex: fromB }), null);
  assert.equal(await read({ duplex: toB }), null);
  assert.equal(await read(b.streams[0]), null);
  await assert.rejects(b.net.connect(a.net.key, "9p"), errno("EACCES"));
  await assert.rejects(a.net.connect(b.net.key, "9p"), errno("EACCES"));
  echo(a.streams.find(({ key }) => key === c.net.key)!);
  await fromC.write(bytesOf("still here"));
  assert.equal(await read({ duplex: fromC }), "still here");
});

Deno.test("connect: says why it fails, and gives up when told to", async () => {
  await using a = testNet();
  await using b = testNet();
  a.net.allow([b.net.key]);
  await assert.rejects(a.net.connect(b.net.key, "9p"), errno("EHOSTUNREACH"));
  const silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  a.net.learn(b.net.key, [`tcp!127.0.0.1!${silent.addr.port}`, "nonsense", "unix!/tmp/x"]);
  const accepted = silent.accept();
  await assert.rejects(
    a.net.connect(b.net.key, "9p", AbortSignal.timeout(50)),
    (thrown: Error) => thrown.name === "TimeoutError",
  );
  (await accepted).close();
  silent.close();
  await assert.rejects(a.net.connect(b.net.key, "9p"), errno("EHOSTUNREACH"));
  await a.net.close();
  await assert.rejects(a.net.connect(b.net.key, "9p"), errno("ENOTCONN"));
});

slow.test("connect: reaches a member that can only dial out, and gets its reason for declining", async () => {
  await using a = testNet();
  await using behind = testNet({ listen: [], onStream: echo });
  for (const { net } of [a, behind]) net.allow([a.net.key, behind.net.key]);
  behind.net.learn(a.net.key, a.net.addresses());
  await until("they are connected", () => a.net.peers()[0].way === "direct", 15_000);
  const duplexes = await Promise.all(Array.from({ length: 20 }, () => a.net.connect(behind.net.key, "9p")));
  for (const duplex of duplexes) {
    await duplex.write(bytesOf("hello"));
    assert.equal(await read({ duplex }), "hello");
  }
  // A stream that was dialled back is cut off like any other.
  behind.net.allow([]);
  assert.equal(await read({ duplex: duplexes[0] }), null);
});
