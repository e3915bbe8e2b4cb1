import { dirname, join, relative } from "node:path";
import type { FolderFacts } from "../../lib/stages/mod.ts";
import { isWithin, NineError } from "../../os/mod.ts";
import { decodeRules, IGNORE_FILE, IgnoreRules } from "../folders/sync/mod.ts";
import { realPath } from "./backup/file_system.ts";

/** Refuses a vault's folder that a synced folder would send to the volume. Each update would cause a larger one. */
export async function checkNotSynced(
  path: string,
  folders: readonly Pick<FolderFacts, "folder" | "direction">[],
  home: string,
): Promise<void> {
  const real = await realPath(path);
  if (isWithin(real, await realPath(home))) return;
  for (const { folder, direction } of folders) {
    if (direction === "receive-only") continue;
    const top = await realPath(folder);
    if (!isWithin(real, top) || await isLeftOut(top, relative(top, real))) continue;
    throw new NineError(
      "EINVAL",
      `With ${folder} synced, the volume's vault ${
        dirname(path)
      } would store itself until the disk is full: ` +
        `keep the vault outside that folder, or name it in ${IGNORE_FILE}`,
    );
  }
}

/** A synced folder sends neither ignored names nor other file systems. */
async function isLeftOut(top: string, path: string): Promise<boolean> {
  const deviceOf = (dir: string) => Deno.stat(join(top, dir)).then(({ dev }) => dev, () => undefined);
  const device = await deviceOf("");
  let rules: IgnoreRules | undefined;
  let dir = "";
  for (const name of path.split("/")) {
    // Unreadable rules leave nothing out, so the vault is refused.
    const text = await Deno.readFile(join(top, dir, IGNORE_FILE)).then(decodeRules, () => "");
    rules = new IgnoreRules(text, dir, rules);
    dir = join(dir, name);
    if (rules.ignores(dir, true) || (await deviceOf(dir) ?? device) !== device) return true;
  }
  return false;
}
