import assert from "node:assert/strict";
import { restricted } from "./restricted.ts";
import { eventually } from "../support/slowness.ts";

for (const condition of ["linux-4.18", "old-container"] as const) {
  Deno.test(`${condition}: servers run once the owner has followed the advice, and only those named`, async () => {
    await using machine = await restricted(condition);
    const { sh } = machine;
    const refusal = await sh("lux9 up --detach >/dev/null; lux9 dev add sys sys");
    const [, advice] = /no Landlock.*`(.*)` to lux9.yaml/.exec(refusal) ?? assert.fail(refusal);
    const follow = `echo '${advice}' >home/lux9.yaml; lux9 apply && lux9 dev add sys sys`;
    assert.match(await sh(`${follow} && lux9 cat /dev/sys/memory && echo works`), /works$/);
    assert.match(
      await sh("lux9 cat /proc/dev-sys/fences"),
      /^files +no .*no Landlock$[^]*^children +partly +seccomp/m,
    );
    assert.match(await sh("lux9 server add kv"), /withoutLandlock: \[kv\]/);

    const stored = await sh(`mkdir disk; echo '
      withoutLandlock: [kv, queue, host-disk]
      servers: {kv: {builtin: kv}, queue: {builtin: queue}}
      mounts: [{at: /disk, host: ${machine.folder}/disk, isolated: true}]' >home/lux9.yaml
      lux9 apply && lux9 mkdir /srv/queue/jobs && printf a | lux9 put - /srv/kv/keys/key &&
      printf b >file && lux9 put file /disk/file && lux9 cat /srv/kv/keys/key /disk/file`);
    assert.match(stored, /ab$/);

    const pid = async () => JSON.parse(await sh("lux9 cat /proc/kv/status.json")).pid;
    const killed = await pid();
    Deno.kill(killed, "SIGKILL");
    await eventually(async () => (await pid() ?? killed) !== killed, "the server is restarted");
    assert.equal(await sh("lux9 cat /srv/kv/keys/key"), "a");
  });
}

const NET = `mkdir -m 700 home
  echo '{withoutLandlock: [net], allow: {nobody: {net: ["127.0.0.1:1"]}}}' >home/lux9.yaml
  lux9 up --detach --listen 'tcp!127.0.0.1!0,users=none'`;

Deno.test("/net runs without Landlock, and still does not reach the node's own port", async () => {
  await using machine = await restricted("linux-5.10");
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const status = await machine.sh(NET);
  const [own] = /tcp!127.0.0.1![1-9]\d*/.exec(status) ?? assert.fail(status);
  const dial = (address: string) =>
    machine.sh(`echo 'connect ${address.replace("tcp!", "")}' | lux9 put - /net/tcp/clone && echo connected`);
  assert.equal(await dial(`tcp!127.0.0.1!${listener.addr.port}`), "connected");
  assert.match(await dial(own), /node's own|Permission denied/);
});

Deno.test("/net names the kernel that it needs", async () => {
  await using machine = await restricted("linux-5.4");
  assert.match(
    await machine.sh(`${NET}; timeout 5 "$LAUNCHER" --home home ls /net/tcp; lux9 server logs net`),
    /Linux 5\.9/,
  );
});
