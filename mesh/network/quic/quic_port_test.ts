import assert from "node:assert/strict";
import { newSecretKey } from "../../membership/mod.ts";
import { Identity, readExactly } from "../tls/mod.ts";
import type { QuicPath } from "./quic_path.ts";
import { QuicPort } from "./quic_port.ts";

Deno.test("QUIC: both ends prove their keys, and each stream is judged", async () => {
  const [server, member, stranger] = [0, 1, 2].map(() => new Identity(newSecretKey()));
  const paths = new Map<Identity, QuicPath>();
  using ports = new DisposableStack();
  const open = (identity: Identity) =>
    ports.adopt(
      new QuicPort(
        { host: "127.0.0.1", port: 0 },
        {
          identity,
          isMember: (key) => key === member.key,
          onPath: (path) => paths.set(identity, path),
          incoming: {
            judge: (_key, kind) => kind === "9p" ? undefined : "no such kind",
            take: (_key, _kind, stream) => void stream.write(Uint8Array.of(7)).then(() => stream.close()),
            report() {},
          },
        },
      ),
      (port) => port.close(),
    );
  const at = { host: "127.0.0.1", port: open(server).port };
  const { signal } = new AbortController();
  const own = open(member);

  await assert.rejects(own.dial(stranger.key, [at], signal), /UnknownIssuer/);
  await assert.rejects(open(stranger).dial(server.key, [at], signal), /hung up/);
  await assert.rejects(open({ ...stranger, key: member.key }).dial(server.key, [at], signal), /hung up/);
  assert.deepEqual(await own.reflect(server.key, at, signal), { ...at, port: own.port });
  assert.equal(paths.size, 0);

  await own.dial(server.key, [at], signal);
  const path = paths.get(member)!;
  await assert.rejects(path.open("other", signal), /no such kind/);
  const stream = await path.open("9p", signal);
  assert.deepEqual([...await readExactly(stream, 1)], [7]);
  assert.equal(await stream.read(new Uint8Array(1)), null);
  assert.equal(paths.get(server)?.key, member.key);
  path.close();
  await Promise.all([...paths.values()].map(({ ended }) => ended));
});

for (
  const [first, expected] of [
    ["", /UnknownIssuer/],
    ["httpClient().close();", /trusts certificate authorities/],
  ] as const
) {
  Deno.test(`QUIC: an authority cannot stand in for a member${first && ", also after an earlier client"}`, async () => {
    const secret = newSecretKey();
    const authority = await Deno.makeTempFile();
    await Deno.writeTextFile(authority, new Identity(secret).certificate);
    const script = `
      import { httpClient } from "../../../lib/io/http_client.ts";
      import { Identity } from "../tls/mod.ts";
      import { QuicPort } from "./quic_port.ts";
      ${first}
      const open = () => new QuicPort({ host: "127.0.0.1", port: 0 }, { identity: new Identity(${
        JSON.stringify(secret)
      }) });
      await open().dial("${
        new Identity(newSecretKey()).key
      }", [{ host: "127.0.0.1", port: open().port }], AbortSignal.timeout(20_000));`;
    const { stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", script],
      cwd: import.meta.dirname,
      env: { DENO_CERT: authority },
    }).output();
    await Deno.remove(authority);
    assert.match(new TextDecoder().decode(stderr), expected);
  });
}
