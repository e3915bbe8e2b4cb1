/** How a listener treats non-members and misbehaving clients. */
import assert from "node:assert/strict";
import { amount } from "../../../tests/support/form.ts";
import { assertTook, slowness, until } from "../../../tests/support/slowness.ts";
import { newSecretKey } from "../../membership/mod.ts";
import { certificate, SERVER_NAME } from "./certificate.ts";
import { dialDirect, type TcpAddress } from "./dial.ts";
import { Identity } from "./identity.ts";
import { Listener } from "./listen.ts";
import { Lobby } from "./lobby.ts";
import { GREETING_BYTES, proof, readGreeting } from "./proof.ts";
import { readExactly, TlsStream } from "./tls_stream.ts";
import type { MemberStream } from "./stream.ts";

const PROOF_MS = 300;

interface Door extends AsyncDisposable {
  readonly identity: Identity;
  readonly lobby: Lobby;
  readonly address: TcpAddress;
  readonly taken: { key: string; kind: string; stream: MemberStream }[];
  readonly reports: string[];
  /** A connection whose client has proven nothing. */
  knock(): Promise<TlsStream>;
}

/** A listener that accepts any proven key. */
function openDoor(proofMs = 30_000): Door {
  const identity = new Identity(newSecretKey());
  const lobby = new Lobby({ total: 8, perHost: 4 });
  const taken: Door["taken"] = [];
  const reports: string[] = [];
  const listener = new Listener("127.0.0.1", 0, {
    identity,
    proofMs,
    lobby,
    judge: () => undefined,
    take: (key, kind, stream) => taken.push({ key, kind, stream }),
    report: ({ message }) => reports.push(message),
  });
  const address: TcpAddress = { net: "tcp", host: "127.0.0.1", port: listener.port };
  return {
    identity,
    lobby,
    address,
    taken,
    reports,
    async knock() {
      const tcp = await Deno.connect({ hostname: address.host, port: address.port });
      const tls = await Deno.startTls(tcp, { hostname: SERVER_NAME, caCerts: [certificate(identity.key)] });
      const stream = new TlsStream(tls, "test");
      await stream.handshake();
      return stream;
    },
    async [Symbol.asyncDispose]() {
      lobby.closeAll();
      for (const { stream } of taken) stream.close();
      await listener.close();
    },
  };
}

/** What the server says to a first message, until it hangs up or has said `enough` bytes. */
async function answerTo(stream: TlsStream, message: Uint8Array, enough = Infinity): Promise<string> {
  try {
    await stream.write(message);
  } catch { /* It hung up before all of it was sent. */ }
  let text = "";
  const bytes = new Uint8Array(100);
  for (let count; text.length < enough && (count = await stream.read(bytes)) !== null;) {
    text += new TextDecoder().decode(bytes.subarray(0, count));
  }
  return text;
}

Deno.test("Listener: takes no proof that was made for another connection, server, key or kind", async () => {
  await using door = openDoor();
  const member = new Identity(newSecretKey());
  const mallory = new Identity(newSecretKey());
  const first = await door.knock();
  const { nonce } = readGreeting(await readExactly(first, GREETING_BYTES))!;
  const good = proof(member, door.identity.key, nonce, "9p");
  assert.equal(await answerTo(first, good, 2), "\0\0");
  assert.equal(door.taken[0].key, member.key);
  const forgeries: Record<string, (nonce: Uint8Array) => Uint8Array> = {
    replayed: () => good,
    "for another server": (nonce) => proof(member, mallory.key, nonce, "9p"),
    "signed by somebody else": (nonce) => {
      const forged = proof(mallory, door.identity.key, nonce, "9p");
      forged.set(good.subarray(5, 37), 5);
      return forged;
    },
    "for another kind": (nonce) => {
      const forged = proof(member, door.identity.key, nonce, "9p");
      forged.set(new TextEncoder().encode("xx"), forged.length - 2);
      return forged;
    },
  };
  for (const [name, forge] of Object.entries(forgeries)) {
    const stream = await door.knock();
    const hello = readGreeting(await readExactly(stream, GREETING_BYTES))!;
    assert.equal(await answerTo(stream, forge(hello.nonce)), "\x01\0", name);
  }
  assert.equal(door.taken.length, 1);
  first.close();
});

Deno.test("Listener: hangs up on malformed, cut off and huge first messages, and goes on", async () => {
  await using door = openDoor(PROOF_MS * slowness());
  const member = new Identity(newSecretKey());
  let seed = 7;
  const random = () => (seed = seed * 48271 % 0x7fffffff) / 0x7fffffff;
  for (let i = 0; i < amount(20, 200); i++) {
    const stream = await door.knock();
    const { nonce } = readGreeting(await readExactly(stream, GREETING_BYTES))!;
    const message = proof(member, door.identity.key, nonce, "9p");
    const place = Math.floor(random() * message.length);
    message[place] ^= 1 + Math.floor(random() * 255);
    const answer = await answerTo(stream, message);
    assert.notEqual(answer[0], "\0", `seed 7, message ${i}, byte ${place}`);
  }
  const huge = await door.knock();
  await answerTo(huge, new Uint8Array(4 * 1024 * 1024).fill(0xff));
  // No TLS at all.
  const tcp = await Deno.connect({ hostname: door.address.host, port: door.address.port });
  await tcp.write(new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n"));
  while (await tcp.read(new Uint8Array(100)) !== null) { /* An alert, then the end. */ }
  tcp.close();
  assert.equal(door.taken.length, 0);
  (await dialDirect(member, door.address, door.identity.key, "9p", new AbortController().signal)).close();
  assert.equal(door.taken.length, 1);
});

Deno.test("Listener: unproven connections are limited in time and number", async () => {
  await using door = openDoor(PROOF_MS);
  const start = performance.now();
  const silent = await Promise.all(Array.from({ length: 20 }, () =>
    Deno.connect({
      hostname: door.address.host,
      port: door.address.port,
    })));
  const ends = silent.map(async (tcp) => {
    try {
      while (await tcp.read(new Uint8Array(100)) !== null) { /* What TLS says. */ }
    } catch { /* It was reset. */ }
    return performance.now() - start;
  });
  await Promise.any(ends);
  assert.ok(door.lobby.size <= 4, `${door.lobby.size} are in the lobby`);
  assertTook(Math.max(...await Promise.all(ends)), PROOF_MS + 200, "turning them away");
  for (const tcp of silent) tcp.close();
  await until("the lobby is empty", () => door.lobby.size === 0);
  assert.deepEqual(door.reports, []);
});

Deno.test("dialDirect: a dial that is given up during the handshake closes its socket", async () => {
  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const identity = new Identity(newSecretKey());
  const stop = new AbortController();
  const address: TcpAddress = { net: "tcp", host: "127.0.0.1", port: silent.addr.port };
  const dial = assert.rejects(dialDirect(identity, address, identity.key, "9p", stop.signal), /given up/);
  using tcp = await silent.accept();
  const read = () => tcp.read(new Uint8Array(4096)).catch(() => null);
  await read();
  stop.abort(new Error("given up"));
  let hasEnded = false;
  const reading = (async () => {
    while (await read() !== null) { /* The rest of its hello. */ }
    hasEnded = true;
  })();
  await until("the socket is closed", () => hasEnded);
  await Promise.all([dial, reading]);
});
