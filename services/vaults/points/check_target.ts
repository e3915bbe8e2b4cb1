import type { CopyAttr, CopySide } from "../../../9p/client/copy/side.ts";
import { S } from "../../../9p/qid.ts";
import { NineError } from "../../../os/mod.ts";
import { COMPANIONS } from "../../../state/store/sqlite_files.ts";
import { type Entry, isFolder, unpackEntry } from "../archive/entry.ts";
import { hasContents } from "./file_contents.ts";
import type { RestorePoints } from "./restore_points.ts";
import { isLeftByRestore } from "./part_name.ts";
import type { Entries } from "../archive/parts.ts";

/**
 * Throws unless all that the folder has in the place of these entries is a part of them, as after an interrupted restore. Returns
 * the entries of the files that are there. Merely skipping the files that differ would not do: an old journal beside a newer database
 * destroys that, and an old ref in a newer repository hides its commits.
 */
export async function checkTarget(
  points: RestorePoints,
  entries: Entries,
  { side, folder, signal }: { side: CopySide; folder: string; signal: AbortSignal },
): Promise<Entries> {
  const parents = new Set<string>();
  for (let path of entries.keys()) {
    while (path.includes("/") && !parents.has(path = parentOf(path))) parents.add(path);
  }
  const present = await points.newEntries(entries.size);
  for (const folders = [""]; folders.length > 0;) {
    const parent = folders.pop()!;
    for await (const { name } of side.entries(folder + parent)) {
      signal.throwIfAborted();
      const path = `${parent}/${name}`;
      const packed = entries.get(path);
      if (packed === undefined && !parents.has(path)) {
        const isJournal = COMPANIONS.some((end) =>
          name.endsWith(end) && entries.has(path.slice(0, -end.length))
        );
        const isInside = parent !== "" && entries.has(parent) && !isLeftByRestore(name);
        if (isJournal || isInside) throw refusal(`${folder}${path} is no part of this restore point`);
        continue;
      }
      const found = await side.stat(folder + path);
      const entry = packed && unpackEntry(packed);
      if (found === undefined) continue;
      if (isFolder(found) && (entry === undefined || isFolder(entry))) folders.push(path);
      else if (entry && await isEqual(folder + path, found, entry)) present.set(path, packed!);
      else throw refusal(`${folder}${path} exists and differs`);
    }
  }
  return present;

  async function isEqual(target: string, found: CopyAttr, entry: Entry): Promise<boolean> {
    const type = entry.mode & S.IFMT;
    if ((found.mode & S.IFMT) !== type) return false;
    if (type === S.IFLNK) return await side.readlink(target) === entry.target;
    if (type !== S.IFREG) return found.rdev === entry.rdev;
    if (found.size !== entry.size) return false;
    await using file = await side.source(target, found.size);
    return await hasContents(points, entry, file);
  }
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/"));
}

function refusal(reason: string): NineError {
  return new NineError(
    "EEXIST",
    `${reason}, so nothing was written: restore into an empty folder, and copy from there`,
  );
}
