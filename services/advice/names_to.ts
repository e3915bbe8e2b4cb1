import { type IndexReader, ROOT_INO } from "../../state/store/mod.ts";

/** A bound for a damaged index. */
const DEPTH_MAX = 1000;

/** The path of a directory from its volume's root. */
export function namesTo(index: IndexReader, directory: number): string[] {
  const names: string[] = [];
  for (let ino = directory; ino !== ROOT_INO && names.length < DEPTH_MAX;) {
    const [edge] = index.changes.namesOf(ino, index.seq);
    if (edge === undefined) break;
    names.unshift(edge.name);
    ino = edge.parent;
  }
  return names;
}
