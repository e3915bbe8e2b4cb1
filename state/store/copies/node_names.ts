import { Buffer } from "node:buffer";
import { parseCopyName } from "./copy_name.ts";
import type { DatabaseSync } from "node:sqlite";
import { authorOf } from "../../tree/mod.ts";

/** As many digits of a copy's key as `lux9 volume info` shows. */
const KEY_DIGITS = 16;

/** The mesh's names for a volume's replicas. Keys are hexadecimal. */
export interface MeshNames {
  /** Maps each replica's key to its member's key. */
  readonly members: ReadonlyMap<string, string>;
  readonly names?: ReadonlyMap<string, string>;
}

/**
 * The name of the node behind each author: its name in the mesh, or else the name that it gave in its last
 * exchange with this replica, or else the start of its key. Outside a mesh, this node is `here`. Empty if the
 * volume has no other replica.
 */
export function nodeNames(db: DatabaseSync, mesh: MeshNames | undefined): Map<string, string> {
  if (mesh === undefined && db.prepare("SELECT 1 FROM copy LIMIT 1 OFFSET 1").get() === undefined) {
    return new Map();
  }
  const rows = db.prepare("SELECT author, key, name FROM author LEFT JOIN copy USING (key)").all() as {
    author: Uint8Array;
    key: Uint8Array;
    name: string | null;
  }[];
  const own = db.prepare("SELECT value FROM meta WHERE key = 'incarnation'").get()!.value as Uint8Array;
  const ownKey = rows.find(({ author }) => Buffer.compare(author, own) === 0)?.key;
  return new Map(rows.map(({ author, key, name }) => {
    const digits = Buffer.from(key).toString("hex");
    const isOwn = ownKey !== undefined && Buffer.compare(key, ownKey) === 0;
    const inMesh = mesh?.names?.get(mesh.members.get(digits) ?? "");
    return [
      authorOf(author),
      inMesh ?? (isOwn ? "here" : parseCopyName(name).name ?? digits.slice(0, KEY_DIGITS)),
    ];
  }));
}
