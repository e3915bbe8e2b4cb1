import type { DatabaseSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { NineError } from "../../os/mod.ts";
import { RecordTimes } from "./history/record_times.ts";
import { run, transaction } from "./queries.ts";

/**
 * The storage format that this version writes. A store with a higher number is from a newer version, and is
 * refused. Other replicas never see this number: see state/copies/exchange_format.ts.
 */
export const FORMAT = 8;

/**
 * The format of a volume while it has a thin folder. It is no step of `FORMAT`, which installed keepers compare before a
 * rollback. The next format for all volumes must therefore be 10.
 */
export const THIN_FORMAT = 9;

/**
 * The oldest format that this version can serve without migrating it. An update on trial must leave the volumes readable for the
 * version before it. So code for a new format must also work on the last released one, and its migration runs while the volume is
 * served.
 */
export const FORMAT_SERVED_MIN = 8;

/** In the environment, which Workers share, while an update is on trial: the format of the version before it. */
export const HELD_FORMAT_VARIABLE = "LUX9_HELD_FORMAT";

/** `FORMAT`, or the older format that a trial holds the volumes at. */
export function formatInUse(): number {
  const { state } = Deno.permissions.querySync({ name: "env", variable: HELD_FORMAT_VARIABLE });
  const held = state === "granted" && Number(Deno.env.get(HELD_FORMAT_VARIABLE));
  if (!held) return FORMAT;
  if (held >= FORMAT_SERVED_MIN) return Math.min(held, FORMAT);
  throw new NineError(
    "EINVAL",
    `This version cannot serve storage format ${held} without migrating it: update to a release with format ${FORMAT_SERVED_MIN} first`,
  );
}

/** Entry N migrates a store from format N to N + 1. Format 0 is an empty database. */
const MIGRATIONS: readonly (string | ((db: DatabaseSync) => void))[] = [
  `
  CREATE TABLE meta(key TEXT PRIMARY KEY, value) WITHOUT ROWID;

  -- The tree as it is. \`since\` is the sequence number of the journal record that made the row what it is.
  CREATE TABLE node(ino INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, since INTEGER NOT NULL, data BLOB NOT NULL);
  CREATE TABLE edge(
    eid INTEGER PRIMARY KEY, parent INTEGER NOT NULL, name TEXT NOT NULL, ino INTEGER NOT NULL,
    since INTEGER NOT NULL, sum INTEGER NOT NULL
  );
  CREATE UNIQUE INDEX edge_by_name ON edge(parent, name);
  CREATE INDEX edge_by_number ON edge(parent, eid);
  CREATE INDEX edge_by_file ON edge(ino);
  CREATE TABLE xattr(
    ino INTEGER NOT NULL, name TEXT NOT NULL, value BLOB NOT NULL, since INTEGER NOT NULL, sum INTEGER NOT NULL,
    PRIMARY KEY (ino, name)
  ) WITHOUT ROWID;

  -- Files without a name that were held when the row was written; they go at the next start.
  CREATE TABLE orphan(ino INTEGER PRIMARY KEY);
  -- Files with bytes in the log that are no version yet: the number of the first such operation.
  CREATE TABLE unsettled(ino INTEGER PRIMARY KEY, number INTEGER NOT NULL);

  -- Rows that were, from record \`since\` up to, and without, \`until\`.
  CREATE TABLE node_past(ino INTEGER NOT NULL, since INTEGER NOT NULL, until INTEGER NOT NULL, data BLOB NOT NULL);
  CREATE INDEX node_past_by_file ON node_past(ino, since);
  CREATE TABLE edge_past(
    eid INTEGER NOT NULL, parent INTEGER NOT NULL, name TEXT NOT NULL, ino INTEGER NOT NULL,
    since INTEGER NOT NULL, until INTEGER NOT NULL, sum INTEGER NOT NULL
  );
  CREATE INDEX edge_past_by_name ON edge_past(parent, name, since);
  CREATE INDEX edge_past_by_number ON edge_past(parent, eid);
  CREATE INDEX edge_past_by_file ON edge_past(ino);
  CREATE TABLE xattr_past(
    ino INTEGER NOT NULL, name TEXT NOT NULL, value BLOB NOT NULL,
    since INTEGER NOT NULL, until INTEGER NOT NULL, sum INTEGER NOT NULL
  );
  CREATE INDEX xattr_past_by_file ON xattr_past(ino, name);

  -- Where the pieces of contents are.
  CREATE TABLE chunk(
    id BLOB PRIMARY KEY, pack INTEGER NOT NULL, offset INTEGER NOT NULL, length INTEGER NOT NULL, keyId INTEGER NOT NULL
  ) WITHOUT ROWID;
  CREATE INDEX chunk_by_pack ON chunk(pack);

  -- What every transaction did to the documents; each author's records are a chain by their hashes.
  CREATE TABLE journal(
    seq INTEGER PRIMARY KEY, author BLOB NOT NULL, number INTEGER NOT NULL, previous BLOB NOT NULL,
    time REAL NOT NULL, hash BLOB NOT NULL, signature BLOB
  );
  CREATE UNIQUE INDEX journal_by_author ON journal(author, number);
  CREATE TABLE change(doc TEXT NOT NULL, seq INTEGER NOT NULL, bytes BLOB NOT NULL, PRIMARY KEY (doc, seq)) WITHOUT ROWID;
  CREATE INDEX change_by_record ON change(seq);
  -- Documents as they were at record \`seq\`; the changes since are in \`change\`.
  CREATE TABLE document(id TEXT PRIMARY KEY, saved BLOB NOT NULL, seq INTEGER NOT NULL, keys INTEGER NOT NULL, sum INTEGER NOT NULL)
    WITHOUT ROWID;
  -- The tree that the documents show.
  CREATE TABLE tree_node(id TEXT PRIMARY KEY, alias TEXT, data BLOB NOT NULL) WITHOUT ROWID;
  CREATE INDEX tree_node_by_alias ON tree_node(alias) WHERE alias IS NOT NULL;
  CREATE TABLE tree_edge(
    node TEXT NOT NULL, slot TEXT NOT NULL, version TEXT NOT NULL, parent TEXT NOT NULL, name TEXT NOT NULL,
    conflictIn TEXT, displaced INTEGER, data BLOB NOT NULL, PRIMARY KEY (node, slot, version)
  ) WITHOUT ROWID;
  CREATE INDEX tree_edge_by_name ON tree_edge(parent, name);
  CREATE INDEX tree_edge_by_conflict ON tree_edge(conflictIn) WHERE conflictIn IS NOT NULL;
  CREATE INDEX tree_edge_displaced ON tree_edge(displaced) WHERE displaced IS NOT NULL;

  CREATE TABLE snapshot(name TEXT PRIMARY KEY, seq INTEGER NOT NULL, sec INTEGER NOT NULL, by TEXT NOT NULL)
    WITHOUT ROWID;
  `,
  `
  -- What changed since a record is what went after it.
  CREATE INDEX node_past_by_end ON node_past(until, ino);
  CREATE INDEX edge_past_by_end ON edge_past(until, eid);
  `,
  (db) => {
    db.exec(`
    -- When each record was written: history tells it when the record itself has gone.
    CREATE TABLE moment(seq INTEGER PRIMARY KEY, time INTEGER NOT NULL, sum INTEGER NOT NULL);
    -- The last record of each author that has gone from the journal.
    CREATE TABLE chain(author BLOB PRIMARY KEY, number INTEGER NOT NULL, hash BLOB NOT NULL) WITHOUT ROWID;
    -- Of each document: the record after which it began or was re-rooted, up to which changes are of another document;
    -- the one after which changes come on top of what is in \`document\`; its keys, and how often keys were set, ever.
    CREATE TABLE extent(
      doc TEXT PRIMARY KEY, root INTEGER NOT NULL, seq INTEGER NOT NULL, keys INTEGER NOT NULL, operations INTEGER NOT NULL
    ) WITHOUT ROWID;
    -- How much of an older volume's documents is history is not known: they are looked at once.
    INSERT INTO extent SELECT id, 0, seq, keys, 1000000000 FROM document;
    DELETE FROM document WHERE saved = x'';
    ALTER TABLE document DROP COLUMN seq;
    ALTER TABLE document DROP COLUMN keys;
    `);
    const moments = new RecordTimes(db);
    const records = db.prepare("SELECT seq, time FROM journal").all() as { seq: number; time: number }[];
    for (const { seq, time } of records) moments.add(seq, Math.floor(time));
  },
  `
  -- What every transaction did to the documents, here and on other copies, in the order in which it came here; each author's
  -- records are a chain by their hashes. \`seq\` is the transaction that it came with.
  DROP TABLE journal;
  DROP TABLE chain;
  ALTER TABLE change RENAME TO change_before;
  CREATE TABLE journal(
    id INTEGER PRIMARY KEY, seq INTEGER NOT NULL, author BLOB NOT NULL, number INTEGER NOT NULL, previous BLOB NOT NULL,
    time INTEGER NOT NULL, key BLOB, vouches BLOB NOT NULL, seen BLOB NOT NULL, hash BLOB NOT NULL, signature BLOB NOT NULL
  );
  CREATE UNIQUE INDEX journal_by_number ON journal(author, number);
  DROP INDEX change_by_record;
  CREATE TABLE change(doc TEXT NOT NULL, id INTEGER NOT NULL, bytes BLOB NOT NULL, PRIMARY KEY (doc, id)) WITHOUT ROWID;
  CREATE INDEX change_by_record ON change(id);
  -- How many records since \`seq\` set something in the document.
  ALTER TABLE extent ADD COLUMN changes INTEGER NOT NULL DEFAULT 0;
  -- Of each author the last record that is here, the key of the copy that writes so, and what it had seen.
  CREATE TABLE author(author BLOB PRIMARY KEY, key BLOB NOT NULL, number INTEGER NOT NULL, hash BLOB NOT NULL, seen BLOB NOT NULL)
    WITHOUT ROWID;
  -- Public keys of the copies that belong to the volume, and when each was let in, seconds since 1970.
  -- \`name\`: what it last called itself.
  CREATE TABLE copy(key BLOB PRIMARY KEY, since INTEGER NOT NULL, name TEXT) WITHOUT ROWID;
  -- What incarnations of copies last said that they have, signed; by which key, when and how much, told once more.
  CREATE TABLE statement(
    author BLOB NOT NULL, slot INTEGER NOT NULL, bytes BLOB NOT NULL, key BLOB NOT NULL, time INTEGER NOT NULL,
    numbers BLOB NOT NULL, PRIMARY KEY (author, slot)
  ) WITHOUT ROWID;
  -- Documents in which something may be dead that other copies may not know of. \`mark\`: how far these were when it was looked at.
  CREATE TABLE untrimmed(doc TEXT PRIMARY KEY, mark INTEGER NOT NULL) WITHOUT ROWID;
  -- Chunks that contents need and that are not here, as no copy had them when these came, or, with \`later\`, as nobody read them yet: with depth 0 of so many
  -- bytes, else a list for so many.
  CREATE TABLE absent(id BLOB PRIMARY KEY, depth INTEGER NOT NULL, size INTEGER NOT NULL, later INTEGER NOT NULL) WITHOUT ROWID;
  CREATE INDEX absent_wanted ON absent(id) WHERE later = 0;
  -- Rows that name contents which are shown nowhere and are needed to merge.
  ALTER TABLE tree_node ADD COLUMN kept INTEGER;
  CREATE INDEX tree_node_kept ON tree_node(id) WHERE kept IS NOT NULL;
  -- Documents and the rows of their tree are to be written anew: see state/directories/migrate_format_3.ts.
  INSERT INTO meta(key, value) SELECT 'isOfFormat3', 1 WHERE EXISTS (SELECT 1 FROM extent);
  `,
  // Format 5: a removed name records whether the file had other names. Older removals still count as the last
  // name.
  "",
  // Format 6: clocks no longer decide which records a replica accepts. Records that were refused for their
  // time arrive with the next exchange.
  `
  -- What later versions of the program say with a record.
  ALTER TABLE journal ADD COLUMN extensions BLOB NOT NULL DEFAULT x'';
  -- When it was heard here, by the clock of this machine: that of whoever said it may be wrong.
  ALTER TABLE statement ADD COLUMN heard INTEGER NOT NULL DEFAULT 0;
  UPDATE statement SET heard = time;
  -- Copies merge texts, and tell conflicts, by other rules: see state/directories/migrate_format_5.ts.
  INSERT INTO meta(key, value) SELECT 'isOfFormat5', 1 WHERE EXISTS (SELECT 1 FROM extent);
  `,
  // Format 7: the checksum by which reads verify a chunk. See chunkSum in state/chunks.
  "ALTER TABLE chunk ADD COLUMN sum INTEGER",
  // Format 8: the log may have whole files and tables of chunks, and the bases of folders may have cuts.
  "",
];

/**
 * Opens the database for writing, and migrates it to the format in use. Throws EINVAL for a newer format.
 */
export function openDatabase(path: string): DatabaseSync {
  const db = openSqlite(path);
  try {
    // Locking is not EXCLUSIVE, because the main isolate reads through its own connection. Commits reach the
    // kernel, and are synced before the operation log drops their operations. Incremental vacuum lets the
    // file shrink, but can only be enabled on a new database. The large cache keeps big transactions from
    // being written twice.
    const isNew = formatOf(db) === 0;
    for (
      const setting of [
        ...isNew ? ["auto_vacuum = INCREMENTAL"] : [],
        "journal_mode = WAL",
        "synchronous = NORMAL",
        "wal_autocheckpoint = 0",
        "journal_size_limit = 16777216",
        "cache_size = -32768",
      ]
    ) run(db, `PRAGMA ${setting}`);
    migrate(db, path);
  } catch (thrown) {
    db.close();
    throw thrown;
  }
  return db;
}

function migrate(db: DatabaseSync, path: string): void {
  let format = formatOf(db);
  const formatMax = Math.max(FORMAT, THIN_FORMAT);
  if (format > formatMax) {
    throw new NineError(
      "EINVAL",
      `${path} has format ${format} of a newer lux9; this version supports formats up to ${formatMax}: use the newer version`,
    );
  }
  for (const target = formatInUse(); format < target; format++) {
    transaction(db, () => {
      const migration = MIGRATIONS[format];
      if (typeof migration === "string") db.exec(migration);
      else migration(db);
      db.exec(`PRAGMA user_version = ${format + 1}`);
    });
  }
}

export function formatOf(db: DatabaseSync): number {
  return (db.prepare("PRAGMA user_version").get() as { user_version: number }).user_version;
}
