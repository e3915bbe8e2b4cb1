import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { exists } from "../../../../os/mod.ts";
import { skipUnless } from "../../../../tests/support/skip.ts";
import { duplexPair } from "../../../io/duplex_pair.ts";
import { startConfined, whyUnconfinable } from "../confined.ts";
import { place } from "../testing/place.ts";
import { byStream } from "./dns_channels.ts";
import { type Resolver, serveNames } from "./name_service.ts";

const PYTHON = "/usr/bin/python3";
const TYPE = { A: 1, AAAA: 28, SRV: 33 };

function query(name: string, type: number): Buffer {
  const labels = name.split(".").flatMap((label) => [label.length, ...Buffer.from(label)]);
  return Buffer.from([0xab, 0xcd, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, type, 0, 1]);
}

/** The reply, or undefined if the connection is closed instead. */
async function ask(
  message: Buffer,
  resolver: Partial<Resolver>,
  isStream = false,
): Promise<Buffer | undefined> {
  const [ours, theirs] = duplexPair();
  const served = serveNames(
    { ...byStream(theirs), isStream },
    { isLocal: () => true, ...resolver } as Resolver,
  );
  await ours.write(Buffer.from([0, message.length, ...message]));
  const reply = Buffer.alloc(1000);
  const count = await ours.read(reply);
  ours.close();
  await served;
  return count === null ? undefined : reply.subarray(2, count);
}

Deno.test("serveNames: a reply has the addresses of the kind that was asked for", async () => {
  const addresses = (name: string) =>
    Promise.resolve(name === "far.test" ? ["192.0.2.7", "2001:db8::7"] : []);
  const question = query("far.test", TYPE.A);
  assert.equal(
    (await ask(question, { addresses }))!.toString("hex"),
    `abcd81800001000100000000${question.toString("hex", 12)}c00c00010001000000000004c0000207`,
  );
  const six = (await ask(query("far.test", TYPE.AAAA), { addresses }))!.toString("hex");
  assert.match(six, /^abcd818000010001.*001c000100000000001020010db8000000000000000000000007$/);
});

Deno.test("serveNames: a reply that is too long tells the resolver to ask by TCP", async () => {
  const addresses = () => Promise.resolve(Array.from({ length: 31 }, (_, i) => `192.0.2.${i}`));
  const question = query("far.test", TYPE.A);
  assert.match((await ask(question, { addresses }))!.toString("hex"), /^abcd838000010000/);
  assert.match((await ask(question, { addresses }, true))!.toString("hex"), /^abcd81800001001f/);
});

Deno.test("serveNames: a missing host differs from a name server that fails", async () => {
  const codeFor = async (code: string) =>
    (await ask(query("far.test", TYPE.A), { addresses: () => Promise.reject({ code }) }))![3] & 0xf;
  assert.deepEqual([await codeFor("ENOTFOUND"), await codeFor("EAI_AGAIN")], [3, 2]);
});

Deno.test("serveNames: other records come from the name server, and its failure is a reply too", async () => {
  const question = query("_db._tcp.far.test", TYPE.SRV);
  const forward = (asked: Buffer) => Promise.resolve(Buffer.concat([asked, Uint8Array.of(1)]));
  assert.deepEqual([...(await ask(question, { forward }))!], [...question, 1]);
  assert.equal((await ask(question, { forward: () => Promise.resolve("unreachable") }))![3] & 0xf, 2);
});

Deno.test("serveNames: a damaged query ends the connection", async () => {
  const whole = query("far.test", TYPE.A);
  const pointer = Buffer.from([...whole.subarray(0, 12), 0xc0, 12, 0, 1, 0, 1]);
  for (
    const message of [
      pointer,
      ...Array.from({ length: whole.length }, (_, end) => whole.subarray(0, end)),
    ]
  ) {
    assert.equal(await ask(message, {}), undefined);
  }
});

/** Sends to the port in its first argument in each way that can name an address. It exits with 0 if its lookups then still work. */
const SENDER = `
import ctypes, socket, struct, sys
target = ("127.0.0.1", int(sys.argv[1]))
def sendmmsg(one):
    name = ctypes.create_string_buffer(struct.pack("=H", socket.AF_INET) + struct.pack(">H4B8x", target[1], 127, 0, 0, 1))
    data = ctypes.create_string_buffer(b"x")
    vector = ctypes.create_string_buffer(struct.pack("PN", ctypes.addressof(data), 1))
    header = struct.pack("PIPNPNiI4x", ctypes.addressof(name), 16, ctypes.addressof(vector), 1, 0, 0, 0, 0)
    ctypes.CDLL(None).sendmmsg(one.fileno(), ctypes.create_string_buffer(header, 64), 1, 0)
def connected(kind, to=("127.0.0.1", 53)):
    one = socket.socket(socket.AF_INET, kind)
    one.connect(to)
    return one
for kind in socket.SOCK_DGRAM, socket.SOCK_STREAM:
    for make in lambda: socket.socket(socket.AF_INET, kind), lambda: connected(kind), lambda: connected(kind, target):
        for send in lambda one: one.send(b"x"), lambda one: one.sendto(b"x", target), lambda one: one.sendmsg([b"x"], [], 0, target), sendmmsg:
            try: send(make())
            except OSError: pass
query = struct.pack(">6H", 1, 0x100, 1, 0, 0, 0) + b"\\x09localhost\\0\\0\\1\\0\\1"
for receive in lambda one: one.recvfrom(999), lambda one: one.recvmsg(999):
    one = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    assert one.getsockopt(socket.SOL_SOCKET, socket.SO_DOMAIN) == socket.AF_UNIX
    one.bind(("", 0))
    one.sendto(query, ("127.0.0.1", 53))
    reply, *_, sender = receive(one)
    assert reply.endswith(bytes([127, 0, 0, 1])) and sender == ("127.0.0.1", 53)
for refused in lambda: one.sendto(query, target), lambda: connected(socket.SOCK_DGRAM, target).send(query), lambda: one.bind(("", 8125)):
    try: refused(); sys.exit(2)
    except OSError: pass
names = connected(socket.SOCK_STREAM)
assert (names.getsockname()[0], names.getpeername()) == ("127.0.0.1", ("127.0.0.1", 53))
names.sendall(b"\\0\\x1b" + query)
sys.exit(0 if names.recv(999).endswith(bytes([127, 0, 0, 1])) else 1)`;

const ESCAPE = "a server that may look names up reaches no other address by sendto, sendmsg or sendmmsg";
Deno.test(ESCAPE, async () => {
  const isThere = () => exists(PYTHON) && whyUnconfinable() === undefined;
  if (!skipUnless(ESCAPE, { reason: `it needs ${PYTHON} and Landlock`, isThere })) return;
  using here = place();
  await using udp = createSocket("udp4").bind(0, "127.0.0.1");
  await once(udp, "listening");
  const { port } = udp.address();
  const first = once(udp, "message");
  const { exited } = await startConfined({
    ...here.options,
    command: [PYTHON, "-c", SENDER, `${port}`],
    grants: { connect: ["far.test:80"] },
  });
  assert.equal(await exited, "exited with code 0");
  udp.send("the test's own", port, "127.0.0.1");
  assert.equal(`${(await first)[0]}`, "the test's own");
});
