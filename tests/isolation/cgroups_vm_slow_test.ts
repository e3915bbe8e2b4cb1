/** Limits by cgroups, in a guest with Debian's kernel: a test may not change the cgroups of the machine that runs it. */
import assert from "node:assert/strict";
import { guest, GUEST_PROJECT, guestMissing, guestProject, projectMissing } from "../interop/guest/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder, run } from "../support/lux9_command.ts";
import { CC } from "./scene.ts";

const testdata = `${import.meta.dirname}/testdata`;

/** As systemd does for a unit with `Delegate=yes` and `User=`. The last cgroup is not delegated. */
const SCRIPT = `
mount -t cgroup2 none /sys/fs/cgroup && cd /sys/fs/cgroup && echo +memory +pids +cpu >cgroup.subtree_control || exit
mkdir delegated plain && chown -R 1000 delegated && setfattr -n user.delegate -v 1 delegated || exit
export DENO_DIR=${GUEST_PROJECT}/.lux9/deno-dir
chmod -R a+rwX $DENO_DIR
deno="$(echo ${GUEST_PROJECT}/.lux9/deno-2*/deno) run -q -A --cached-only --config ${GUEST_PROJECT}/deno.json"
echo $$ >delegated/cgroup.procs
setpriv --reuid 1000 --regid 1000 --clear-groups $deno /guest/in_guest.ts
echo $$ >plain/cgroup.procs
$deno /guest/in_guest.ts | tail -n 2
`;

const missing = await guestMissing() ?? projectMissing() ?? (CC.isThere() ? undefined : CC.reason);

interopTest(
  "a delegated cgroup enforces a server's limits, and another is left alone",
  missing,
  () =>
    inFolder(async (folder) => {
      await run("cc", "-static", "-pthread", "-o", `${folder}/hog`, `${testdata}/hog.c`);
      const { files, programs } = await guestProject();
      const { output } = await guest({
        mounts: [],
        script: SCRIPT,
        extraFiles: {
          ...files,
          "/guest/hog": Deno.readFileSync(`${folder}/hog`),
          "/guest/in_guest.ts": Deno.readFileSync(`${testdata}/in_guest.ts`),
        },
        extraPrograms: programs,
        memoryMiB: 2048,
        timeoutMs: 600_000,
      });
      // The kernel also tells the console whom it has killed.
      const lines = output.trimEnd().split("\n").filter((line) => !line.startsWith("["));
      assert.deepEqual(lines, [
        "chmod inside: exited with code 0",
        "chmod outside: exited with code 1",
        "memory yes cgroup: killed by SIGKILL: it reached its limit on memory (16M)",
        "processes yes cgroup: exited with code 5: it reached its limit on processes (5)",
        "cpu yes cgroup: killed by SIGTERM",
        "cgroups: node",
        "cpu partly nice: killed by SIGTERM",
        "cgroups:",
      ]);
    }),
);
