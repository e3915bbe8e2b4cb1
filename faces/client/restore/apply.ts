import { Errno, errnoOf, ignoreErrno, joinPath, reasonOf } from "../../../os/mod.ts";
import { COMPANIONS } from "../../../state/store/sqlite_files.ts";
import { reasonOfReply } from "../control/mod.ts";
import type { Files } from "../files/mod.ts";
import { restoreAtomically } from "./atomic_restore.ts";
import type { RestoreContext } from "./context.ts";
import { type Moment, type Past, pathAt } from "./past.ts";
import { type Change, databaseOf } from "./plan.ts";
import { create, hasLinks, remove, replace } from "./restore.ts";
import { isEqual } from "./compare.ts";

/** The changes that restore one path, a folder before its files. */
export interface Plan {
  readonly past: Past;
  readonly changes: readonly Change[];
  readonly isExact: boolean;
}

/** Has the node make the changes, which copies no contents. Every source must have a moment. */
export async function applyInNode(
  { files, onProgress }: RestoreContext,
  { past, changes, isExact }: Plan,
  signal?: AbortSignal,
): Promise<void> {
  const { tree } = files;
  const [{ action, below, source }] = changes;
  const restoreInNode = (moment: Moment, below: string, formerBelow = below) =>
    restoreAtomically(tree, {
      volume: past.volume,
      moment: moment.name,
      inside: past.inside + below,
      formerInside: moment.inside + formerBelow,
    }, `before-restore-${crypto.randomUUID()}.step`);
  const isRemoval = action === "remove" && below === "";
  if (isExact && !isRemoval) return await restoreInNode(source.moment!, "");
  for (const { action, below, source, formerBelow } of isRemoval ? changes.toReversed() : changes) {
    signal?.throwIfAborted();
    const path = past.path + below;
    onProgress?.(path);
    if (action === "remove") await tree.remove(path);
    // A file may have come back with its folder.
    else if (action === "replace" || !await files.find(path, { follow: false })) {
      await restoreInNode(source.moment!, below, formerBelow);
    }
  }
}

/** Makes the changes by ordinary reads and writes, and leaves files alone that changed since the plan. Returns the reason for each path that failed. */
export async function applyByCopying(
  context: RestoreContext,
  { past, changes, isExact }: Plan,
  signal?: AbortSignal,
): Promise<Map<string, string>> {
  const { files } = context;
  const base = pathAt(past, past.moments[0]);
  const { removals = [], others = [] } = Object.groupBy(
    changes,
    ({ action }) => action === "remove" ? "removals" : "others",
  );
  const failures = new Map<string, string>();
  if (others.length > 0) await makeParents(context, past.path, others[0].source.path);
  for (const { below, source, formerBelow = below } of [...removals.toReversed(), ...others]) {
    signal?.throwIfAborted();
    const path = past.path + below;
    const from = source.path + formerBelow;
    try {
      // An exact plan lists the journals itself.
      for (const suffix of ["", ...isExact ? [] : await journalSuffixes(files, from)]) {
        await copyEntry(context, path + suffix, from + suffix, base + below + suffix);
      }
    } catch (thrown) {
      failures.set(
        path,
        errnoOf(thrown) === Errno.EIO
          ? `Its contents cannot be read or written: ${
            await reasonOfReply(files.tree, thrown) ?? reasonOf(thrown)
          }`
          : reasonOf(thrown),
      );
    }
  }
  // Filling a new folder has changed its time.
  const parents = new Set(others.map(({ below }) => joinPath(past.path + below, "..")));
  for (const { action, below, source, formerBelow = below } of others) {
    const path = past.path + below;
    if (action !== "create" || !parents.has(path) || failures.has(path)) continue;
    await copyTime(files, source.path + formerBelow, path).catch((thrown) =>
      context.notices.note(`${path} is back without its old time: ${reasonOf(thrown)}`)
    );
  }
  return failures;
}

async function copyTime({ tree }: Files, from: string, to: string): Promise<void> {
  const { mtimeSec: sec, mtimeNsec: nsec } = await tree.stat(from);
  await tree.setattr(to, { mtime: { sec, nsec } });
}

/** The suffixes of the files that SQLite keeps beside this one. */
export async function journalSuffixes(files: Files, path: string): Promise<string[]> {
  const suffixes: string[] = [];
  for (const suffix of COMPANIONS) {
    const journal = await ignoreErrno(
      ["ENAMETOOLONG", "EINVAL", "EACCES", "ELOOP"],
      files.find(path + suffix),
    );
    if (journal && await databaseOf(files, "", journal.path)) suffixes.push(suffix);
  }
  return suffixes;
}

/** Brings one name from the state at `base` to that at `source`. */
async function copyEntry(
  { files, notices, aroundCopy }: RestoreContext,
  path: string,
  source: string,
  base: string,
): Promise<void> {
  const [from, to] = await Promise.all([source, base].map((one) => files.find(one, { follow: false })));
  async function change(): Promise<void> {
    if (from && from.type === to?.type && from.type !== "symlink") {
      return await replace(files, path, from, to);
    }
    if (to) await remove(files, path, to);
    if (!from) return;
    await create(files, path, from).catch(async (thrown) => {
      // A synced folder sends its own files again as soon as its directory is back.
      const present = errnoOf(thrown) === Errno.EEXIST && await files.find(path, { follow: false });
      if (!present || !await isEqual(files, from, present)) throw thrown;
    });
  }
  await (aroundCopy ? aroundCopy(path, from, change) : change());
  if (from && await hasLinks(files, from, to)) {
    notices.note(`${path} had hard links, and is back as a separate file`);
  }
}

/** A missing folder gets the mode of the one above the source, since a private folder may be all that protected its files. */
async function makeParents(context: RestoreContext, path: string, source: string): Promise<void> {
  const { files, aroundCopy } = context;
  const parent = joinPath(path, "..");
  if (await files.find(parent)) return;
  const model = await files.stat(joinPath(source, ".."));
  await makeParents(context, parent, model.path);
  const change = () => files.tree.mkdir(parent, model.mode & 0o777 | 0o700);
  await (aroundCopy ? aroundCopy(parent, model, change) : change());
}
