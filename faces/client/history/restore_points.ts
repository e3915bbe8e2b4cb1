import type { Tree } from "../../../9p/mod.ts";
import { ignoreErrno, reasonOf } from "../../../os/mod.ts";
import { reasonOnPath } from "../control/mod.ts";
import { locationOf } from "./queries.ts";

export const RESTORE_POINTS = "/restore-points";
/** The unlisted attribute of a point's directory that holds its `PointFacts` as JSON. */
export const POINT_XATTR = "user.lux9.point";
/** The unlisted attribute of a point's file that was stored as it was read while a program was rewriting it. */
export const UNFINISHED_COPY_XATTR = "user.lux9.unfinished";
const PAGE = 50;
/** The other names, such as `latest`, show the same points again. */
const DATED_NAME = /^[\d-]+T[\d.]+Z-[0-9a-f]{12}/;

export interface PointFacts {
  time: string;
  node?: string;
  /** Of the whole volume. Absent for a token that sees only a part of it. */
  files?: number;
  size?: number;
  snapshot?: string;
  isUntrusted?: boolean;
  isIncomplete?: boolean;
}

export interface RestorePoints {
  /** Newest first. `source` is the path in that point. */
  points:
    (PointFacts & { vault: string; source: string; type: "file" | "directory"; isUnfinished?: boolean })[];
  unreachable: { vault: string; reason: string }[];
  next?: string;
}

/** A page of the restore points that have a path, from all vaults of its volume. A page may be empty and still have a next one. */
export async function restorePointsOf(tree: Tree, path: string, cursor?: string): Promise<RestorePoints> {
  const { volume, inside } = await locationOf(tree, path);
  const namesIn = (dir: string) => Array.fromAsync(tree.list(dir), ({ name }) => name);
  const page: RestorePoints = { points: [], unreachable: [] };
  /** `POINT/VAULT`, which sorts by time. */
  let keys: string[] = [];
  for (const vault of await namesIn(RESTORE_POINTS)) {
    if (!(await namesIn(`${RESTORE_POINTS}/${vault}`)).includes(volume)) continue;
    const dir = `${RESTORE_POINTS}/${vault}/${volume}`;
    try {
      keys = keys.concat(
        (await namesIn(dir)).filter((name) => DATED_NAME.test(name)).map((name) => `${name}/${vault}`),
      );
    } catch (thrown) {
      page.unreachable.push({ vault, reason: await reasonOnPath(tree, dir, thrown) ?? reasonOf(thrown) });
    }
  }
  keys = keys.filter((key) => cursor === undefined || key < cursor).sort().reverse();
  for (const key of keys.slice(0, PAGE)) {
    const [name, vault] = key.split("/");
    const top = `${RESTORE_POINTS}/${vault}/${volume}/${name}`;
    await using entry = await ignoreErrno(["ENOENT", "ENOTDIR", "ESTALE"], tree.walk(top + inside));
    if (!entry) continue;
    await using dir = await tree.walk(top);
    const facts: PointFacts = JSON.parse(new TextDecoder().decode(await dir.getxattr(POINT_XATTR)));
    const ofFile = !entry.isDirectory && { files: undefined, size: (await entry.getattr()).size };
    const isUnfinished = ofFile && await ignoreErrno(["ENODATA"], entry.getxattr(UNFINISHED_COPY_XATTR));
    page.points.push({
      ...facts,
      ...ofFile,
      ...isUnfinished && { isUnfinished: true },
      vault,
      type: entry.isDirectory ? "directory" : "file",
      source: top + inside,
    });
  }
  return { ...page, next: keys.length > PAGE ? keys[PAGE - 1] : undefined };
}
