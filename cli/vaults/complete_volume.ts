/** Gives a restored volume the same files as `vault restore --to` would write. */
import { basename, dirname } from "node:path";
import { remoteSide } from "../../9p/client/copy/mod.ts";
import { CONTENT_XATTR, type Tree } from "../../9p/mod.ts";
import { ignoreErrno, reasonOf } from "../../os/mod.ts";
import { startOf } from "../../services/vaults/archive/entry.ts";
import { trustIn } from "../../services/vaults/archive/restored_entry.ts";
import type { RestoreRow } from "../../services/vaults/mod.ts";
import { extractPoint, type IncompleteFile, incompleteFiles } from "../../services/vaults/points/mod.ts";
import { latestPoint } from "../../services/vaults/points/point_names.ts";
import { UNFINISHED_XATTR, unfinishedName } from "../../state/store/unfinished_copies.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { olderVersionText, unfinishedText } from "./incomplete_text.ts";
import { type PointsOptions, withPoints } from "./open_points.ts";

/**
 * Puts unfinished copies in the place of their files, and the last complete versions in the place of files whose contents are
 * lost. The volume's history keeps what they replace. Returns the row with a line for each such file.
 */
export async function completeVolume(
  row: RestoreRow,
  volume: string | undefined,
  vault: string,
  options: PointsOptions,
): Promise<RestoreRow> {
  const problems = [...row.problems];
  const incidents = [...row.incidents ?? []];
  const top = row.at![0];
  let { files: count = 0, fileBytes = 0 } = row;
  await withPoints(volume, vault, options, async ([{ points }], signal) => {
    const all = await points.list();
    const point = latestPoint(all);
    if (point === undefined) return;
    const entries = await points.entries(point, [""]);
    const { growing = [], files = [] } = Object.groupBy(
      await incompleteFiles(points, all, point, entries),
      ({ kind }) => kind === "growing" ? kind : "files",
    );
    // A growing file stays as it is, since it may be a log with the latest lines.
    incidents.push(...growing.map(unfinishedText));
    if (files.length === 0) return;
    // A change here would reach the other nodes, which may have the latest version.
    if (row.isShared) {
      const names = files.map(({ path }) => path.slice(1)).join(", ");
      incidents.push(`lux9 vault restore with --to FOLDER gives what the vault has of ${names}`);
      return;
    }
    await withNode(options, async (tree) => {
      const older = new Map<string, NonNullable<IncompleteFile["earlier"]>>();
      for (const file of files) {
        const { path, kind, earlier } = file;
        if (kind === "unfinished") {
          const replaced = await ignoreErrno(["ENOENT"], tree.stat(top + path, { follow: false }));
          await revealCopy(tree, top + path);
          if (replaced) count--;
          fileBytes -= replaced?.size ?? 0;
          problems.push(unfinishedText(file));
        } else if (earlier && await hasContent(tree, top + path, startOf(entries.get(path)!).content!)) {
          await tree.remove(top + path);
          older.set(path, earlier);
        }
      }
      const { failures } = await extractPoint(
        points,
        new Map(older.entries().map(([path, { entry }]) => [path, entry])),
        {
          side: remoteSide(tree),
          folder: top,
          trust: trustIn(point, points.head),
          signal,
          onProgress: () => {},
        },
      );
      for (const { path, reason } of failures) {
        older.delete(path);
        problems.push(`${path.slice(1)}: ${reason}`);
      }
      for (const [path, { point }] of older) problems.push(olderVersionText(path, point));
    });
  }).catch((thrown) => {
    problems.push(`Its unfinished and lost files are as they were: ${reasonOf(thrown)}`);
  });
  return { ...row, files: count, fileBytes, problems, ...incidents.length > 0 && { incidents } };
}

async function revealCopy(tree: Tree, path: string): Promise<void> {
  await tree.rename(`${dirname(path)}/${unfinishedName(basename(path))}`, path);
  await using file = await tree.walk(path);
  await file.setxattr(UNFINISHED_XATTR, null);
}

/** A vault's records can be newer than its latest point. */
async function hasContent(tree: Tree, path: string, content: Uint8Array): Promise<boolean> {
  await using file = await ignoreErrno(["ENOENT", "ENOTDIR"], tree.walk(path));
  const found = file && await ignoreErrno(["ENODATA"], file.getxattr(CONTENT_XATTR));
  return found !== undefined && new TextDecoder().decode(found) === content.toHex();
}
