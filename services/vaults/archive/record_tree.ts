import { type NodeRow, ROOT_INO } from "../../../state/store/mod.ts";
import { UNFINISHED_XATTR } from "../../../state/store/unfinished_copies.ts";
import { isFolder, packEntry, startOf, unpackEntry } from "./entry.ts";
import type { ReplicaTree } from "./replica_tree.ts";
import type { ArchiveTable } from "./table.ts";
import type { FolderRights } from "./folder_rights.ts";

/** The replica's tree after the transaction `seq` equals the point with this number. */
export interface Base {
  readonly seq: number;
  readonly point: number;
}

interface Visit {
  readonly path: string;
  /** Undefined if the replica has nothing there. */
  readonly ino: number | undefined;
  /** Which names of a folder are compared. */
  readonly names: "none" | "changed" | "all below";
  readonly before?: Uint8Array | null;
}

/**
 * Makes the table's next point equal to a tree of the replica. With a base, it compares only the paths that the replica or other
 * writers have changed since, and those that are `touched` in a folder. An unfinished copy takes the place of its file.
 */
export function recordTree(
  table: ArchiveTable,
  tree: ReplicaTree,
  seq: number,
  base: Base | undefined,
  rights?: FolderRights,
  touched: readonly { readonly path: string; readonly isDeep: boolean }[] = [],
): void {
  const unfinished = tree.unfinishedCopies(seq);
  if (base === undefined || base.seq > seq || touched.some(({ path, isDeep }) => path === "" && isDeep)) {
    compare({ path: "", ino: ROOT_INO, names: "all below" });
    return compareUnfinished();
  }
  for (const path of new Set(table.changes(base.point + 1).map(({ path }) => path))) {
    compare({ path, ino: tree.inoAt(path, seq), names: "none" });
  }
  const folders = new Map<number, string[]>();
  for (const ino of tree.changedFiles(base.seq, seq)) {
    for (const path of tree.pathsOf(ino, seq, folders)) compare({ path, ino, names: "changed" });
  }
  for (const { path, isDeep } of touched) {
    // A path that the point lacks is not in the tree either.
    if (table.latest(path)) {
      compare({ path, ino: tree.inoAt(path, seq), names: isDeep ? "all below" : "none" });
    }
  }
  compareUnfinished();

  /** A file that was never complete has no name in the tree. */
  function compareUnfinished(): void {
    for (const [path, ino] of unfinished) compare({ path, ino, names: "none" });
  }

  function packed(path: string, node: NodeRow, before: Uint8Array | null): Uint8Array {
    const entry = tree.entryOf(node, seq);
    const recorded = rights?.rightsOf(path, entry, before, node.author === tree.author);
    if (unfinished.has(path)) {
      const xattrs = new Map(entry.xattrs.entries().filter(([name]) => name !== UNFINISHED_XATTR));
      Object.assign(entry, { xattrs, isUnfinished: true });
    }
    return packEntry(Object.assign(entry, { rights: recorded }));
  }

  function compare(first: Visit): void {
    for (const visits = [first]; visits.length > 0;) {
      const { path, ino: named, names, before = table.latest(path) } = visits.pop()!;
      const ino = unfinished.get(path) ?? named;
      const node = ino === undefined ? undefined : tree.past.node(ino, seq);
      table.set(path, node ? packed(path, node, before) : null, before);
      const wasFolder = before !== null && isFolder(startOf(before));
      const isNowFolder = node !== undefined && isFolder(node);
      if (wasFolder === isNowFolder && (!isNowFolder || names === "none")) continue;
      const stored = table.children(path);
      for (const { name, ino, since } of isNowFolder ? tree.names(node.ino, seq) : []) {
        const before = stored.get(name) ?? null;
        stored.delete(name);
        // A new name may lead to another folder than it did, whose files have not changed themselves.
        const isAsBefore = names === "changed" && before !== null && since <= base!.seq;
        // The removal of an unfinished copy changes only its folder.
        if (isAsBefore && !unpackEntry(before).isUnfinished) continue;
        visits.push({ path: `${path}/${name}`, ino, names: "all below", before });
      }
      for (const [name, before] of stored) {
        visits.push({ path: `${path}/${name}`, ino: undefined, names: "none", before });
      }
    }
  }
}
