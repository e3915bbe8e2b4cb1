import assert from "node:assert/strict";
import { setImmediate as turn } from "node:timers/promises";
import { type Duplex, NineError } from "../../../9p/mod.ts";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { readExactly } from "../tls/mod.ts";
import { ResumableStream } from "./resumable_stream.ts";
import { BEAT_MS, ResumableStreams, RESUME_TIMEOUT_MS } from "./resumable_streams.ts";

/** Two nodes, whose time the test advances. */
class Pair implements Disposable {
  isCut = false;
  isRelayed = false;
  isOlder = false;
  served: Duplex | undefined;
  readonly here = this.node();
  there = this.node();

  node(): ResumableStreams {
    return new ResumableStreams({
      isRelayed: () => this.isRelayed,
      silentMs: () => Infinity,
      connect: (key, kind) =>
        Promise.try(() => {
          if (this.isCut) throw new NineError("EHOSTUNREACH", "cut");
          if (this.isOlder && kind.startsWith("resume")) throw new NineError("EOPNOTSUPP", "no such kind");
          let isDead = false;
          const [near, duplex] = duplexPair().map((end) => ({
            ...end,
            isRelayed: this.isRelayed,
            write: (bytes: Uint8Array) => {
              isDead ||= this.isCut;
              return isDead ? Promise.resolve(bytes.length) : end.write(bytes);
            },
          }));
          this.served = this.there.take({ key, kind, duplex })?.duplex ?? this.served;
          return near;
        }),
    });
  }

  async open(kind = "9p"): Promise<ResumableStream> {
    return await this.here.open("key", kind).finally(turn) as ResumableStream;
  }

  async pass(ms: number, isCut = false): Promise<void> {
    for (this.isCut = isCut; ms > 0; ms -= BEAT_MS) {
      for (const node of [this.here, this.there]) node.beat();
      await turn();
    }
  }

  [Symbol.dispose](): void {
    for (const node of [this.here, this.there]) node.allow(new Set());
  }
}

Deno.test("a stream outlasts a minute's cut, and only a job's files a much longer one", async () => {
  using pair = new Pair();
  const files = await pair.open("cpu 1");
  const tree = await pair.open();
  const absences: boolean[] = [];
  tree.absence.subscribe((isAbsent) => absences.push(isAbsent));
  await pair.pass(2 * RESUME_TIMEOUT_MS);
  await pair.pass(60_000, true);
  await tree.write(Uint8Array.of(7));
  await pair.pass(5000);
  assert.deepEqual([absences, await readExactly(pair.served!, 1)], [[true, false], Uint8Array.of(7)]);
  await pair.pass(RESUME_TIMEOUT_MS + 1000, true);
  assert.deepEqual([files.hasEnded, tree.hasEnded], [false, true]);
  pair.here.allow(new Set(["other"]));
  assert.ok(files.hasEnded, "a removed member's streams end at once");
});

Deno.test("a close during a cut arrives afterwards, without the bytes that were given up", async () => {
  using pair = new Pair();
  const stream = await pair.open();
  await pair.pass(5000, true);
  await stream.write(Uint8Array.of(7));
  stream.close();
  await pair.pass(2000);
  assert.deepEqual([stream.hasEnded, await pair.served!.read(new Uint8Array(1))], [true, null]);
});

Deno.test("a stream leaves the relay, and ends when its other end has restarted", async () => {
  using pair = new Pair();
  pair.isRelayed = true;
  const stream = await pair.open();
  pair.isRelayed = false;
  pair.here.move("key");
  await turn();
  assert.equal(Reflect.get(stream.carrier!, "isRelayed"), false);
  pair.there.allow(new Set());
  pair.there = pair.node();
  await pair.pass(2000);
  assert.ok(stream.hasEnded);
});

Deno.test("a stream ends within two seconds if its other end was killed, and waits after a mere reset", async () => {
  for (const isOrphaned of [true, false]) {
    using pair = new Pair();
    const stream = await pair.open();
    Object.assign(stream.carrier!, { isOrphaned });
    pair.isCut = true;
    pair.there.allow(new Set());
    await turn();
    await pair.pass(2000, true);
    assert.equal(stream.hasEnded, isOrphaned);
  }
});

Deno.test("a sync is paced only on a relay", async () => {
  using pair = new Pair();
  for (pair.isRelayed of [false, true]) {
    assert.equal(await pair.open("sync 1") instanceof ResumableStream, pair.isRelayed);
  }
});

Deno.test("an older node gets a plain stream", async () => {
  using pair = new Pair();
  pair.isOlder = true;
  assert.ok(!(await pair.open() instanceof ResumableStream));
});
