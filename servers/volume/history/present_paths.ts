import { type NodeRow, ROOT_INO } from "../../../state/store/mod.ts";
import { SnapshotNode } from "./snapshots.ts";
import type { VolumeStore } from "../store.ts";

type Names = readonly string[];

/** Bounds on the hard links of one file that are followed, and on the depth of a damaged index. */
const NAMES_MAX = 64;
const DEPTH_MAX = 1000;
/** The most rows read for one version. Each change of an attribute or a name adds one. */
const ROWS_MAX = 64;

/**
 * Finds the path that a snapshot's file has, or would have, in the current tree, after moves of the file or
 * its ancestors. A single version, `@INODE.VERSION`, gets the paths at which it was the file's contents.
 */
export function presentPaths(store: VolumeStore): (node: object) => Names[] {
  const known = new WeakMap<SnapshotNode, { seq: number; paths: Names[] }>();

  function ofFile(ino: number, seq: number, depth = 0): Names[] {
    if (ino === ROOT_INO) return [[]];
    const edges = depth > DEPTH_MAX ? [] : store.index.changes.namesOf(ino, seq).slice(0, NAMES_MAX);
    return edges.flatMap(({ parent, name }) => ofFile(parent, seq, depth + 1).map((dir) => [...dir, name]));
  }

  function ofVersion({ ino, version }: NodeRow, seq: number): Names[] {
    const { past, changes } = store.index;
    const began = past.history(ino, ROWS_MAX, { before: version + 1 }).filter(({ node }) =>
      node.version === version
    );
    const records = new Set([...began.map(({ since }) => since), changes.lastNamed(ino) ?? seq, seq]);
    // Within one record a file may be moved and written in any order, so only the state after a record counts.
    return [...records].filter((record) => past.node(ino, record)?.version === version)
      .flatMap((record) => ofFile(ino, record));
  }

  function ofPast(node: SnapshotNode, seq: number): Names[] {
    if (node.row === undefined) return [];
    if (known.get(node)?.seq !== seq) {
      const isVersion = node.parent!.row === undefined && node.row.ino !== ROOT_INO;
      const all = isVersion ? ofVersion(node.row, seq) : [
        ...ofPast(node.parent!, seq).map((dir) => [...dir, node.name]),
        ...ofFile(node.row.ino, seq),
      ];
      known.set(node, { seq, paths: [...new Map(all.map((path) => [path.join("/"), path])).values()] });
    }
    return known.get(node)!.paths;
  }

  return (node) => node instanceof SnapshotNode ? ofPast(node, store.index.seq) : [];
}
