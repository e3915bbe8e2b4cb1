import { NineError, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { SnapshotsReport } from "../../../state/volume/mod.ts";
import { ask, order } from "./order.ts";
import { volumeOf, type VolumeStatus } from "./volume_status.ts";

/** A snapshot's name has at most 200 characters. */
const NAME_MAX = 150;
const UTC_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/;

export type Snapshot = VolumeStatus["snapshots"][number] & {
  /** This node lacks the contents of some of its files. A peer or a vault may have them. */
  readonly isIncomplete?: boolean;
  /** How many files that is, and the first of their paths. */
  readonly lacking?: { readonly files: number; readonly paths: string[] };
};

/** The snapshots of a volume, oldest first. Only the owner learns which are incomplete. */
export async function snapshotsOf(tree: Tree, volume: string): Promise<Snapshot[]> {
  const { snapshots } = await volumeOf(tree, volume);
  if (snapshots.length === 0) return [];
  const answer = await ignoreErrno(
    ["EINVAL", "EACCES", "ENOENT"],
    ask(tree, ["snapshots", volume], "/volumes.query"),
  );
  const { incomplete }: SnapshotsReport = answer ? JSON.parse(answer) : { incomplete: [] };
  return snapshots.map((snapshot) => {
    const gap = incomplete.find(({ name }) => name === snapshot.name);
    return gap
      ? { ...snapshot, isIncomplete: true, lacking: { files: gap.files, paths: gap.paths } }
      : snapshot;
  });
}

/** Restores atomically, from a snapshot or a time. Returns the path inside the volume, and the new snapshot that undoes the restore. */
export async function restoreSnapshot(
  tree: Tree,
  volume: string,
  name: string,
  path?: string,
): Promise<{ inside: string; before: string }> {
  const { at, snapshots } = await volumeOf(tree, volume);
  if (!UTC_TIME.test(name)) checkSnapshot(volume, name, snapshots);
  const inside = insideOf(path ?? "", at);
  const time = new Date().toISOString().slice(0, 23).replaceAll(":", ".");
  const before = `before-${UTC_TIME.test(name) ? "restore" : name.slice(0, NAME_MAX)}-${time}`;
  await order(
    tree,
    ["snapshot", "restore", volume, name, before, ...(inside === "" ? [] : [inside])],
    "/ctl",
  );
  return { inside, before };
}

/** Strips the volume's mount point from a path that begins with it. */
export function insideOf(path: string, at: readonly string[]): string {
  const mount = at.find((mount) => path === mount || path.startsWith(`${mount}/`));
  return path.slice(mount?.length ?? 0).split("/").filter((name) => name !== "" && name !== ".").join("/");
}

/** Throws ENOENT, listing the existing snapshots. */
export function checkSnapshot(
  volume: string,
  name: string,
  snapshots: readonly { readonly name: string }[],
  advice = "",
): void {
  if (snapshots.some((one) => one.name === name)) return;
  const names = snapshots.slice(-10).map(({ name }) => name).join(", ");
  throw new NineError(
    "ENOENT",
    `The volume ${volume} has no snapshot ${JSON.stringify(name)}; the latest ones are ${
      names || "none"
    }${advice}`,
  );
}
