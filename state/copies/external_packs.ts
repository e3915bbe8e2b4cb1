import type { DatabaseSync } from "node:sqlite";
import { PACK_BYTES } from "../chunks/mod.ts";
import { newPackMessage, type PackPosition } from "./state_messages.ts";

interface PlacedRow extends PackPosition {
  readonly id: Uint8Array;
  readonly length: number;
}

/**
 * Presents the external chunks of a thin volume as further packs, so that a clone or a vault of any release sees an
 * ordinary volume. Temporary tables hide the table `chunk` from this connection, and outlast its snapshot.
 */
export function layOutExternalPacks(db: DatabaseSync): void {
  const { last } = db.prepare("SELECT max(0, ifnull(max(pack), 0)) AS last FROM chunk").get() as {
    last: number;
  };
  db.exec(`
    CREATE TEMP TABLE external(pack INTEGER, offset INTEGER, id BLOB, length INTEGER, PRIMARY KEY (pack, offset)) WITHOUT ROWID;
    CREATE TEMP VIEW chunk AS SELECT id, pack, offset, length, keyId, sum FROM main.chunk WHERE +pack > 0
      UNION ALL SELECT id, pack, offset, length, 0, NULL FROM external`);
  const insert = db.prepare("INSERT INTO external VALUES(?, ?, ?, ?)");
  const rows = db.prepare("SELECT id, length FROM main.chunk WHERE pack < 0 ORDER BY pack DESC, offset")
    .iterate();
  let pack = last + 1;
  let offset = 0;
  for (const { id, length } of rows as Iterable<unknown> as Iterable<PlacedRow>) {
    if (offset + length > PACK_BYTES) {
      pack++;
      offset = 0;
    }
    insert.run(pack, offset, id, length);
    offset += length;
  }
}

/** The messages for such a pack, from a chunk's offset on. Undefined for a real pack. */
export function externalPackMessages(
  db: DatabaseSync,
  from: PackPosition,
  read: (id: Uint8Array) => Uint8Array | undefined,
): Iterable<Uint8Array> | undefined {
  const rows = db.prepare("SELECT * FROM external WHERE pack = ?").all(from.pack) as unknown as PlacedRow[];
  if (rows.length === 0) return undefined;
  return rows.values().filter(({ offset }) => offset >= from.offset).map((row) => {
    const { bytes, message } = newPackMessage(row, row.length);
    // A chunk that a program has overwritten is sent as zeros, and the clone marks it as absent.
    bytes.fill(0).set(read(row.id) ?? []);
    return message;
  });
}
