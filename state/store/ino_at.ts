import type { IndexReader } from "./index_reader.ts";
import { ROOT_INO } from "./node_row.ts";

/** The inode at a path of the volume. Symbolic links are not followed. */
export function inoAt(index: Pick<IndexReader, "edge">, path: string): number | undefined {
  return path.split("/").filter(Boolean).reduce<number | undefined>(
    (dir, name) => dir && index.edge(dir, name)?.ino,
    ROOT_INO,
  );
}
