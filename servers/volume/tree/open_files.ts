import { type FileLocks, NineError, type Principal } from "../../../9p/mod.ts";
import {
  COMPANIONS,
  type FileUse,
  journalModeOf,
  lostName,
  newConflictName,
  splitCompanion,
} from "../../../state/store/mod.ts";
import type { Inode } from "./inode.ts";
import type { Dentry } from "./dentry.ts";
import { headOf, isInRemoteTransaction, LOCKED_REMOTELY } from "./remote_transaction.ts";
import type { VolumeTree } from "./tree.ts";

interface Descriptor {
  readonly append: boolean;
  readonly writes: boolean;
}

/** A file that is open for writing, or on which locks were requested. */
interface Open {
  /** Each descriptor, with the dentry through which it was opened. */
  readonly descriptors: Map<Descriptor, Dentry>;
  isWritten: boolean;
  /** Set by the first request for a lock. */
  isLocked?: () => boolean;
  /** The name that the file had until a merge took it away. */
  former?: Name;
  /** Set while that merge has left the file without any name: this file, and the others of its database. */
  stranded?: readonly Open[];
}

interface Name {
  readonly dir: Dentry;
  readonly name: string;
}

/**
 * Keeps all writes through one descriptor in one file, whatever other replicas do to its name. The Worker
 * decides by the file's use how a merge affects it. A file that is left without a name gets one again at its
 * next write:
 *
 *     A program on A has notes.txt open for writing. B removes notes.txt, and A merges that.
 *     The program writes again.
 *     The file reappears as notes.txt, or under a conflict name if B had replaced it.
 */
export class OpenFiles {
  readonly #tree: VolumeTree;
  readonly #open = new Map<Inode, Open>();
  readonly #replaced = new WeakSet<Inode>();

  constructor(tree: VolumeTree) {
    this.#tree = tree;
  }

