import { NineError, S } from "../../9p/mod.ts";
import { type IndexReader, ROOT_INO, type SnapshotRow, splitCompanion } from "../store/mod.ts";
import { isWithin } from "../../os/mod.ts";

/** Throws ENOENT if the snapshot lacks the path `former`, and ENOTDIR if a non-directory is in the way of `path` now. */
export function checkRestorable(
  index: IndexReader,
  path: readonly string[],
  former: readonly string[],
  { name, seq }: Pick<SnapshotRow, "name" | "seq">,
): void {
  if ((path.length === 0) !== (former.length === 0)) {
    throw new NineError("EINVAL", "The root of a volume never had another path: leave out the former path");
  }
  let then = ROOT_INO;
  for (const [i, part] of former.entries()) {
    const edge = index.past.edge(then, part, seq);
    const upTo = `/${former.slice(0, i + 1).join("/")}`;
    if (edge === undefined) throw new NineError("ENOENT", `${upTo} does not exist in snapshot ${name}`);
    then = edge.ino;
  }
  let now: number | undefined = ROOT_INO;
  for (const [i, part] of path.entries()) {
    const upTo = `/${path.slice(0, i + 1).join("/")}`;
    now = now && index.edge(now, part)?.ino;
    if (i === path.length - 1 || now === undefined) continue;
    if ((index.node(now)!.mode & S.IFMT) === S.IFDIR) continue;
    throw new NineError("ENOTDIR", `${upTo} is not a directory now: move it away, or restore it as a whole`);
  }
}

/** A connection trusts the pages that it has cached, and would write them into the restored database. */
export function checkNoOpenDatabase(path: readonly string[], databases: readonly string[]): void {
  const restored = `/${path.join("/")}`;
  const open = databases.find((each) =>
    isWithin(each, restored) || each === splitCompanion(restored).database
  );
  if (open === undefined) return;
  throw new NineError(
    "EBUSY",
    `The SQLite database ${open} is open, and a restore would damage it: close its programs, or restore another path`,
  );
}
