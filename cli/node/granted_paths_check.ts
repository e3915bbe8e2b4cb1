import { resolve } from "node:path";
import { pathsThatLandlockRefuses, whyUnconfinable } from "../../lib/supervisor/confine/mod.ts";
import { readConfig } from "../../node/config/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { PROGRAM_ROOT, reasonOf } from "../../os/mod.ts";
import type { ConnectOptions } from "../base/connect.ts";
import { homePath } from "../base/home.ts";
import { visible } from "../base/output.ts";

const NAME = "granted paths";
const ADVICE =
  "No server or installed translator that needs this file system can start. Move the folder to another one, " +
  "such as ext4. Landlock does not work on eCryptfs, or on some shared folders of virtual machines";

/** The line of `lux9 doctor` on whether confined processes can open Lux9 itself, the home, and the paths that lux9.yaml grants. */
export async function grantedPaths(
  options: ConnectOptions,
): Promise<{ name: string; state: "ok" | "warn"; found: string; advice?: string }> {
  if (whyUnconfinable()) return { name: NAME, state: "ok", found: "not checked, as no process is confined" };
  try {
    const home = homePath(options.home);
    const own = [home, PROGRAM_ROOT, Deno.execPath(), Deno.env.get("DENO_DIR") ?? PROGRAM_ROOT];
    const refused = await pathsThatLandlockRefuses([...own, ...pathsInConfig(home)]);
    if (refused.length === 0) {
      return { name: NAME, state: "ok", found: "Landlock works on their file systems" };
    }
    const found = `Landlock refuses ${refused.map(visible).join(", ")} even with a grant`;
    return { name: NAME, state: "warn", found, advice: ADVICE };
  } catch (thrown) {
    const found = `unknown: ${visible(reasonOf(thrown))}`;
    return { name: NAME, state: "warn", found, advice: "Fix that, and run lux9 doctor again" };
  }
}

function pathsInConfig(home: string): string[] {
  const { servers = {}, mounts } = readConfig(home);
  return [
    ...Object.values(servers).flatMap(({ grants: { read = [], write = [], unconfined } = {} }) =>
      unconfined ? [] : [...read, ...write]
    ),
    ...mounts.flatMap((mount) => "host" in mount && mount.isolated ? [mount.host] : []),
  ].map((path) => resolve(home, withUserFolder(path)));
}
