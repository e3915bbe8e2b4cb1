import { createHash } from "node:crypto";
import { ROOT } from "../docs/page.ts";
import { mustRun, which } from "../interop/command.ts";
import { cacheFolder, exists, madeOnce } from "../interop/guest/cache.ts";
import { guestMissing } from "../interop/guest/mod.ts";
import { MOUNTS } from "../support/privileges.ts";
import { WASMTIME } from "../support/skip.ts";

const DISK_SCRIPT = `${ROOT}/tests/install/debian_disk.sh`;

export async function whyNoDebianGuest(): Promise<string | undefined> {
  const lacking = ["mmdebstrap", "mke2fs", "ssh", "ip", "jq"].find((program) => !which(program));
  if (lacking) return `needs ${lacking}`;
  if (!exists("/dev/net/tun")) return "needs /dev/net/tun";
  return [MOUNTS, WASMTIME].find((one) => !one.isThere())?.reason ?? await guestMissing();
}

/** The cached folder that debian_disk.sh makes with these further arguments. */
export function debianDisk(...words: string[]): Promise<string> {
  const digest = createHash("sha256").update(Deno.readFileSync(DISK_SCRIPT)).update(words.join()).digest(
    "hex",
  ).slice(0, 12);
  return madeOnce(`${cacheFolder("guest")}/debian-${digest}`, async (folder) => {
    await mustRun("unshare", ["--mount", "sh", DISK_SCRIPT, folder, ...words], { timeoutMs: 900_000 });
  });
}
