import { evictOldest } from "../../../../lib/evict_oldest.ts";
import { killPoint } from "../../../../lib/supervisor/mod.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import { hashOf } from "../entry.ts";
import type { FolderReport, RightsCursor } from "../types.ts";
import { readRights } from "./read_rights.ts";

/** A backup that has missed more changes than this reads the rights of all files. */
const PATHS_MAX = 20_000;
const LOCAL_PATHS_MAX = 200_000;

interface Noted {
  readonly serial: number;
  readonly digest: string;
  /** When a directory was last moved to this path. */
  readonly movedSerial: number;
}

/**
 * Lists the paths whose rights may have changed, so that a backup reads only those. It is not stored: after a start, each backup
 * reads all rights once. It lists no files until a backup has asked.
 */
export class RightsJournal {
  readonly #epoch = crypto.randomUUID();
  /** In the order of their serials. */
  readonly #noted = new Map<string, Noted>();
  /** The paths of the running round, and whether each was moved there. */
  readonly #touched = new Map<string, boolean>();
  /** The serial at which the user last changed a path's attributes on this machine. */
  readonly #local = new Map<string, number>();
  #serial = 0;
  /** The changes up to this serial are forgotten. */
  #floor = 0;
  /** The identity of the directory that the last round found. Undefined if that round failed. */
  #identity: string | undefined;
  isUsed = false;

  touched(path: string, isMoved = false): void {
    if (!this.isUsed || this.#touched.size > PATHS_MAX) return;
    if (!this.#touched.get(path)) this.#touched.set(path, isMoved);
  }

  changedLocally(path: string): void {
    this.#local.delete(path);
    this.#local.set(path, this.#serial + 1);
    evictOldest(this.#local, LOCAL_PATHS_MAX);
  }

  /** Call at the start of a round, and without a disk after one has failed. */
  found(disk: Disk | undefined): void {
    if (disk && disk.identity !== this.#identity) this.#forgetAll();
    this.#identity = disk?.identity;
  }

  /** Call at the end of a round. */
  finish(disk: Disk): void {
    if (!this.isUsed || this.#touched.size > PATHS_MAX) this.#forgetAll();
    // The top has no base, so no pass reports it.
    this.#touched.set("", false);
    disk.release();
    for (const [path, isMoved] of this.#touched) {
      killPoint();
      const digest = digestOf(disk, path);
      const before = this.#noted.get(path);
      if (digest === before?.digest && !isMoved) continue;
      if (path === "" && before) this.changedLocally(path);
      const serial = ++this.#serial;
      this.#noted.delete(path);
      this.#noted.set(path, { serial, digest, movedSerial: isMoved ? serial : before?.movedSerial ?? 0 });
    }
    this.#touched.clear();
    for (const [path, { serial }] of this.#noted) {
      if (this.#noted.size <= PATHS_MAX) break;
      this.#noted.delete(path);
      this.#floor = serial;
    }
  }

  get serial(): number {
    return this.#serial;
  }

  since(cursors: readonly RightsCursor[]): FolderReport["rights"] {
    this.isUsed = true;
    if (this.#identity === undefined) return undefined;
    const after = cursors.find(({ epoch }) => epoch === this.#epoch)?.serial ?? -1;
    const changed = this.#noted.entries().filter(([, { serial }]) => serial > after)
      .map(([path, { movedSerial }]) => ({ path, isDeep: movedSerial > after }));
    return {
      identity: this.#identity,
      cursor: { epoch: this.#epoch, serial: this.#serial },
      changed: after < this.#floor ? [{ path: "", isDeep: true }] : [...changed],
      changedLocally: [...this.#local.keys().filter((path) => this.#local.get(path)! > after)],
    };
  }

  #forgetAll(): void {
    this.#touched.clear();
    this.#noted.clear();
    this.#floor = ++this.#serial;
  }
}

function digestOf(disk: Disk, path: string): string {
  const rights = attempt(() => readRights(disk, path));
  if (rights === undefined) return "";
  const { entry, mode, uid, gid, xattrs } = rights;
  return hashOf([entry.id, mode, uid, gid, ...xattrs].join(" "));
}
