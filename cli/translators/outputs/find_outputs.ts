import { dirname } from "node:path";
import { z } from "zod";
import { Qt, type Tree } from "../../../9p/client_only.ts";
import { LIKELY_CONTROL_PATHS, unsearchedPaths } from "../../../faces/client/files/mod.ts";
import { Errno, errnoOf, joinPath, NineError } from "../../../os/mod.ts";
import {
  MAKE_XATTR,
  NOTES_XATTR,
  outputName,
  recipeName,
  SOURCES_XATTR,
} from "../../../servers/computed/mod.ts";
import { SUBTREE_SUFFIX } from "../../../servers/computed/xattrs.ts";
import { counted } from "../../../lib/text/counted.ts";
import { progress } from "../../base/terminal/mod.ts";
import { hidingWarning } from "../../base/text/hidden_output.ts";

const CACHED = z.object({
  cached: z.array(z.tuple([z.string(), z.number()])),
  hashes: z.array(z.string()).optional(),
  next: z.number().optional(),
});
type Cached = z.infer<typeof CACHED>;
const SUBTREE = CACHED.extend({ files: z.array(z.string()) });

/** Paths of computed files. */
export interface FoundOutputs {
  /** In computed directories. */
  readonly members: string[];
  readonly singles: string[];
  /** The computed directories for which the node answers at any depth. None is inside another. */
  readonly subtrees: Set<string>;
  /** The outputs that are known to be cached. */
  readonly cached: Map<string, { readonly size: number; readonly hash?: string }>;
  /** The warning for each stored file that hides an output. */
  readonly hidden: Map<string, string>;
  /** About computed directories, such as a glob without a match. */
  readonly notes: Map<string, string[]>;
  /** Outputs whose `.fn` file makes nothing at the moment, as while an editor saves it. */
  readonly absent: string[];
}

/** The computed files at and below a path. `onFailure` gets the directories that cannot be listed. */
export async function findOutputs(
  tree: Tree,
  top: string,
  onFailure: (dir: string, thrown: unknown) => Promise<void>,
): Promise<FoundOutputs> {
  const { qid } = await tree.stat(top, { follow: true });
  const found: FoundOutputs = {
    members: [],
    singles: [],
    subtrees: new Set(),
    cached: new Map(),
    hidden: new Map(),
    notes: new Map(),
    absent: [],
  };
  if (await addIfHidden(top)) return found;
  if (!(qid.type & Qt.DIR)) return { ...found, singles: [top] };
  const skipped = top === "/" ? await unsearchedPaths(tree, LIKELY_CONTROL_PATHS) : [];
  // A directory that is mounted twice is searched once.
  const seen = new Set([qid.path]);

  async function addIfHidden(path: string): Promise<boolean> {
    const warning = await hidingWarning(tree, path);
    if (warning !== undefined) found.hidden.set(path, warning);
    return warning !== undefined;
  }

  /** Below `/x`, `prefix` has the pipeline: the directories there list nothing, so their originals are listed. */
  async function search(dir: string, isInOutput: boolean, prefix = "", maySubtree = !prefix): Promise<void> {
    if (isInOutput && maySubtree) {
      try {
        return await addSubtree(tree, dir, found);
      } catch (thrown) {
        // Only the owner gets the attribute, and only during a pass. For any other error, the listings find the directory at fault.
        maySubtree = errnoOf(thrown) !== Errno.ENODATA && errnoOf(thrown) !== Errno.EOPNOTSUPP;
      }
    }
    const entries = await Array.fromAsync(tree.list(dir));
    if (isInOutput && !prefix && entries.some(({ qid }) => !(qid.type & Qt.DIR))) {
      await addCached(tree, dir, found);
    }
    const names = new Set(entries.map(({ name }) => name));
    for (const { name, qid } of entries) {
      const path = joinPath(dir, name);
      const output = isInOutput || qid.type & Qt.DIR ? undefined : outputName(name);
      if (output !== undefined && !names.has(output)) found.absent.push(joinPath(dir, output));
      if (qid.type & Qt.SYMLINK || skipped.includes(path) || seen.has(qid.path)) continue;
      try {
        const hasRecipe = !isInOutput && names.has(recipeName(name) ?? "");
        const isOutput = isInOutput || hasRecipe && await isComputed(tree, path);
        if (hasRecipe && !isOutput && await addIfHidden(path)) continue;
        if (qid.type & Qt.DIR) {
          seen.add(qid.path);
          await search(path, isOutput, prefix, maySubtree);
          if (hasRecipe && isOutput) await addNotes(tree, path, found);
        } else if (isOutput) found[isInOutput ? "members" : "singles"].push(prefix + path);
      } catch (thrown) {
        await onFailure(path, thrown);
      }
    }
    tellProgress(found);
  }

  const [, prefix, original] = /^(\/x\/[^/]+)(\/.+)$/.exec(top) ?? [];
  if (await isComputed(tree, top)) {
    await search(top, true);
    await addNotes(tree, top, found);
    // The recipe's notes are those of a directory further up, which only an output's own answer names.
    if (await isComputed(tree, dirname(top))) found.cached.clear();
  } else if (prefix) await search(original, true, prefix);
  else await search(top, false);
  return found;
}

