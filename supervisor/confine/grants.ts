import { isIP } from "node:net";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { PathRule } from "./landlock.ts";
import { pathRule } from "./program.ts";
import { type Grants, parseAddress } from "./schema.ts";

/** Resolves the granted paths, which are absolute. Throws the reason if a grant would undo the isolation. */
export async function checkGrants(grants: Grants | undefined, home: string): Promise<PathRule[]> {
  for (const address of grants?.listen ?? []) {
    if (!isIP(parseAddress(address)?.host ?? "")) {
      refuse(address, "a server listens on an IP address, such as 127.0.0.1");
    }
  }
  const realHome = await Deno.realPath(home);
  const resolve = (paths: readonly string[] | undefined, use: PathRule["use"]) =>
    (paths ?? []).map(async (path) => {
      const rule = await pathRule(path, use).catch((thrown) => refuse(path, reasonOf(thrown)));
      if (isWithin(realHome, rule.path)) refuse(path, `it contains the node's home ${home}, with its keys`);
      return rule;
    });
  return await Promise.all([
    ...resolve(grants?.read, "read"),
    ...resolve(grants?.write, "write"),
    ...resolve(grants?.devices, "device"),
  ]);
}

export function isWithin(path: string, folder: string): boolean {
  return folder === "/" || path === folder || path.startsWith(`${folder}/`);
}

function refuse(grant: string, reason: string): never {
  throw new NineError("EPERM", `Cannot grant ${grant}: ${reason}`);
}
