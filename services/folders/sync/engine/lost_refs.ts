import { isName, lostName } from "../../../../state/entries/mod.ts";
import { attempt } from "../disk/disk.ts";
import { BLOCK_BYTES, childOf, hashOf, split } from "../entry.ts";
import { Look } from "../pending/marks.ts";
import type { Pass } from "./pass.ts";
import { type Name, seeTree, withBytes } from "./seen.ts";

const PACKED = "packed-refs";
const REF = /^([0-9a-f]{40,64}) (refs\/(?:heads|tags)\/.+)\n/gm;

/**
 * Keeps the branches and tags of this folder's `packed-refs` when it loses a conflict. git reads no conflict file of that
 * name, so the current branch could be gone. Call it before the name is reconciled.
 *
 *     A: commits to main, and runs git gc
 *     B: commits to main and to a new branch topic, and runs git gc
 *     Both show: A's main, and B's topic and main.conflict-…
 */
export async function keepLostRefs(pass: Pass, name: Name): Promise<void> {
  const { disk, tree, index, direction } = pass.options;
  const [dir, own] = split(name.path);
  if (lostName(own) !== PACKED || name.base || name.folder && name.tree || direction !== "both") return;
  const lost = name.folder
    ? disk.head(name.path, BLOCK_BYTES)
    : (await withBytes(pass, name, await seeTree(pass, name))).bytes;
  // The commits of an old conflict file may have been pruned.
  const base = index.get(childOf(dir, PACKED));
  if (!lost || (name.folder ? base !== undefined : base?.hashes !== hashOf(lost))) return;
  const [winner] = await tree.load(dir, [PACKED]);
  if (!("entry" in winner) || !winner.bytes) return;
  const kept = refsIn(winner.bytes);
  for (const [ref, id] of refsIn(lost)) {
    if (kept.get(ref) === id || !ref.split("/").every(isName)) continue;
    // A loose ref that is in the way is the newer one.
    attempt(() => writeRef(pass, childOf(dir, kept.has(ref) ? ref + own.slice(PACKED.length) : ref), id));
    await pass.breathe();
  }
}

function refsIn(bytes: Uint8Array): Map<string, string> {
  return new Map(new TextDecoder().decode(bytes).matchAll(REF).map(([, id, ref]) => [ref, id]));
}

function writeRef({ options: { disk, replacer, mark }, touched }: Pass, path: string, id: string): void {
  for (const { index } of path.matchAll(/\//g)) {
    const dir = path.slice(0, index);
    if (disk.stat(dir)) continue;
    disk.mkdir(dir);
    disk.inheritOwner(dir);
  }
  const staged = replacer.stage(path);
  try {
    using file = disk.create(staged);
    disk.inheritOwner(staged);
    file.writeBlock(0, new TextEncoder().encode(`${id}\n`));
    file.setAttributes({ mode: 0o644 });
    replacer.place(disk, staged, file.stat(), path, undefined);
  } finally {
    replacer.discard(disk, staged);
  }
  touched.add(path).add(split(path)[0]);
  mark(path, Look.ALL);
}
