import assert from "node:assert/strict";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing, sh } from "./rig.ts";
import { LAUNCHER } from "../../../os/mod.ts";
import { eventually } from "../../support/slowness.ts";

interopTest("a mount whose daemon and sweeper were both killed is replaced", rigMissing(), async () => {
  await using rig = await Rig.start();
  await using dead = await rig.mount();
  // A child other than the sweeper may end by itself meanwhile.
  const children = 'grep -sl "^PPid:.$1$" /proc/[0-9]*/status | cut -d/ -f3';
  await sh(`for pid in $(${children}); do kill -9 $pid && killed=1; done; [ "$killed" ]`, `${dead.pid}`);
  await dead.end("SIGKILL");
  try {
    await assert.rejects(sh('ls "$1"', dead.directory), /not connected/);
    await rig.lux9("mount", dead.directory);
    assert.match(await sh('ls "$1"', dead.directory), /ctl/);
  } finally {
    await sh('"$1" umount "$2"', LAUNCHER, dead.directory);
  }
});

interopTest(
  "the sweeper unmounts, however often it is told of the daemon's death",
  rigMissing(),
  async () => {
    await using rig = await Rig.start();
    await using mount = await rig.mount();
    const children = await sh('grep -ls "^PPid:.$1$" /proc/[0-9]*/status | cut -d/ -f3', `${mount.pid}`);
    const sweeper = await sh(
      'for pid in $1; do if grep -qs lux9-sweeper "/proc/$pid/cmdline"; then echo "$pid"; fi; done',
      children,
    );
    const status = () => Deno.readTextFileSync(`/proc/${sweeper}/status`);
    const SIGUSR1_BIT = 1n << 9n;
    await eventually(
      () => (BigInt(`0x${/SigCgt:\s*(\w+)/.exec(status())![1]}`) & SIGUSR1_BIT) > 0,
      "it catches the signal",
    );
    await sh('while kill -USR1 "$1"; do :; done', sweeper);
    assert.equal(mountedAt(mount.directory), undefined);
  },
);
