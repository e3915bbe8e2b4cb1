import assert from "node:assert/strict";
import { SshSession } from "./ssh_session.ts";

/** Runs the remote command on this machine. */
const LOCAL_SSH = `#!/bin/sh
[ "$1" != -G ] || exit 0
shift $(($# - 1))
exec sh -c "$1"
`;

Deno.test("SshSession refuses an output that is too long, instead of returning its end", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "lux9-ssh-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await Deno.writeTextFile(`${folder}/ssh`, LOCAL_SSH, { mode: 0o755 });
  const path = Deno.env.get("PATH")!;
  Deno.env.set("PATH", `${folder}:${path}`);
  await using session = await SshSession.open("host.invalid").finally(() => Deno.env.set("PATH", path));

  await assert.rejects(session.run(["head -c 8388609 /dev/zero"]), /more than the 8388608 characters/);
  assert.equal(await session.run(["printf next"]), "next");
});
