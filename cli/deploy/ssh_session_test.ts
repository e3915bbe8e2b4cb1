import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeAll } from "../../lib/io/write_all.ts";
import { SshSession } from "./ssh_session.ts";
import { Tunnel } from "./tunnel.ts";

/** Runs the remote command on this machine, with few programs and without the variables of this Deno. */
const LOCAL_SSH = `#!/bin/sh
[ "$1" != -G ] || exit 0
shift $(($# - 1))
tools=$(dirname "$0")
for tool in sh cat env head mktemp rm; do ln -sf "$(command -v $tool)" "$tools"; done
exec env -i LUX9_DENO="${Deno.execPath()}" HOME="$tools" PATH="$tools" sh -c "$1"
`;

async function localSession(stack: AsyncDisposableStack): Promise<SshSession> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-ssh-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await Deno.writeTextFile(`${folder}/ssh`, LOCAL_SSH, { mode: 0o755 });
  const path = Deno.env.get("PATH")!;
  Deno.env.set("PATH", `${folder}:${path}`);
  return stack.use(await SshSession.open("host.invalid").finally(() => Deno.env.set("PATH", path)));
}

Deno.test("SshSession refuses an output that is too long, instead of returning its end", async () => {
  await using stack = new AsyncDisposableStack();
  const session = await localSession(stack);

  await assert.rejects(session.run(["head -c 8388609 /dev/zero"]), /more than the 8388608 characters/);
  assert.equal(await session.run(["printf next"]), "next");
});

Deno.test("Tunnel carries connections both ways beside scripts, and ends them with its port", async () => {
  await using stack = new AsyncDisposableStack();
  const session = await localSession(stack);
  const echo = stack.use(Deno.listen({ hostname: "127.0.0.1", port: 0 }));
  (async () => {
    for await (const one of echo) one.readable.pipeTo(one.writable).catch(() => {});
  })();
  const tunnel = new Tunnel(session);
  const sent = new Uint8Array(randomBytes(200_000));
  for (const direction of ["fromHost", "toHost"] as const) {
    const forward = (await tunnel[direction]([`tcp!127.0.0.1!${echo.addr.port}`]))!;
    const target = { hostname: "127.0.0.1", port: Number(forward.address.split("!")[2]) };
    using connection = await Deno.connect(target);
    const writing = writeAll(connection, sent);
    assert.equal(await session.run(["cat"], new Blob(["beside"])), "beside");
    const received = new Uint8Array(sent.length);
    for (let count = 0; count < sent.length;) count += await connection.read(received.subarray(count)) ?? NaN;
    await writing;
    assert.deepEqual(received, sent);
    await forward[Symbol.asyncDispose]();
    assert.equal(await connection.read(received), null);
    await assert.rejects(Deno.connect(target), Deno.errors.ConnectionRefused);
  }
});

Deno.test("Tunnel leaves the environment of later scripts as it was", async () => {
  await using stack = new AsyncDisposableStack();
  const session = await localSession(stack);
  const variables = async () =>
    (await session.run(["env"])).split("\n").filter((line) => !/^(_|SHLVL)=/.test(line)).sort();
  const before = await variables();
  await using forward = await new Tunnel(session).fromHost([]);
  assert.ok(forward);
  assert.deepEqual(await variables(), before);
});
