import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../../lib/sqlite.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { NineError } from "../../../os/mod.ts";
import { statementsOf, transaction } from "../../../state/store/mod.ts";
import { unpackEntry } from "../archive/entry.ts";
import { type Change, unpackChanges } from "../archive/parts.ts";
import type { Archive } from "../head/mod.ts";
import type { Objects } from "../objects/mod.ts";
import { isFileName } from "./file_name.ts";

const LINK_COUNTS_MAX = 16_384;

/** The names of all points of an archive, so that one path can be found in each point without reading the vault again. */
export class NameIndex implements Disposable {
  readonly #db: DatabaseSync;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;
  /** The objects whose changes it has. */
  readonly #parts = new Set<string>();
  /** The changes that it has from the head. */
  #recent: Change[] = [];
  /** A count reads all names of its file, and a listing asks for it at each of them. */
  readonly #linkCounts = new Map<string, number>();

  /** Without a folder it is in memory. */
  constructor(folder?: string) {
    this.#db = openSqlite(folder === undefined ? ":memory:" : `${folder}/names.sqlite`);
    try {
      this.#db.exec(SCHEMA);
      this.#sql = statementsOf(this.#db, SQL);
    } catch (thrown) {
      this.#db.close();
      throw thrown;
    }
  }

  /** Becomes the index of this archive, and reads only the objects that are new. */
  async follow(objects: Objects, { changes, recentChanges }: Archive): Promise<void> {
    for (const { path, point } of this.#recent) this.#sql.remove.run(...split(path), point);
    this.#recent = [];
    if (!this.#parts.isSubsetOf(new Set(changes.map(({ ref }) => ref.name)))) {
      this.#sql.clear.run();
      this.#parts.clear();
    }
    for (const { ref } of changes.filter(({ ref }) => !this.#parts.has(ref.name))) {
      const bytes = await objects.read(ref);
      // Without these changes, a file could be shown in an older version.
      if (bytes === undefined) {
        throw new NineError(
          "EIO",
          "The vault has lost a part of its list of files: lux9 vault restore --to gets the files that are left",
        );
      }
      this.add(unpackChanges(bytes));
      this.#parts.add(ref.name);
    }
    this.#recent = [...unpackChanges(Uint8Array.fromBase64(recentChanges))];
    this.add(this.#recent);
  }

  add(changes: Iterable<Change>): void {
    this.#linkCounts.clear();
    transaction(this.#db, () => {
      for (const { path, point, entry } of changes) {
        const [parent, name] = split(path);
        if (path !== "" && !isFileName(name)) continue;
        this.#sql.add.run(parent, name, point, entry, entry && unpackEntry(entry).link || null);
      }
    });
  }

  /** The packed entry that a path has in the point with this number. */
  entry(point: number, path: string): Uint8Array | undefined {
    return this.#sql.entry.get(...split(path), point)?.entry as Uint8Array | null ?? undefined;
  }

  children(point: number, path: string, after: string, max: number): { name: string; entry: Uint8Array }[] {
    return this.#sql.children.all(`${path}/`, after, point, max) as { name: string; entry: Uint8Array }[];
  }

  /** The number of names that a file with hard links has. */
  linkCount(point: number, link: string): number {
    evictOldest(this.#linkCounts, LINK_COUNTS_MAX);
    return this.#linkCounts.getOrInsertComputed(
      `${point} ${link}`,
      () => this.#sql.linkCount.get(link, point)!.count as number,
    );
  }

  [Symbol.dispose](): void {
    this.#db.close();
  }
}

/** The folder with its last slash, and the name. */
function split(path: string): [string, string] {
  const cut = path.lastIndexOf("/") + 1;
  return [path.slice(0, cut), path.slice(cut)];
}

const SCHEMA = `
  PRAGMA journal_mode = MEMORY; PRAGMA synchronous = OFF;
  CREATE TABLE change(parent TEXT, name TEXT, point INTEGER, entry BLOB, link TEXT, PRIMARY KEY (parent, name, point)) WITHOUT ROWID;
  CREATE INDEX change_by_link ON change(link) WHERE link IS NOT NULL;
`;

/** The row `one` is its path's last change up to a point. */
const IS_IN_FORCE =
  "point = (SELECT max(point) FROM change WHERE parent = one.parent AND name = one.name AND point <= ?)";

const SQL = {
  add: "INSERT OR REPLACE INTO change VALUES(?, ?, ?, ?, ?)",
  remove: "DELETE FROM change WHERE parent = ? AND name = ? AND point = ?",
  clear: "DELETE FROM change",
  entry: "SELECT entry FROM change WHERE parent = ? AND name = ? AND point <= ? ORDER BY point DESC LIMIT 1",
  children:
    `SELECT name, entry FROM change AS one WHERE parent = ? AND name > ? AND entry IS NOT NULL AND ${IS_IN_FORCE} ORDER BY name LIMIT ?`,
  linkCount: `SELECT count(*) AS count FROM change AS one WHERE link = ? AND ${IS_IN_FORCE}`,
} as const;
