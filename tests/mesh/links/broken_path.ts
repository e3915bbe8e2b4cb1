/** The program of broken_path_test.ts. It drops packets on the loopback, so it needs a network namespace of its own. */
import assert from "node:assert/strict";
import { newSecretKey } from "../../../mesh/membership/mod.ts";
import { dialDirect, Identity, Listener, Lobby, type MemberStream } from "../../../mesh/network/tls/mod.ts";
import { mustRun } from "../../interop/command.ts";
import { until } from "../../support/slowness.ts";

async function connected(): Promise<{ port: number; ends: MemberStream[] }> {
  const identity = new Identity(newSecretKey());
  const taken = Promise.withResolvers<MemberStream>();
  const { port } = new Listener("127.0.0.1", 0, {
    identity,
    proofMs: 30_000,
    lobby: new Lobby({ total: 1, perHost: 1 }),
    judge: () => undefined,
    report() {},
    take: (_key, _kind, stream) => taken.resolve(stream),
  });
  const address = { net: "tcp", host: "127.0.0.1", port } as const;
  const dialled = await dialDirect(identity, address, identity.key, "9p", new AbortController().signal);
  return { port, ends: [dialled, await taken.promise] };
}

const broken = await connected();
const unread = await connected();
void (async () => {
  for (;;) await unread.ends[0].write(new Uint8Array(64 * 1024));
})();
const drop = `tcp sport ${broken.port} drop; tcp dport ${broken.port} drop`;
await mustRun("nft", [`table ip cut { chain input { type filter hook input priority 0; ${drop}; }; }`]);
for (const end of broken.ends) await end.write(Uint8Array.of(1));
await until("both ends are closed", () => broken.ends.every(({ isClosed }) => isClosed), 20_000);
assert.ok(unread.ends.every(({ isClosed }) => !isClosed), "a reader that pauses keeps its stream");
Deno.exit();
