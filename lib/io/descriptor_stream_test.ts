import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { nextTick } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { AF_UNIX, c, SOCK_STREAM } from "../../os/libc/mod.ts";
import { DescriptorStream } from "./descriptor_stream.ts";

function pair(): DescriptorStream[] {
  const fds = new Int32Array(2);
  assert.equal(c.socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
  return [...fds].map((fd) => new DescriptorStream(fd));
}

Deno.test("DescriptorStream: a slow reader with small buffers gets every byte, and then the end", async () => {
  const [near, far] = pair();
  const sent = new Uint8Array(randomBytes(1 << 20));
  const writing = far.write(sent).then(() => far.close());
  const received = new Uint8Array(2 * sent.length);
  let at = 0;
  for (let i = 0;; i++) {
    const count = await near.read(received.subarray(at, at + 5 ** (i % 9)));
    if (count === null) break;
    at += count;
    if (i % 7 === 0) await sleep(0);
  }
  await writing;
  assert.deepEqual(received.subarray(0, at), sent);
  assert.equal(await near.read(received), null);
  near.close();
});

Deno.test("DescriptorStream: is freed when it is closed just after the other end", async () => {
  const stream = await (async () => {
    const [near, far] = pair();
    far.close();
    assert.equal(await near.read(new Uint8Array(1)), null);
    await new Promise((next) => nextTick(next));
    near.close();
    return new WeakRef(near);
  })();
  setFlagsFromString("--expose-gc");
  for (let tries = 0; stream.deref(); tries++) {
    assert.ok(tries < 20, "it is still reachable");
    // `deref` keeps its target alive until the next turn.
    await sleep(1);
    runInNewContext("gc")();
  }
});
