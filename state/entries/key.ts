import { creatorOf, type NodeId, parseNodeId, ROOT } from "./id.ts";
import { parseVersionId, type VersionId, versionId } from "./stamp.ts";

/**
 * A key of a document. A document is one flat map, which is Automerge's fastest shape.
 *
 * | key | value |
 * |---|---|
 * | `eNODE` | an edge: the node's first name, in this document's directory (`edge.ts`) |
 * | `eNODE:SLOT` | an edge for a further name (hard link); the slot is a unique id |
 * | `mNODE` | attributes that replace those in the creating edge (`attributes.ts`) |
 * | `cNODE` | contents (`content.ts`) |
 * | `lNODE:VERSION` | a losing version, kept as a conflict file after `cNODE` was overwritten |
 * | `rNODE:VERSION` | marks a losing version as resolved, or the file as chosen (`CHOICE_PART`) |
 * | `xNODE:NAME` | an extended attribute |
 * | `t` | the last change of the directory's names, if no edge records it |
 *
 * All keys of a node except its edges are in its home: the document in which it was created.
 */
export type Key = string;

/** A parsed key. `part` is the key without the node, such as `e`, `e:SLOT` or `x:user.tag`. */
export type KeyParts =
  | { readonly kind: "edge"; readonly node: NodeId; readonly part: string; readonly slot: Slot }
  | { readonly kind: "attributes" | "content"; readonly node: NodeId; readonly part: string }
  | {
    readonly kind: "lost" | "resolved";
    readonly node: NodeId;
    readonly part: string;
    readonly version: VersionId;
  }
  | { readonly kind: "xattr"; readonly node: NodeId; readonly part: string; readonly name: string };

/** Identifies one of a file's names: "" for the first, and a unique id for each hard link. */
export type Slot = NodeId | "";

/** The key that holds the last change of the directory's own names. */
export const TOUCHED_KEY: Key = "t";

/**
 * The part of the key that marks a file as chosen in a conflict (`overruled_choices.ts`). It resolves a version that nobody can
 * have written, so every release accepts it, and it changes no tree.
 */
export const CHOICE_PART: string = "r:" + versionId({ at: 1, author: creatorOf(ROOT) });

const XATTR_NAME_BYTES_MAX = 255;
const utf8 = new TextEncoder();

export function edgeKey(node: NodeId, slot: Slot): Key {
  return slot === "" ? "e" + node : `e${node}:${slot}`;
}

/** Joins a node and a `part` into a key. */
export function keyOf(node: NodeId, part: string): Key {
  return part[0] + node + part.slice(1);
}

/** Undefined for a key that this program would not write. */
export function parseKey(key: Key): KeyParts | undefined {
  const colon = key.indexOf(":");
  const node = parseNodeId(colon < 0 ? key.slice(1) : key.slice(1, colon));
  if (node === undefined) return undefined;
  const letter = key[0];
  if (colon < 0) {
    if (letter === "e") return { kind: "edge", node, part: "e", slot: "" };
    if (letter === "m") return { kind: "attributes", node, part: "m" };
    return letter === "c" ? { kind: "content", node, part: "c" } : undefined;
  }
  const rest = key.slice(colon + 1);
  const part = letter + key.slice(colon);
  switch (letter) {
    case "e": {
      const slot = parseNodeId(rest);
      return slot === undefined ? undefined : { kind: "edge", node, part, slot };
    }
    case "l":
    case "r":
      if (!parseVersionId(rest)) return undefined;
      return { kind: letter === "l" ? "lost" : "resolved", node, part, version: rest as VersionId };
    case "x":
      return isXattrName(rest) ? { kind: "xattr", node, part, name: rest } : undefined;
  }
}

function isXattrName(name: string): boolean {
  return name.length > 0 && !name.includes("\0") && name.isWellFormed() &&
    utf8.encode(name).length <= XATTR_NAME_BYTES_MAX;
}
