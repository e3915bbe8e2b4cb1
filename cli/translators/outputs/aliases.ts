import { join, relative } from "node:path";
import type { Tree } from "../../../9p/client_only.ts";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";

type Mounts = readonly { path: string; members?: readonly { label: string }[] }[];

/** A bind of a folder into itself gives endless aliases. Beyond this many, each mount adds only its first. */
const ALIASES_MAX = 16;

/** A path, and the other paths that mounts and binds give to the same place or to a folder inside it. */
export async function aliasesOf(tree: Tree, path: string): Promise<{ path: string; below: string }[]> {
  const mounts: Mounts = JSON.parse(
    await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/ns.json")) ?? "[]",
  );
  // The label of a bind is its source. Two mounts of one volume have the same label.
  const pairs = mounts.flatMap(({ path, members = [] }) =>
    members.flatMap(({ label }) => [[path, label], [label, path]])
  );
  const found = new Map([[path, ""]]);
  const used = new Set<number>();
  for (const [alias, below] of found) {
    for (const [i, [from, to]] of pairs.entries()) {
      const { size } = found;
      if (size >= ALIASES_MAX && used.has(i) || from === "/") continue;
      if (isWithin(alias, from)) found.getOrInsert(join(to, relative(from, alias)), below);
      else if (isWithin(from, alias)) found.getOrInsert(to, join(below, relative(alias, from)));
      if (found.size > size) used.add(i);
    }
  }
  return [...found].filter(([path]) => path.startsWith("/")).map(([path, below]) => ({ path, below }));
}
