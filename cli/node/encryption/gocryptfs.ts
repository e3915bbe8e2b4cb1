/** Encryption by the FUSE file system gocryptfs, called as its Documentation/CLI_ABI.md says. */
import { withAppArmorAdvice } from "../../../lib/apparmor_advice.ts";
import { closeInheritedOnExec } from "../../../os/libc/mod.ts";
import { Exit } from "../../base/exit.ts";
import { fuseMissing } from "../../mount/fuse_missing.ts";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { unmount } from "../../mount/unmount.ts";
import { findTool, runDaemon } from "../../base/system_tools.ts";
import type { Method } from "./method.ts";
import { recoveryKeyText } from "./recovery_key.ts";

const NOT_INSTALLED = "gocryptfs is not installed (Debian: apt-get install gocryptfs)";
const PASSWORD_INCORRECT = 12;

export const gocryptfs: Method = {
  name: "gocryptfs",

  obstacle: () => findTool("gocryptfs") ? fuseMissing() : NOT_INSTALLED,

  async create(container, master) {
    await Deno.mkdir(`${container}/cipher`, { mode: 0o700 });
    // The password has 256 random bits, so the cheapest scrypt is enough.
    await call(master, "-init", "-scryptn", "10", "--", `${container}/cipher`);
    await gocryptfs.unlock(container, master);
  },

  // Its warnings may hold names, which must not go to the system's log.
  unlock: (container, master) => call(master, "-nosyslog", "--", `${container}/cipher`, `${container}/open`),

  async lock(container) {
    // Never lazily: a node with files of an earlier mount would hold no lock in the next one.
    if (mountedAt(`${container}/open`)) await unmount(`${container}/open`, false, "stop it");
  },
};

/** False for a wrong password. */
async function call(master: Uint8Array, ...args: string[]): Promise<boolean> {
  const obstacle = gocryptfs.obstacle("");
  if (obstacle !== undefined) throw new Exit("failed", obstacle);
  closeInheritedOnExec();
  const { code, text } = await runDaemon(findTool("gocryptfs")!, ["-q", ...args], recoveryKeyText(master));
  if (code === 0 || code === PASSWORD_INCORRECT) return code === 0;
  throw new Exit("failed", `gocryptfs failed with exit code ${code}: ${withAppArmorAdvice(text)}`);
}
