/** A node's life in an emulated Debian with real systemd. The steps are in systemd.sh. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { ROOT } from "../docs/page.ts";
import { mustRun, which } from "../interop/command.ts";
import { cacheFolder, exists, madeOnce } from "../interop/guest/cache.ts";
import { guestMissing } from "../interop/guest/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../scenarios/lux9_command.ts";
import { MOUNTS } from "../scenarios/privileges.ts";
import { WASMTIME } from "../scenarios/skip.ts";
import { scriptShell } from "./script_shell.ts";

const STEPS = `boot interrupted_transfer deploy log_out_and_reboot down_and_up update crash_and_go_back
  install_package upgrade_package remove_package`.split(/\s+/);
const DISK_SCRIPT = `${ROOT}/tests/install/debian_disk.sh`;

async function whyNot(): Promise<string | undefined> {
  const lacking = ["mmdebstrap", "mke2fs", "ssh", "ip", "jq"].find((program) => !which(program));
  if (lacking) return `needs ${lacking}`;
  if (!exists("/dev/net/tun")) return "needs /dev/net/tun";
  return [MOUNTS, WASMTIME].find((one) => !one.isThere())?.reason ?? await guestMissing();
}

function debian(): Promise<string> {
  const digest = createHash("sha256").update(Deno.readFileSync(DISK_SCRIPT)).digest("hex").slice(0, 12);
  return madeOnce(`${cacheFolder("guest")}/debian-${digest}`, async (folder) => {
    await mustRun("unshare", ["--mount", "sh", DISK_SCRIPT, folder], { timeoutMs: 900_000 });
  });
}

interopTest("a node under systemd keeps its files", await whyNot(), (t) =>
  inFolder(async (folder) => {
    await using shell = scriptShell("debian_guest.sh", folder, await debian());
    for (const step of STEPS) {
      const hasPassed = await t.step(step.replaceAll("_", " "), async () => {
        const { exit, printed } = await shell.run(`. "$CHECKOUT/tests/install/systemd.sh"; ${step}`);
        if (exit === 0) return;
        const journal = await shell.run("ssh pi journalctl -n 40 -t lux9 || tail console");
        assert.fail(`${printed.slice(-3000)}\n${journal.printed}`);
      });
      if (!hasPassed) return;
    }
  }));
