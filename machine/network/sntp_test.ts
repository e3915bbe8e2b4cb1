import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { clockErrorMs, serverTimeMs } from "./sntp.ts";

Deno.test("clockErrorMs: reads a time beyond 2036, and ignores a server that refuses", async () => {
  const serverMs = Date.UTC(2040, 0);
  let stratum = 2;
  await using server = createSocket("udp4", (request, { port, address }) => {
    const reply = Buffer.concat([Buffer.of(4 << 3 | 4, stratum)], 48);
    request.copy(reply, 24, 40);
    reply.writeUInt32BE((serverMs / 1000 + 2_208_988_800) % 2 ** 32, 40);
    server.send(reply, port, address);
  });
  await new Promise<void>((bound) => server.bind(0, "127.0.0.1", bound));
  const before = Date.now();
  const sentMs = (await clockErrorMs("127.0.0.1", server.address().port))! + serverMs;
  assert.ok(before <= sentMs && sentMs <= Date.now());
  stratum = 0;
  assert.equal(await clockErrorMs("127.0.0.1", server.address().port), undefined);
});

Deno.test("serverTimeMs: a time of zero is no time, and not the year 2036", () => {
  assert.equal(serverTimeMs(Buffer.concat([Buffer.of(4 << 3 | 4, 2)], 48), new Uint8Array(8)), undefined);
});