function tellProgress({ members, singles }: FoundOutputs): void {
  progress.tell(`${counted(members.length + singles.length, "output")} found`);
}

/** Adds the files at any depth below a directory of `each`, or throws and adds none. */
async function addSubtree(tree: Tree, dir: string, found: FoundOutputs): Promise<void> {
  await using file = await tree.walk(dir, { follow: true });
  const answers: z.infer<typeof SUBTREE>[] = [];
  for (let from = 0;;) {
    const bytes = await file.getxattr(`${MAKE_XATTR}:${from}${SUBTREE_SUFFIX}`);
    const answer = SUBTREE.parse(JSON.parse(new TextDecoder().decode(bytes)));
    answers.push(answer);
    if (answer.next === undefined) break;
    if (answer.next <= from) {
      throw new NineError("EPROTO", `The list of ${dir} does not go on after entry ${from}`);
    }
    from = answer.next;
  }
  for (const answer of answers) {
    for (const name of answer.files) found.members.push(joinPath(dir, name));
    recordCached(dir, answer, found);
  }
  found.subtrees.add(dir);
  tellProgress(found);
}

/** The one of `subtrees` that a path is below. */
export function subtreeAbove(path: string, subtrees: ReadonlySet<string>): string | undefined {
  const dir = dirname(path);
  if (dir === path) return undefined;
  return subtrees.has(dir) ? dir : subtreeAbove(dir, subtrees);
}

/** Only the directories of `each` tell this. */
async function addCached(tree: Tree, dir: string, found: FoundOutputs, from = 0): Promise<void> {
  await using file = await tree.walk(dir, { follow: true });
  // Without an answer, each output is asked for by itself.
  const answer = await file.getxattr(from === 0 ? MAKE_XATTR : `${MAKE_XATTR}:${from}`)
    .then((bytes) => CACHED.parse(JSON.parse(new TextDecoder().decode(bytes)))).catch(() => undefined);
  if (!answer) return;
  recordCached(dir, answer, found);
  const { next = 0 } = answer;
  if (next > from) await addCached(tree, dir, found, next);
}

function recordCached(dir: string, { cached, hashes }: Cached, found: FoundOutputs): void {
  for (const [i, [name, size]] of cached.entries()) {
    found.cached.set(joinPath(dir, name), { size, hash: hashes?.[i] });
  }
}

async function addNotes(tree: Tree, dir: string, found: FoundOutputs): Promise<void> {
  found.notes.set(dir, await notesOfDirectory(tree, dir));
}

export async function notesOfDirectory(tree: Tree, dir: string): Promise<string[]> {
  await using file = await tree.walk(dir, { follow: true });
  const text = new TextDecoder().decode(await file.getxattr(NOTES_XATTR));
  return text === "" ? [] : text.split("\n");
}

/** A recipe with a mistake counts: making its output gives the reason. */
async function isComputed(tree: Tree, path: string): Promise<boolean> {
  await using file = await tree.walk(path, { follow: true });
  return await file.getxattr(SOURCES_XATTR).then(
    () => true,
    (thrown) => errnoOf(thrown) !== Errno.ENODATA && errnoOf(thrown) !== Errno.EOPNOTSUPP,
  );
}
