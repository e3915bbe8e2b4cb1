import { NineError, type Tree } from "../../../9p/mod.ts";
import type { Conflict } from "../../../state/worker/mod.ts";
import type { AgreedConflict } from "../../../mesh/consensus/agreed/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { conflictsOf } from "./conflicts_of.ts";
import { nodeEnd } from "./end.ts";
import { volumesOf } from "../control/mod.ts";

/** A conflict file with its paths in the node's tree. */
export interface ShownConflict extends Conflict {
  /** The name of its volume, or `/agreed`. */
  readonly volume: string;
}

/** All conflict files of a node, by the first place at which each volume is mounted, and those of `/agreed`. */
export async function conflictsIn(tree: Tree, only?: string): Promise<ShownConflict[]> {
  const { signal } = new AbortController();
  const found: ShownConflict[] = [];
  for (const { name: volume, at: [place] } of await volumesOf(tree)) {
    if (only !== undefined && volume !== only || place === undefined) continue;
    const at = place.replace(/\/$/, "");
    const side = { name: volume, end: (name: string) => nodeEnd(tree, name) };
    for (const each of await conflictsOf(side, volume, signal, true)) {
      found.push({ ...each, path: at + each.path, of: at + each.of, volume });
    }
  }
  return only === undefined ? [...found, ...await agreedConflicts(tree)] : found;
}

/** The node's status has them, so a node that does not use `/agreed` need not load it. */
async function agreedConflicts(tree: Tree): Promise<ShownConflict[]> {
  const status: { agreedConflicts?: AgreedConflict[] } = JSON.parse(await tree.readText("/status.json"));
  return (status.agreedConflicts ?? []).map(({ isOwn: _isOwn, ...each }) => (
    { ...each, lost: "contents", by: each.node, volume: "/agreed" }
  ));
}

/** Whether a path exists. The file that a conflict file lost against may have been moved or removed. */
export async function isThere(tree: Tree, path: string): Promise<boolean> {
  return await ignoreErrno(["ENOENT"], tree.stat(path)) !== undefined;
}

/** ENOENT where the path is no conflict file. */
export async function conflictAt(tree: Tree, path: string): Promise<ShownConflict> {
  const found = (await conflictsIn(tree)).find((each) => each.path === path);
  if (found !== undefined) return found;
  throw new NineError("ENOENT", `${path} is not a conflict file: lux9 conflicts ls lists them`);
}
