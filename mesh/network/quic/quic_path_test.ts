import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { newSecretKey } from "../../membership/mod.ts";
import { Identity } from "../tls/mod.ts";
import type { QuicPath } from "./quic_path.ts";
import { QuicPort } from "./quic_port.ts";

const host = "127.0.0.1";

Deno.test("QUIC: a path that drops large packets is stalled, though new streams open on it", async () => {
  await using stack = new AsyncDisposableStack();
  const [client, server] = [0, 1].map(() => {
    const identity = new Identity(newSecretKey());
    const { promise: path, resolve: onPath } = Promise.withResolvers<QuicPath>();
    const incoming = { judge: () => undefined, take() {}, report() {} };
    const quic = new QuicPort({ host, port: 0 }, { identity, incoming, onPath, isMember: () => true });
    stack.defer(() => quic.close());
    return { key: identity.key, quic, port: quic.port, path };
  });
  let bytesMax = Infinity;
  const router = stack.use(createSocket("udp4", (packet, { port }) => {
    if (packet.length <= bytesMax) {
      router.send(packet, port === client.port ? server.port : client.port, host);
    }
  }));
  await once(router.bind(0, host), "listening");
  const { signal } = new AbortController();
  await client.quic.dial(server.key, [{ host, port: router.address().port }], signal);
  const paths = await Promise.all([client.path, server.path]);
  const [path] = paths;

  const stream = await path.open("9p", signal);
  assert.ok(!path.needsProbe, "an idle path costs no probes");
  await stream.write(new Uint8Array(2000));
  assert.ok(path.needsProbe);
  assert.equal(await path.isStalled(), false);
  assert.ok(!path.needsProbe);

  assert.ok(!paths[1].needsProbe);
  paths[1].suspect();
  assert.ok(paths[1].needsProbe);

  bytesMax = 1100;
  await path.open("9p", signal);
  assert.deepEqual(await Promise.all(paths.map((end) => end.isStalled())), [true, true]);
  for (const end of paths) end.close();
  await Promise.all(paths.map(({ ended }) => ended));
});
