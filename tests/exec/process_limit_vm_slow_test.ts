/** In a guest with Debian's kernel: a test may not flood the machine that runs it, or change its cgroups. */
import assert from "node:assert/strict";
import { sandboxMissing } from "../../faces/sandbox/testing/sandboxed.ts";
import { guest, GUEST_PROJECT, guestMissing, guestProject, projectMissing } from "../interop/guest/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";

/** Bubblewrap cannot pivot from the initramfs, so a bind of it becomes the root. */
const SCRIPT = `
mount -t cgroup2 none /sys/fs/cgroup && echo +pids >/sys/fs/cgroup/cgroup.subtree_control || exit
mkdir /sys/fs/cgroup/given /new && chown -R 1000 /sys/fs/cgroup/given && chmod -R a+rwX ${GUEST_PROJECT}/.lux9/deno-dir || exit
mount --rbind / /new && cd /new && mount --move . / && exec chroot . sh /guest/cases.sh
`;
const CASES = `
export DENO_DIR=${GUEST_PROJECT}/.lux9/deno-dir
deno="$(echo ${GUEST_PROJECT}/.lux9/deno-2*/deno) run -q -A --cached-only --config ${GUEST_PROJECT}/deno.json"
deno="$deno /guest/in_guest.ts ${GUEST_PROJECT}"
user="/usr/bin/setpriv --reuid 1000 --regid 1000 --clear-groups"
$user $deno
$deno
echo $$ >/sys/fs/cgroup/given/cgroup.procs
LUX9_CGROUPS=1 $user $deno
`;

interopTest(
  "a command is held to its limit on processes by an rlimit, by being watched, and by a cgroup",
  sandboxMissing ?? await guestMissing() ?? projectMissing(),
  async () => {
    const { files, programs } = await guestProject();
    const { output } = await guest({
      mounts: [],
      script: SCRIPT,
      extraFiles: {
        ...files,
        "/guest/cases.sh": new TextEncoder().encode(CASES),
        "/guest/in_guest.ts": Deno.readFileSync(`${import.meta.dirname}/testdata/in_guest.ts`),
      },
      extraPrograms: [...programs, "/usr/bin/bwrap", "/usr/bin/setpriv"],
      memoryMiB: 2048,
      timeoutMs: 600_000,
    });
    assert.deepEqual(output.trimEnd().split("\n").filter((line) => !line.startsWith("[")), [
      // The kernel refuses the fork, and the shell exits without waiting for its children.
      "failed, started 9: The command has ended, and its background processes were killed before they finished. " +
      "Their output may be incomplete: make the command wait for them",
      "failed: The command reached its limit on processes (10)",
      "failed, started 9: The command reached its limit on processes (10)",
    ]);
  },
);
