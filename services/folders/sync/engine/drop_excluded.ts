import { childOf, split } from "../entry.ts";
import type { Entry } from "../types.ts";
import type { Pass } from "./pass.ts";

/**
 * Removes a name from the volume that a backup folder has sent, and now excludes. Otherwise every later restore point would have
 * its outdated contents. It stays if other machines sync the volume, since they would delete their files. Returns whether it is gone.
 */
export async function dropExcluded(pass: Pass, path: string): Promise<boolean> {
  const { tree, direction } = pass.options;
  if (direction === "receive-only" || !(await tree.coverage()).isExclusive) return false;
  const [dir, name] = split(path);
  const [entry] = await tree.stat(dir, [name]);
  if (entry) await remove(pass, path, entry);
  return true;
}

async function remove(pass: Pass, path: string, entry: Entry): Promise<void> {
  if (entry.kind === "mount") return;
  const isDirectory = entry.kind === "directory";
  for (const [name, child] of isDirectory ? await pass.options.tree.list(path) : []) {
    await remove(pass, childOf(path, name), child);
  }
  pass.send({ op: "remove", path, expected: isDirectory ? undefined : entry.stamp }, () => {});
  await pass.pace();
}
