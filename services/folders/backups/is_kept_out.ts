import { decodeRules, IGNORE_FILE, IgnoreRules } from "../sync/mod.ts";
import { namesOf, pathOf } from "../../../9p/mod.ts";
import { within } from "../../../lib/async/pause.ts";
import type { SyncedFolder } from "../../../node/policies/node_policies.ts";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";
import type { FolderHost } from "../namespace_access.ts";

const DISK_MS_MAX = 5000;
const RULES_BYTES_MAX = 1024 * 1024;

/** Whether no synced folder brings a file to this path of the tree, or has brought one before it was ignored. */
export async function isKeptOut(
  { namespace, call }: Pick<FolderHost, "namespace" | "call">,
  names: readonly string[],
  folders: readonly SyncedFolder[],
): Promise<boolean> {
  const path = pathOf(names);
  for (const { folder, path: top } of folders.filter((one) => one.sends && isWithin(path, one.path))) {
    if (await ignoreErrno(["ENOENT", "ENOTDIR"], namespace.walkPath(path, call))) return false;
    // A share that hangs must not hold up the status.
    if (!await within(DISK_MS_MAX, isIgnored(folder, names.slice(namesOf(top).length)))) return false;
  }
  return true;
}

async function isIgnored(folder: string, names: readonly string[]): Promise<boolean> {
  const statOf = (path: string) => ignoreErrno(["ENOENT", "ENOTDIR", "EACCES"], Deno.lstat(path));
  let rules: IgnoreRules | undefined;
  for (let depth = 0; depth < names.length; depth++) {
    const dir = names.slice(0, depth);
    const file = [folder, ...dir, IGNORE_FILE].join("/");
    const info = await statOf(file);
    if (info?.isFile && info.size <= RULES_BYTES_MAX) {
      rules = new IgnoreRules(decodeRules(await Deno.readFile(file)), dir.join("/"), rules);
    }
    const path = names.slice(0, depth + 1).join("/");
    const isDirectory = depth + 1 < names.length || (await statOf(`${folder}/${path}`))?.isDirectory === true;
    if (rules?.ignores(path, isDirectory)) return true;
  }
  return false;
}
