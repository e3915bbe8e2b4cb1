/** A member with a real key and real connections that misbehaves towards a running node, while an honest one works with it. */
import assert from "node:assert/strict";
import { writeAll } from "../../../lib/io/write_all.ts";
import { type Duplex, Errno, Tree } from "../../../9p/mod.ts";
import { jsonBytes } from "../../../lib/json.ts";
import { PREVIOUS_VERSION } from "../../../lib/previous_release.ts";
import { type Kind, Net } from "../../../mesh/network/connections/mod.ts";
import { packPeerFrame, PEER } from "../../../mesh/replication/anti_entropy/wire/peer_frames.ts";
import { MEMBER } from "../../../mesh/runtime/member_protocol.ts";
import { MeshFolder, StoredMembership } from "../../../mesh/runtime/mod.ts";
import { newSecret, pemOf } from "../../../lib/signing/mod.ts";
import { until } from "../../support/slowness.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import type { MeshStatus } from "../../../services/mesh/mod.ts";
import { recordLatency } from "../../support/record_latency.ts";

const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false, relay: false}\n';
const FLOOD_MS = 1500;
const FLOOD_PIECE_BYTES = 256 * 1024;

/** A frame of a stream between members. */
function frame(kind: number, payload: Uint8Array): Uint8Array {
  const bytes = Uint8Array.from([0, 0, 0, 0, kind, ...payload]);
  new DataView(bytes.buffer).setUint32(0, payload.length, true);
  return bytes;
}

const copyFrame = (kind: number, value: unknown) =>
  packPeerFrame({ kind, channel: 0, payload: jsonBytes(value) });

/** Sends these frames over and over, and reads nothing, until the stream is closed. */
async function flood(stream: Duplex, frames: readonly Uint8Array[]): Promise<void> {
  const once = frames.flatMap((one) => [...one]);
  const length = Math.ceil(FLOOD_PIECE_BYTES / once.length) * once.length;
  const piece = Uint8Array.from({ length }, (_, i) => once[i % once.length]);
  while (await writeAll(stream, piece).then(() => true, () => false)) {
    await new Promise((next) => setTimeout(next));
  }
}

Deno.test("a hostile member costs a node's clients and other members nothing", (t) =>
  inFolder(async (home) => {
    await using alpha = await TestNode.start({ yaml, data: "volume" });
    await using beta = await TestNode.start({ yaml, data: "volume" });
    const on = (at: { home: string }, ...words: string[]) => ok(...words, "--home", at.home);
    await on(alpha, "mesh", "init", "lab", "--name", "alpha");
    await on(alpha, "share", "data");
    const line = await on(alpha, "invite", "--uses", "2");
    await on(beta, "join", line, "--name", "beta");
    await on(beta, "subscribe", "data");
    await Deno.writeTextFile(`${home}/lux9.yaml`, yaml);
    await on({ home }, "join", line, "--name", "hostile");

    const { key, addresses, id: mesh }: MeshStatus = JSON.parse(await on(alpha, "mesh", "status", "--json"));
    const kept = new StoredMembership(MeshFolder.of(home));
    const [{ id, volume }] = kept.membership.volumes.values();
    const netOf = (secret: string) => {
      const net = new Net({ secret, mesh, listen: [], mdns: false, relay: false, onStream() {} });
      net.allow([key]);
      net.learn(key, addresses);
      return net;
    };
    await using net = netOf(kept.secret);
    await using here = await Tree.dial(alpha.socket);
    await using there = await Tree.dial(beta.socket);
    let changes = 0;
    const changeArrives = async () => {
      const path = `/data/${changes++}`;
      await here.writeFile(path, new Uint8Array(1));
      await until("beta has the change", () => there.stat(path).then(() => true, () => false), 15_000);
    };
    const isNamed = async (path: string, reason: RegExp) =>
      reason.test((await lux9("why", path, "--home", alpha.home)).out);
    await until("they are connected", () => net.peers()[0].way === "direct", 10_000);
    await changeArrives();

    await t.step("a stranger is refused and named", async () => {
      await using stranger = netOf(pemOf(newSecret()));
      await assert.rejects(stranger.connect(key, "9p"), { errno: Errno.EACCES });
      await until("lux9 why names it", () => isNamed("/mesh", /no member/), 10_000);
    });

    const about = (addresses: string[]) =>
      frame(MEMBER.about, jsonBytes({ protocol: 1, version: PREVIOUS_VERSION, addresses }));
    /** A node reads a member's other streams only after it has heard its version. */
    const tellVersion = async () => writeAll(await net.connect(key, "member"), about([])).catch(() => {});
    const sync: Kind = `sync ${id}`;
    const hello = copyFrame(PEER.hello, { protocol: 1, volume });
    const [genuine] = kept.tell();
    const forged = genuine.with(-1, genuine.at(-1)! ^ 1);
    const wrong: [string, Kind, Uint8Array, RegExp][] = [
      ["a huge message", "member", Uint8Array.of(255, 255, 255, 127, 2), /message of 2147483647 bytes/],
      ["a malformed message", "member", frame(MEMBER.about, jsonBytes([])), /cannot be read/],
      ["a forged operation", "member", frame(MEMBER.operations, forged), /sign/],
      ["noise in place of an exchange", sync, new Uint8Array(100).fill(99), /A frame of \d+ bytes/],
    ];
    for (const [name, kind, bytes, reason] of wrong) {
      await t.step(`${name} is refused and named`, async () => {
        // A stream that the node opens meanwhile takes the place of this one.
        await until("lux9 why names it", async () => {
          if (kind === sync) await tellVersion();
          const stream = await net.connect(key, kind);
          await writeAll(stream, bytes).catch(() => {});
          return await isNamed("/n/hostile", reason).finally(() => stream.close());
        }, 15_000);
      });
    }

    const floods: [string, Kind, Uint8Array[]][] = [
      ["pings", "member", [frame(MEMBER.ping, new Uint8Array(8))]],
      ["new addresses", "member", [about([]), about([...addresses])]],
      [
        "replayed and forged operations",
        "member",
        [genuine, forged].map((one) => frame(MEMBER.operations, one)),
      ],
      ["hints", sync, [copyFrame(PEER.known, { has: `7-${"0".repeat(32)}` })]],
    ];
    for (const [name, kind, frames] of floods) {
      await t.step(`a flood of ${name} is ridden out`, async () => {
        const bytesBefore = alpha.rssBytes();
        const stream = await net.connect(key, kind);
        if (kind === sync) await writeAll(stream, hello);
        const flooding = flood(stream, frames);
        try {
          const startedMs = performance.now();
          let requests = 0;
          for (; performance.now() < startedMs + FLOOD_MS; requests++) await here.stat("/data");
          recordLatency("mean beside a member's flood", (performance.now() - startedMs) / requests);
          await changeArrives();
          assert.ok(alpha.rssBytes() < bytesBefore + 100e6, "the node's memory grows");
        } finally {
          stream.close();
          await flooding;
        }
      });
    }
  }));
