import type { Tree } from "../../../9p/mod.ts";
import { ignoreErrno, reasonOf } from "../../../os/mod.ts";
import { reasonOnPath } from "../control/mod.ts";
import { locationOf } from "./queries.ts";

export const RESTORE_POINTS = "/restore-points";
/** The unlisted attribute of a point's directory that holds its `PointFacts` as JSON. */
export const POINT_XATTR = "user.lux9.point";
/** The unlisted attribute of a point's file that a program was writing. Its value is an `Unfinished`. */
export const UNFINISHED_COPY_XATTR = "user.lux9.unfinished";
const PAGE = 50;
/** The other names, such as `latest`, show the same points again. */
const DATED_NAME = /^[\d-]+T[\d.]+Z-[0-9a-f]{12}/;

/** `growing`: it may be only the file's beginning. `torn`: its parts are from different moments, and it cannot be opened. */
type Unfinished = "growing" | "torn";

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
  points: (PointFacts & {
    vault: string;
    source: string;
    type: "file" | "directory";
    isUnfinished?: boolean;
    isTorn?: boolean;
  })[];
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
    const unfinished = ofFile && await unfinishedAt(tree, top + inside);
    page.points.push({
      ...facts,
      ...ofFile,
      ...unfinished && { isUnfinished: true },
      ...unfinished === "torn" && { isTorn: true },
      vault,
      type: entry.isDirectory ? "directory" : "file",
      source: top + inside,
    });
  }
  return { ...page, next: keys.length > PAGE ? keys[PAGE - 1] : undefined };
}

/** Undefined for a complete file of a restore point. */
export async function unfinishedAt(tree: Tree, path: string): Promise<Unfinished | undefined> {
  await using file = await tree.walk(path);
  const value = await ignoreErrno(["ENODATA"], file.getxattr(UNFINISHED_COPY_XATTR));
  return value && (new TextDecoder().decode(value) === "torn" ? "torn" : "growing");
}
