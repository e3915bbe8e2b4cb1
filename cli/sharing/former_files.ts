import { type CopyLocation, type CopySide, remoteSide, S, type Tree } from "../../9p/mod.ts";
import { versionsOf } from "../../faces/client/history/mod.ts";
import { splitGitPath } from "../../lib/git_layout.ts";
import { ignoreErrno, joinPath } from "../../os/mod.ts";
import { COMPANIONS, splitCompanion } from "../../state/store/sqlite_files.ts";
import { isSame } from "../mesh/merge_volumes.ts";

/**
 * Hides the files of a source that the volume at `target` has deleted or moved away, so that a merge brings nothing back. `former`
 * has their paths from the top. A directory that has only such files stands for them.
 */
export async function withoutFormerFiles(
  tree: Tree,
  { side, path: top }: CopyLocation,
  target: string,
): Promise<{ source: CopyLocation; former: ReadonlySet<string> }> {
  const shared = remoteSide(tree);

  async function isFormerVersion(path: string): Promise<boolean> {
    const history = await ignoreErrno(["ENOENT", "ENOTDIR"], versionsOf(tree, joinPath(target, path)));
    const file = { side, path: joinPath(top, path) };
    const own = history && await side.stat(file.path, false);
    if (!own) return false;
    for (const { at } of history.versions.filter(({ size }) => size === own.size)) {
      const version = { side: shared, path: `/snap/${history.volume}/${at}` };
      const attr = await shared.stat(version.path, false);
      // A version whose contents are out of reach may be equal, and a file that is left out is not lost.
      if (attr && (await ignoreErrno(["EIO"], isSame(file, own, version, attr)) ?? true)) return true;
    }
    return false;
  }

  /** The former names in a directory, and whether it has no others. */
  async function search(dir: string, isInVolume: boolean): Promise<{ paths: string[]; isWhole: boolean }> {
    // The copy reports a directory that it cannot read.
    const entries = await ignoreErrno(["EACCES"], Array.fromAsync(side.entries(joinPath(top, dir)))) ?? [];
    const names = new Set(entries.map(({ name }) => name));
    const found = new Map<string, string[]>();
    const whole = new Set<string>();
    for (const { name, isDirectory } of entries) {
      const path = dir === "" ? name : `${dir}/${name}`;
      const other = isInVolume ? await shared.stat(joinPath(target, path), false) : undefined;
      if (isDirectory) {
        // An object changes nothing by itself, and a new commit may need it.
        if (isInVolume && splitGitPath(path)?.rest === "objects") continue;
        if (other && (other.mode & S.IFMT) !== S.IFDIR) continue;
        const below = await search(path, other !== undefined);
        if (!other && below.isWhole && below.paths.length > 0) whole.add(name);
        // A part of a repository is of no use.
        const isNewRepository = !other && splitGitPath(`${path}/HEAD`)?.dir === path;
        if (whole.has(name)) found.set(name, [path]);
        else if (!isNewRepository) found.set(name, below.paths);
        // An empty directory does not keep its parent.
        if (!other && below.isWhole) whole.add(name);
      } else if (!other && await isFormerVersion(path)) {
        whole.add(name);
        found.set(name, [path]);
      }
    }
    // A database and its journals stay together.
    const isParted = (name: string) =>
      ["", ...COMPANIONS].map((ending) => splitCompanion(name).database + ending)
        .some((one) => names.has(one) && !whole.has(one));
    const paths = [...found].flatMap(([name, paths]) => whole.has(name) && isParted(name) ? [] : paths);
    return { paths, isWhole: whole.size === names.size };
  }

  const former = new Set((await search("", true)).paths);
  const entries: CopySide["entries"] = async function* (path, signal) {
    for await (const entry of side.entries(path, signal)) {
      if (!former.has(joinPath(path, entry.name).slice(top.length).replace(/^\/+/, ""))) yield entry;
    }
  };
  return { source: { side: { ...side, entries }, path: top }, former };
}
