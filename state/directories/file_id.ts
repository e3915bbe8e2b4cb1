import type { IndexWriter } from "../store/mod.ts";
import {
  type NodeId,
  parseNodeId,
  parseVersionId,
  type Version,
  type VersionId,
  versionId,
} from "../tree/mod.ts";

/**
 * The identity of a file in the index: a node of the tree, or a losing version of one, which the index shows
 * as a separate file.
 */
export interface FileRef {
  readonly node: NodeId;
  /** Set for a conflict file. */
  readonly version: VersionId | undefined;
}

/** A file's permanent id in the index: `NODE` or `NODE~VERSION`. Neither part contains `~`. */
export function fileId(node: NodeId, version: Version | undefined): string {
  return version === undefined ? node : `${node}~${versionId(version.stamp)}`;
}

/** The id for an unlinked open file whose own id has passed to another file. */
export function orphanId(id: string, ino: number): string {
  return `${id}!${ino}`;
}

/** Undefined for an id that no longer refers to anything in the tree. */
export function parseFileId(id: string): FileRef | undefined {
  const [first, second, ...others] = id.split("~");
  const node = parseNodeId(first);
  if (node === undefined || others.length > 0) return undefined;
  if (second === undefined) return { node, version: undefined };
  return parseVersionId(second) && { node, version: second as VersionId };
}

/** The node behind a file or conflict file of the index. */
export function nodeOf(index: IndexWriter, ino: number | undefined): NodeId | undefined {
  return ino === undefined ? undefined : parseFileId(index.id(ino) ?? "")?.node;
}