  /**
   * Throws ESTALE for a file that a merge has unlinked and that no client has open: writes to it would be
   * lost.
   */
  checkCurrent(dentry: Dentry, wasNamed: boolean): void {
    const { inode } = dentry;
    if (inode.nlink > 0 || this.#open.has(inode) || !wasNamed && !this.#replaced.has(inode)) return;
    throw new NineError("ESTALE", `${dentry.path} was removed or replaced just now: open it again`);
  }

  opened(dentry: Dentry, descriptor: Descriptor): void {
    if (descriptor.writes) this.#track(dentry, descriptor);
  }

  closed({ inode }: Dentry, descriptor: Descriptor): void {
    const open = this.#open.get(inode);
    if (!open?.descriptors.delete(descriptor) || open.descriptors.size > 0) return;
    this.#open.delete(inode);
    if (open.isLocked) this.#tree.store.openWrites.unlocked(inode.ino);
  }

  /** A lock on the file is about to be taken or released. Returns the answers if the engine must not grant it. */
  locking(dentry: Dentry, descriptor: Descriptor, isLocked: () => boolean): FileLocks | undefined {
    if (dentry.inode.contents === undefined) return undefined;
    this.#track(dentry, descriptor).isLocked = isLocked;
    if (isLocked()) return undefined;
    this.#tree.store.openWrites.unlocked(dentry.inode.ino);
    return !dentry.removed && isInRemoteTransaction(this.#tree, dentry.parent, dentry.name)
      ? LOCKED_REMOTELY
      : undefined;
  }

  /**
   * Call before a file is opened for writing. Stops the rollback of another replica's transaction by a program whose
   * mount sends no locks, or that got its lock during the merge.
   */
  checkRollback({ parent, name }: Dentry): void {
    const { database, suffix } = splitCompanion(name);
    const inode = suffix === "-journal" && this.#tree.child(parent, database)?.inode;
    if (!inode || !this.hasWriter(inode) || !isInRemoteTransaction(this.#tree, parent, database)) return;
    throw new NineError(
      "EACCES",
      `Another node is in a transaction of ${
        parent.pathTo(database)
      }: try again when it has ended, or a minute after its last write`,
    );
  }

  /**
   * A promise that the holder of a lock must wait for before reading, because a merge may be about to change
   * the file.
   */
  beforeReading({ inode }: Dentry): Promise<void> | undefined {
    return this.#open.get(inode)?.isLocked?.() ? this.#tree.store.paused() : undefined;
  }

  /**
   * Call when a client has removed or replaced a name. The user who tidies up a conflict file cannot know that a program has
   * followed its file to that name, so the file comes back at the next write. A database is of no use without its other files.
   */
  unlinked({ inode, parent, name }: Dentry): void {
    const open = this.#open.get(inode);
    if (!open || inode.nlink > 0 || open.isLocked || lostName(name) === undefined) return;
    if (splitCompanion(name).suffix !== "") return;
    open.former = { dir: parent, name };
    open.stranded = [open];
  }

  /** Call before the file is written or truncated. */
  beforeWriting(dentry: Dentry, by: Principal): void {
    const open = this.#open.get(dentry.inode);
    if (open === undefined) return;
    // A mount may have reopened the journal before it took the database's lock again.
    if (!dentry.removed && dentry.name.endsWith("-journal")) this.checkJournal(dentry.parent, dentry.name);
    open.isWritten = true;
    // SQLite writes its shared memory for reading too.
    if (open.stranded && splitCompanion(open.former!.name).suffix !== "-shm") this.#rescue(open.stranded, by);
  }

  /**
   * Call before a file is created, opened for writing or removed. SQLite finds a journal or WAL by the name
   * under which it opened the database. If another replica's version has that name now, SQLite would apply
   * that version's journal to its own file, and then remove it. Such a caller is recognised only by its lock:
   * the displaced database is locked, and the new one is not.
   */
  checkJournal(dir: Dentry, name: string, isRemoval = false): void {
    // A connection in WAL mode always holds its lock, and does not remove the WAL once its database has
    // moved.
    if (!name.endsWith("-journal") && (isRemoval || !name.endsWith("-wal"))) return;
    const { database } = splitCompanion(name);
    const isLocked = (inode: Inode | undefined) => inode && this.#open.get(inode)?.isLocked?.();
    const moved = [
      ...this.#open.values().filter((open) => open.isLocked?.() && hadName(open, dir, database)),
    ];
    if (moved.length === 0) return;
    const mayCommit = isRemoval && moved.some((open) => this.#hasClosedJournal(open));
    if (!mayCommit && isLocked(this.#tree.child(dir, database)?.inode)) return;
    throw new NineError(
      "EACCES",
      `Another replica's version has taken the name ${dir.pathTo(database)}: open the database again`,
    );
  }

  /**
   * SQLite commits by closing its journal and removing it under its old name. That must fail for a displaced
   * database: its own journal has moved with it, and will undo the commit.
   */
  #hasClosedJournal(database: Open): boolean {
    const { parent, name, removed } = dentryOf(database);
    const journal = removed ? undefined : this.#tree.child(parent, `${name}-journal`);
    return journal !== undefined && !this.hasWriter(journal.inode);
  }

  uses(): Map<number, FileUse> {
    const uses = new Map<number, FileUse>();
    for (const [{ ino }, open] of this.#open) {
      const use = this.#useOf(open);
      if (use !== undefined) uses.set(ino, use);
    }
    return uses;
  }

  databases(): string[] {
    return [...this.#open.values()].flatMap((open) =>
      this.#useOf(open) === "database" ? [dentryOf(open).path] : []
    );
  }

  hasWriter(inode: Inode): boolean {
    return this.#open.get(inode)?.descriptors.keys().some(({ writes }) => writes) ?? false;
  }

  inTransaction(): number[] {
    return [...this.#open].flatMap(([{ ino }, open]) =>
      open.isLocked?.() && this.#journalModeOf(dentryOf(open)) === "rollback" ? [ino] : []
    );
  }

  /** Runs `reload`, which shows a merge, and records its effect on the names of open files. */
  during(reload: () => void): void {
    const named = [...this.#open.values()].flatMap((open) => {
      const dentry = dentryOf(open);
      return dentry.inode.nlink === 0 ? [] : [{ open, place: dentry, dir: dentry.parent, name: dentry.name }];
    });
    reload();
    const moved = named.filter(({ place, dir, name }) =>
      place.removed || place.parent !== dir || place.name !== name
    );
    for (const { open, dir, name } of moved) open.former = { dir, name };
    const databases = Map.groupBy(
      moved.filter(({ place }) => place.inode.nlink === 0),
      ({ dir, name }) => `${dir.inode.ino}/${splitCompanion(name).database}`,
    );
    for (const files of databases.values()) {
      for (const { place } of files) this.#replaced.add(place.inode);
      const together = files.map(({ open }) => open);
      const isDatabase = files.some(({ open }) => open.isLocked);
      for (const open of together) open.stranded = isDatabase ? together : [open];
    }
  }

  #track(dentry: Dentry, descriptor: Descriptor): Open {
    const open = this.#open.getOrInsert(dentry.inode, { descriptors: new Map(), isWritten: false });
    open.descriptors.set(descriptor, dentry);
    return open;
  }

  #useOf(open: Open): FileUse | undefined {
    const isLocked = open.isLocked?.();
    if (isLocked && this.#journalModeOf(dentryOf(open))) return "database";
    const writers = [...open.descriptors.keys()].filter(({ writes }) => writes);
    if (writers.length === 0) return undefined;
    if (isLocked === false || writers.every(({ append }) => append)) return "shared";
    return isLocked || open.isWritten ? "private" : "unused";
  }

  /** A new or encrypted database is recognised by its companion file. */
  #journalModeOf({ inode, parent, name, removed }: Dentry): "wal" | "rollback" | undefined {
    if (removed) return undefined;
    if (parent.children?.has(`${name}-wal`)) return "wal";
    if (parent.children?.has(`${name}-journal`)) return "rollback";
    return journalModeOf(headOf(this.#tree, inode));
  }

  /**
   * Gives stranded files names again. A file that another replica removed gets its old name. A replaced file,
   * or a database, gets a conflict name.
   */
  #rescue(stranded: readonly Open[], by: Principal): void {
    const files = stranded.filter(({ descriptors }) => descriptors.size > 0);
    const { dir: before, name } = files[0].former!;
    const dir = this.#find(before) ?? this.#tree.root;
    const { database, suffix } = splitCompanion(name);
    const isAlone = stranded.length === 1 && suffix === "";
    const isBack = isAlone && dir.path === before.path && !this.#tree.child(dir, name);
    const base = isBack ? name : this.#conflictName(dir, database);
    for (const open of files) {
      const { suffix } = splitCompanion(open.former!.name);
      this.#link(dentryOf(open), dir, base + suffix, by);
      open.stranded = undefined;
      if (isBack) open.former = undefined;
    }
  }

  /** Looks the directory up again, because its old dentry may have been evicted from the table. */
  #find(dir: Dentry): Dentry | undefined {
    if (dir.isRoot || dir.inTable) return dir;
    const above = dir.removed ? undefined : this.#find(dir.parent);
    const found = above && this.#tree.child(above, dir.name);
    return found?.inode.isDirectory ? found : undefined;
  }

  #conflictName(dir: Dentry, name: string): string {
    for (;;) {
      const free = newConflictName(this.#tree.store.index, name);
      if (["", ...COMPANIONS].every((suffix) => !this.#tree.child(dir, free + suffix))) return free;
    }
  }

  #link(dentry: Dentry, dir: Dentry, name: string, by: Principal): void {
    const tree = this.#tree;
    const now = tree.now();
    const eid = tree.store.nextEid();
    const logged = tree.log("link", by, now, { ino: dentry.inode.ino, parent: dir.inode.ino, eid, name });
    dentry.removed = false;
    tree.places.move(dentry, dir, name, eid);
    tree.entered(dentry, logged, by, now);
    dentry.inode.ctime = now;
  }
}

/** A dentry of the file, preferably one that still has its name. */
function dentryOf({ descriptors }: Open): Dentry {
  return descriptors.values().find(({ removed }) => !removed) ?? descriptors.values().next().value!;
}

/** After a restart of the node, only its conflict name shows which name an open file had. */
function hadName(open: Open, dir: Dentry, name: string): boolean {
  if (open.former?.dir === dir && open.former.name === name) return true;
  const dentry = dentryOf(open);
  return !dentry.removed && dentry.parent === dir && lostName(dentry.name) === name;
}
