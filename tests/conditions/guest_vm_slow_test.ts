/** The README's three uses on a real older system: Debian 11 with its Linux 5.10, in an emulated machine with 1 GB and no swap. */
import { debianDisk, whyNoDebianGuest } from "../install/debian_disk.ts";
import { scriptShell } from "../install/script_shell.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { mustPass } from "./machine.ts";

const SCRIPT = `
  lux9 task bundle "$PWD"
  for _ in $(seq 150); do ssh pi true && break || sleep 3; done
  gzip -dc lux9-*.tar.gz | ssh ann@pi tar -x
  ssh ann@pi 'cat >three_uses.sh' <"$CHECKOUT/tests/conditions/three_uses.sh"
  ssh pi 'uname -r; grep -E "^(Mem|Swap)Total" /proc/meminfo'
`;

interopTest(
  "the three uses work on Debian 11 with 1 GB of memory",
  await whyNoDebianGuest(),
  () =>
    inFolder(async (folder) => {
      await using guest = scriptShell(
        "debian_guest.sh",
        folder,
        await debianDisk("fuse3", "bullseye"),
        "1024",
      );
      console.log(await mustPass(guest, SCRIPT));
      await mustPass(guest, "ssh ann@pi 'PATH=$HOME/lux9:$PATH sh three_uses.sh'");
      await mustPass(guest, "ssh pi grep oom_kill /proc/vmstat | grep -x 'oom_kill 0'");
    }),
);
