/** 2 GB go through a home on a disk of 500 MB, and come back on another after its loss. */
import assert from "node:assert/strict";
import { newPaperKey } from "../../services/vaults/format/mod.ts";
import { mustRun, run } from "../interop/command.ts";
import { TestNode } from "../support/node.ts";
import { MOUNTS } from "../support/privileges.ts";
import { skipUnless } from "../support/skip.ts";
import { KEYS, S3_SERVER, S3Server } from "./s3_server.ts";
import { LAUNCHER } from "../../os/mod.ts";

Deno.test("a volume of four times the disk", async (t) => {
  if (!skipUnless(t.name, MOUNTS) || !skipUnless(t.name, S3_SERVER)) return;
  await using server = await S3Server.start();
  await using stack = new AsyncDisposableStack();
  const root = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  await Deno.mkdir(`${root}/disk`);
  await mustRun("mount", ["-t", "tmpfs", "-o", "size=500000000,mode=700", "tmpfs", `${root}/disk`]);
  stack.defer(async () => void await mustRun("umount", ["-l", `${root}/disk`]));
  await Deno.writeTextFile(`${root}/key`, await newPaperKey());
  const home = `${root}/disk/lux9`;
  const env = {
    AWS_ACCESS_KEY_ID: KEYS.id,
    AWS_SECRET_ACCESS_KEY: KEYS.secret,
    XDG_DATA_HOME: `${root}/disk`,
    lux9: LAUNCHER,
    root,
  };
  const bucket = `s3://tests/home --endpoint ${server.directEndpoint} --key key`;
  const compare = `
    "$lux9" cat /data/film | cmp - film
    "$lux9" get -r /data/photos back; diff -r photos back; rm -r back
    "$lux9" cat /snap/data/rough/film | cmp - rough
    "$lux9" volume cache data`;
  async function inNewHome(script: string) {
    await Deno.mkdir(home, { mode: 0o700 });
    {
      await using node = await TestNode.start({ home, data: "volume" });
      const { code, stdout, stderr } = await run(
        "bash",
        ["-euxo", "pipefail", "-c", `cd "$root"; ${script}`],
        { env, timeoutMs: 900_000 },
      );
      assert.equal(code, 0, stdout + stderr + JSON.stringify(await node.errors()));
      console.log(stdout);
    }
    await Deno.remove(home, { recursive: true });
  }
  await inNewHome(`
    head -c 100MB /dev/urandom > rough; head -c 1GB /dev/urandom > film
    mkdir photos; head -c 900MB /dev/urandom | split -b 3MB - photos/
    "$lux9" vault add data ${bucket}
    "$lux9" volume cache data 300MB
    "$lux9" put rough /data/film; "$lux9" snapshot create data rough
    "$lux9" put film /data/film; "$lux9" put -r photos /data/photos
    ${compare}
    "$lux9" vault sync; "$lux9" vault check --key key`);
  // A bound above the disk's size must not fill it.
  await inNewHome(`"$lux9" vault restore ${bucket} --cache 20GB; ${compare}`);
});
