/** A port that TLS and libp2p share. This relies on how Deno treats an accepted socket, so it must pass with each new Deno. */
import assert from "node:assert/strict";
import { c, MSG_DONTWAIT, MSG_NOSIGNAL } from "../../../os/libc/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { newSecretKey } from "../../membership/mod.ts";
import { dialDirect, Identity, Listener, Lobby, readExactly } from "./mod.ts";

const HELLO = new TextEncoder().encode("\x13/multistream/1.0.0\n\x07/noise\n");

/** How many sockets with this inode any epoll of the process watches. */
function watchersOf(fd: number): number {
  const inode = Number(Deno.readLinkSync(`/proc/self/fd/${fd}`).match(/\d+/)![0]).toString(16);
  return [...Deno.readDirSync("/proc/self/fdinfo")].filter(({ name }) => {
    try {
      return new RegExp(`^tfd:.* ino:${inode} `, "m").test(
        Deno.readTextFileSync(`/proc/self/fdinfo/${name}`),
      );
    } catch {
      return false;
    }
  }).length;
}

Deno.test("Listener: hands over a socket of libp2p untouched, and serves TLS beside it", async () => {
  const identity = new Identity(newSecretKey());
  const lobby = new Lobby({ total: 8, perHost: 8 });
  const handed: { fd: number; release(): void }[] = [];
  const listener = new Listener("127.0.0.1", 0, {
    identity,
    lobby,
    proofMs: 60_000,
    judge: () => undefined,
    take: (_key, _kind, stream) => stream.close(),
    report: ({ message }) => assert.fail(message),
    onLibp2p: (fd) => new Promise((release) => handed.push({ fd, release })),
  });
  const { port } = listener;
  for (const isLate of [false, true]) {
    using client = await Deno.connect({ hostname: "127.0.0.1", port });
    if (isLate) await until("the silent connection is in the lobby", () => lobby.size === 1);
    await client.write(HELLO);
    await until("it is handed over", () => handed.length === 1);
    const { fd, release } = handed.pop()!;
    await until("Deno has let go of it", () => watchersOf(fd) === 0);
    const bytes = new Uint8Array(100);
    assert.deepEqual(bytes.subarray(0, c.recv(fd, bytes, bytes.length, MSG_DONTWAIT)), HELLO);
    c.send(fd, Uint8Array.of(42), 1, MSG_NOSIGNAL);
    assert.deepEqual(await readExactly(client, 1), Uint8Array.of(42), "No alert of TLS comes first");
    release();
    assert.equal(await client.read(bytes), null);
    await until("the lobby is empty", () => lobby.size === 0);
  }
  const address = { net: "tcp", host: "127.0.0.1", port } as const;
  (await dialDirect(identity, address, identity.key, "9p", new AbortController().signal)).close();

  using silent = await Deno.connect({ hostname: "127.0.0.1", port });
  await until("the silent connection is in the lobby", () => lobby.size === 1);
  lobby.closeAll();
  assert.equal(await silent.read(new Uint8Array(1)), null);
  await listener.close();
});

Deno.test("Listener: hands over each socket of a burst untouched, and frees its port", async () => {
  const count = 300;
  const firstBytes: number[] = [];
  const listener = new Listener("127.0.0.1", 0, {
    identity: new Identity(newSecretKey()),
    lobby: new Lobby({ total: count, perHost: count }),
    proofMs: 60_000,
    judge: () => undefined,
    take: (_key, _kind, stream) => stream.close(),
    report: ({ message }) => assert.fail(message),
    onLibp2p(fd) {
      firstBytes.push(c.recv(fd, new Uint8Array(100), 100, MSG_DONTWAIT));
      return Promise.resolve();
    },
  });
  const address = { hostname: "127.0.0.1", port: listener.port };
  await Promise.all(Array.from({ length: count }, async () => {
    using client = await Deno.connect(address);
    await client.write(HELLO);
    assert.equal(await client.read(new Uint8Array(1)), null, "No alert of TLS comes");
  }));
  assert.deepEqual(firstBytes, Array(count).fill(HELLO.length));
  await listener.close();
  Deno.listen(address).close();
});
