/** A node's life in an emulated Debian with real systemd. The steps are in systemd.sh. */
import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { scriptShell } from "./script_shell.ts";
import { debianDisk, whyNoDebianGuest } from "./debian_disk.ts";

const STEPS = `boot interrupted_transfer deploy log_out_and_reboot down_and_up update crash_and_go_back
  install_package upgrade_package remove_package`.split(/\s+/);

interopTest(
  "a node under systemd keeps its files",
  await whyNoDebianGuest(),
  (t) =>
    inFolder(async (folder) => {
      await using shell = scriptShell("debian_guest.sh", folder, await debianDisk("polkitd"));
      for (const step of STEPS) {
        const hasPassed = await t.step(step.replaceAll("_", " "), async () => {
          const { exit, printed } = await shell.run(`. "$CHECKOUT/tests/install/systemd.sh"; ${step}`);
          if (exit === 0) return;
          const journal = await shell.run("ssh pi journalctl -n 40 -t lux9 || tail console");
          assert.fail(`${printed.slice(-3000)}\n${journal.printed}`);
        });
        if (!hasPassed) return;
      }
    }),
);
