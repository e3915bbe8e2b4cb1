import type { History, Version } from "../../faces/client/history/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import { insideOf, momentsAt, pathFollower } from "../../servers/volume/history/moments.ts";
import { lostName } from "../../state/entries/mod.ts";
import { isDirectory } from "../../state/store/mod.ts";
import { inoAt, type Subject } from "./subject.ts";

const RECORDS_MAX = 10_000;
const DROPPED_MAX = 1000;

/** The versions of a file, also of a removed one, by sources that a token with scopes can read. */
export async function versionsAt(
  { store, volume, names, user, maySee }: Subject,
): Promise<Pick<History, "versions" | "more">> {
  const { moments, more } = await momentsAt(store, names, user, { isFolder: false, max: RECORDS_MAX });
  const versions: Version[] = [];
  for (const { record, path = insideOf(names), ...facts } of moments) {
    const source = `/snap/${volume}/@${record}${path}`;
    if (await maySee(source)) versions.push({ ...facts, source });
  }
  return { versions, more };
}

/** The conflict files of a file that were removed. They never had its name, so they are not among its versions. */
export async function droppedVersions(
  { store, volume, names, user, reaches }: Subject,
): Promise<Pick<History, "dropped" | "moreDropped">> {
  const name = names.at(-1);
  const parent = inoAt(store, names.slice(0, -1));
  if (name === undefined || parent === undefined) return { dropped: [] };
  const folderAt = pathFollower(store, names.slice(0, -1), user);
  const nodes = store.nodeNames();
  const slice = new Slice();
  const versions = new Map<number, Version>();
  const removed = store.index.changes.lostNames(parent, `${name}.conflict-`, DROPPED_MAX + 1);
  for (const { ino, since, until, name: lost } of removed.slice(0, DROPPED_MAX)) {
    await slice.yieldIfDue();
    const { past, changes } = store.index;
    const seq = past.lastKept(until - 1)?.seq ?? 0;
    const wasKept = changes.namesOf(ino, until).length > 0;
    const row = past.node(ino, seq);
    const folder = folderAt(seq);
    if (
      lostName(lost) !== name || seq < since || wasKept || !row || isDirectory(row) || folder === undefined
    ) continue;
    const source = `/snap/${volume}/@${seq}${folder}/${lost}`;
    const time = new Date(row.mtime.sec * 1000).toJSON() ?? new Date(0).toJSON();
    if (await reaches(source)) {
      versions.set(ino, { time, source, by: row.muid, node: nodes.get(row.author ?? ""), size: row.size });
    }
  }
  return {
    dropped: [...versions.values()].sort((a, b) => b.time.localeCompare(a.time)),
    ...removed.length > DROPPED_MAX && { moreDropped: true },
  };
}
