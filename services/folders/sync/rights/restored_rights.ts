/**
 * A volume holds neither the owners nor the ACLs of a folder's files. So a restore of a volume leaves them in a local file beside it,
 * which no other node can write, and a folder applies them when it first writes those files.
 */
import { rmSync } from "node:fs";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../../../lib/sqlite.ts";
import { S } from "../../../../9p/qid.ts";
import {
  type FileRights,
  modeAfterChange,
  modeForAnyGroup,
  withoutPrivileges,
} from "../../../../lib/rights/mod.ts";
import { isPresent, NineError } from "../../../../os/mod.ts";
import type { Disk } from "../disk/disk.ts";
import { parseTime } from "../entry.ts";
import type { Entry, VolumeLocation } from "../types.ts";
import { openPath } from "./read_rights.ts";
import { chmod, setRights } from "./set_rights.ts";

const FILE = "restored-rights.sqlite";
/** The row for all paths, from a vault that lists no files. */
const ANY_PATH = "*";

export class RestoredRightsWriter implements Disposable {
  readonly #db: DatabaseSync;
  readonly #set: StatementSync;
  readonly #delete: StatementSync;

  constructor(volumeFolder: string) {
    for (const end of ["", "-journal"]) rmSync(`${volumeFolder}/${FILE}${end}`, { force: true });
    this.#db = openSqlite(`${volumeFolder}/${FILE}`);
    this.#db.exec(
      "CREATE TABLE rights(path TEXT PRIMARY KEY, mtimeSec REAL, json TEXT) WITHOUT ROWID; BEGIN",
    );
    this.#set = this.#db.prepare("REPLACE INTO rights VALUES(?, ?, ?)");
    this.#delete = this.#db.prepare("DELETE FROM rights WHERE path = ?");
  }

  set(path: string, mtimeSec: number, rights: FileRights | "unknown"): void {
    if (rights === "unknown") this.#set.run(path, mtimeSec, null);
    else {
      const xattrs = Array.from(rights.xattrs, ([name, value]) => [name, value.toBase64()]);
      this.#set.run(path, mtimeSec, JSON.stringify([rights.mode, rights.uid, rights.gid, xattrs]));
    }
  }

  setAllUnknown(untilSec: number): void {
    this.set(ANY_PATH, untilSec, "unknown");
  }

  delete(path: string): void {
    this.#delete.run(path);
  }

  commit(): void {
    this.#db.exec("COMMIT");
  }

  [Symbol.dispose](): void {
    this.#db.close();
  }
}

export class RestoredRights {
  #source: { readonly db: DatabaseSync; find?: StatementSync; readonly top: string } | undefined;
  #incomplete = 0;

  /** Does nothing unless the volume came from a vault. */
  open(location: VolumeLocation | undefined): void {
    this.close();
    if (location === undefined || !isPresent(`${location.volumeFolder}/${FILE}`)) return;
    const db = openSqlite(`${location.volumeFolder}/${FILE}`, { readOnly: true });
    this.#source = { db, top: location.top };
  }

  close(): void {
    this.#source?.db.close();
    this.#source = undefined;
  }

  get notice(): string | undefined {
    if (this.#incomplete === 0) return undefined;
    return `The owner, group or ACL of ${this.#incomplete} of the restored files is unknown or cannot be set here, ` +
      "so other users may have less access to them than before";
  }

  /** A directory that has files of its own keeps its rights. */
  applyToTop(disk: Disk): void {
    if (this.#source === undefined || disk.list("").size > 0) return;
    this.apply(disk, "", "", { kind: "directory", mode: 0o777, mtime: "0.0" });
  }

  /** Gives the new file at `made` the rights that `path` had. `inTree` is the volume's file. */
  apply(disk: Disk, made: string, path: string, inTree: Pick<Entry, "kind" | "mode" | "mtime">): void {
    const row = this.#rowOf(path);
    if (row === undefined) return;
    // A later file of the same name is not the restored one.
    const isLater = parseTime(inTree.mtime).sec > row.mtimeSec;
    if (isLater && (inTree.kind !== "directory" || row.rights === undefined)) return;
    using file = openPath(disk, made);
    if (file.entry.kind !== inTree.kind) return;
    if (row.rights === undefined) {
      const mode = modeForAnyGroup(file.entry.mode);
      if (mode === file.entry.mode || path === "") return;
      chmod(file, mode);
      this.#incomplete++;
      return;
    }
    const rights = withoutPrivileges(row.rights);
    if ((rights.mode & S.IFMT) !== TYPES[inTree.kind]) return;
    if (
      setRights(file, { ...rights, mode: rights.mode & (~0o777 | modeAfterChange(rights, inTree.mode)) }) !==
      "all"
    ) {
      this.#incomplete++;
    }
  }

  #rowOf(path: string): { mtimeSec: number; rights?: FileRights } | undefined {
    const source = this.#source;
    if (source === undefined) return undefined;
    try {
      source.find ??= source.db.prepare(`SELECT mtimeSec, json FROM rights WHERE path IN (?, '${ANY_PATH}')`);
      const row = source.find.get(source.top + (path && `/${path}`));
      if (row === undefined) return undefined;
      const rights = row.json === null ? undefined : parseRights(row.json as string);
      return { mtimeSec: Number(row.mtimeSec), rights };
    } catch {
      // Damage must not stop the folder. The rights count as unknown, which the notice reports.
      return { mtimeSec: Infinity };
    }
  }
}

const TYPES: Partial<Record<Entry["kind"], number>> = { file: S.IFREG, directory: S.IFDIR, symlink: S.IFLNK };

function parseRights(json: string): FileRights {
  const [mode, uid, gid, xattrs]: [number, number, number, [string, string][]] = JSON.parse(json);
  const isWhole = [mode, uid, gid].every((number) => number === number >>> 0) &&
    xattrs.every(([name]) => /^[^\0]{1,255}$/.exec(name)?.[0] === name);
  if (!isWhole) throw new NineError("EIO", `${FILE} is damaged`);
  return {
    mode,
    uid,
    gid,
    xattrs: new Map(xattrs.map(([name, value]) => [name, Uint8Array.fromBase64(value)])),
  };
}
