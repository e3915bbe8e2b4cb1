import { z } from "zod";
import { Qt, type Tree } from "../../9p/client_only.ts";
import { LIKELY_CONTROL_PATHS, unsearchedPaths } from "../../faces/files/mod.ts";
import { Errno, errnoOf, joinPath } from "../../os/mod.ts";
import { MAKE_XATTR, recipeName, SOURCES_XATTR } from "../../servers/computed/mod.ts";
import { plural } from "../output.ts";
import { progress } from "../terminal/mod.ts";

const CACHED = z.object({ cached: z.array(z.tuple([z.string(), z.number()])) });

/** Paths of computed files. */
export interface FoundOutputs {
  /** In computed directories. */
  readonly members: string[];
  readonly singles: string[];
  /** The sizes of members that are known to be cached. */
  readonly cached: Map<string, number>;
}

/** The computed files at and below a path. `onFailure` gets the directories that cannot be listed. */
export async function findOutputs(
  tree: Tree,
  top: string,
  onFailure: (dir: string, thrown: unknown) => Promise<void>,
): Promise<FoundOutputs> {
  const { qid } = await tree.stat(top, { follow: true });
  if (!(qid.type & Qt.DIR)) return { members: [], singles: [top], cached: new Map() };
  const found: FoundOutputs = { members: [], singles: [], cached: new Map() };
  const skipped = top === "/" ? await unsearchedPaths(tree, LIKELY_CONTROL_PATHS) : [];
  // A directory that is mounted twice is searched once.
  const seen = new Set([qid.path]);

  /** Below `/x`, `prefix` has the pipeline: the directories there list nothing, so their originals are listed. */
  async function search(dir: string, isInOutput: boolean, prefix = ""): Promise<void> {
    const entries = await Array.fromAsync(tree.list(dir));
    if (isInOutput && !prefix && entries.some(({ qid }) => !(qid.type & Qt.DIR))) {
      for (const [name, size] of await cachedIn(tree, dir)) found.cached.set(joinPath(dir, name), size);
    }
    const names = new Set(entries.map(({ name }) => name));
    for (const { name, qid } of entries) {
      const path = joinPath(dir, name);
      if (qid.type & Qt.SYMLINK || skipped.includes(path) || seen.has(qid.path)) continue;
      try {
        const isOutput = isInOutput || names.has(recipeName(name) ?? "") && await isComputed(tree, path);
        if (qid.type & Qt.DIR) {
          seen.add(qid.path);
          await search(path, isOutput, prefix);
        } else if (isOutput) found[isInOutput ? "members" : "singles"].push(prefix + path);
      } catch (thrown) {
        await onFailure(path, thrown);
      }
    }
    progress.tell(`${plural(found.members.length + found.singles.length, "output")} found`);
  }

  const [, prefix, original] = /^(\/x\/[^/]+)(\/.+)$/.exec(top) ?? [];
  if (await isComputed(tree, top)) await search(top, true);
  else if (prefix) await search(original, true, prefix);
  else await search(top, false);
  return found;
}

/** Only the directories of `each` tell this. */
async function cachedIn(tree: Tree, dir: string): Promise<[string, number][]> {
  await using file = await tree.walk(dir, { follow: true });
  return await file.getxattr(MAKE_XATTR)
    .then((bytes) => CACHED.parse(JSON.parse(new TextDecoder().decode(bytes))).cached).catch(() => []);
}

/** A recipe with a mistake counts: making its output gives the reason. */
async function isComputed(tree: Tree, path: string): Promise<boolean> {
  await using file = await tree.walk(path, { follow: true });
  return await file.getxattr(SOURCES_XATTR).then(
    () => true,
    (thrown) => errnoOf(thrown) !== Errno.ENODATA && errnoOf(thrown) !== Errno.EOPNOTSUPP,
  );
}
