import { NineError, type Principal } from "../../9p/mod.ts";
import {
  COMPANIONS,
  type FileUse,
  HEAD_BYTES,
  journalModeOf,
  lostName,
  newConflictName,
  splitCompanion,
} from "../../state/store/mod.ts";
import type { Inode } from "./inode.ts";
import type { Place } from "./place.ts";
import type { Tree } from "./tree.ts";

/** What matters here of an open descriptor. */
interface Descriptor {
  readonly append: boolean;
  readonly writes: boolean;
}

/** A file that is open for writing, or on which locks were asked for. */
interface Open {
  /** Each with the place that it was opened by. */
  readonly descriptors: Map<Descriptor, Place>;
  isWritten: boolean;
  /** Set by the first request for a lock. */
  isLocked: (() => boolean) | undefined;
  /** The name that it had until a change of another copy took that. */
  former: Name | undefined;
  /** Set while that change has left it without any name: it and the other files of its database. */
  stranded: readonly Open[] | undefined;
}

interface Name {
  readonly dir: Place;
  readonly name: string;
}

/**
 * Keeps all writes through one descriptor in one file, whatever other copies do to its name. The Worker decides what their
 * changes do to an open file, by its use. One that is left without a name gets one again when it is written to.
 */
export class OpenFiles {
  readonly #tree: Tree;
  readonly #open = new Map<Inode, Open>();
  /** Files that have been stranded. */
  readonly #replaced = new WeakSet<Inode>();

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** Writes to a file that another copy took the name from, and that nobody here has open, would be lost. */
  checkCurrent(place: Place, wasNamed: boolean): void {
    const { inode } = place;
    if (inode.nlink > 0 || this.#open.has(inode) || !wasNamed && !this.#replaced.has(inode)) return;
    throw new NineError("ESTALE", `${place.path} was removed or replaced just now: open it again`);
  }

  opened(place: Place, descriptor: Descriptor): void {
    if (descriptor.writes) this.#track(place, descriptor);
  }

  closed({ inode }: Place, descriptor: Descriptor): void {
    const open = this.#open.get(inode);
    if (!open?.descriptors.delete(descriptor) || open.descriptors.size > 0) return;
    this.#open.delete(inode);
    if (open.isLocked) this.#tree.store.openWrites.unlocked(inode.ino);
  }

  /** A lock on the file is about to be taken or released. */
  locking(place: Place, descriptor: Descriptor, isLocked: () => boolean): void {
    if (place.inode.contents === undefined) return;
    this.#track(place, descriptor).isLocked = isLocked;
    if (!isLocked()) this.#tree.store.openWrites.unlocked(place.inode.ino);
  }

  /** What the holder of a lock has to wait for before it looks at the file: the contents may be about to change. */
  beforeReading({ inode }: Place): Promise<void> | undefined {
    return this.#open.get(inode)?.isLocked?.() ? this.#tree.store.paused() : undefined;
  }

  /** To be called before the file is written to or cut. */
  beforeWriting({ inode }: Place, by: Principal): void {
    const open = this.#open.get(inode);
    if (open === undefined) return;
    open.isWritten = true;
    // SQLite writes its shared memory for reading too.
    if (open.stranded && splitCompanion(open.former!.name).suffix !== "-shm") this.#rescue(open.stranded, by);
  }

  /**
   * To be called before a file is made, opened for writing or removed. SQLite finds a journal or log by the name that it opened
   * the database with. If another copy's version has that name by now, it would apply that version's journal to its own file,
   * and then remove it. The asker is known only by its lock: on the displaced database, while nobody locks the new one.
   */
  checkJournal(dir: Place, name: string, isRemoval = false): void {
    // A connection in WAL mode holds its lock all the time, and removes no log once its database has moved.
    if (!name.endsWith("-journal") && (isRemoval || !name.endsWith("-wal"))) return;
    const { database } = splitCompanion(name);
    const isLocked = (inode: Inode | undefined) => inode && this.#open.get(inode)?.isLocked?.();
    const hasMoved = this.#open.values().some((open) => open.isLocked?.() && hadName(open, dir, database));
    if (!hasMoved || isLocked(this.#tree.child(dir, database)?.inode)) return;
    throw new NineError(
      "EACCES",
      `Another copy's version has taken the name ${dir.pathTo(database)}: open the database again`,
    );
  }

  uses(): Map<number, FileUse> {
    const uses = new Map<number, FileUse>();
    for (const [{ ino }, open] of this.#open) {
      const use = this.#useOf(open);
      if (use !== undefined) uses.set(ino, use);
    }
    return uses;
  }

  inTransaction(): number[] {
    return [...this.#open].flatMap(([{ ino }, open]) =>
      open.isLocked?.() && this.#journalModeOf(placeOf(open)) === "rollback" ? [ino] : []
    );
  }

  /** Notes what `reload`, which shows the changes of other copies, does to the names of open files. */
  during(reload: () => void): void {
    const named = [...this.#open.values()].flatMap((open) => {
      const place = placeOf(open);
      return place.inode.nlink === 0 ? [] : [{ open, place, dir: place.parent, name: place.name }];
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

  #track(place: Place, descriptor: Descriptor): Open {
    let open = this.#open.get(place.inode);
    if (open === undefined) {
      open = {
        ...{ descriptors: new Map(), isWritten: false },
        ...{ isLocked: undefined, former: undefined, stranded: undefined },
      };
      this.#open.set(place.inode, open);
    }
    open.descriptors.set(descriptor, place);
    return open;
  }

  #useOf(open: Open): FileUse | undefined {
    const isLocked = open.isLocked?.();
    if (isLocked && this.#journalModeOf(placeOf(open))) return "database";
    const writers = [...open.descriptors.keys()].filter(({ writes }) => writes);
    if (writers.length === 0) return undefined;
    if (isLocked === false || writers.every(({ append }) => append)) return "shared";
    return isLocked || open.isWritten ? "private" : "unused";
  }

  /** A new or encrypted database is known by the file beside it. */
  #journalModeOf({ inode, parent, name, removed }: Place): "wal" | "rollback" | undefined {
    if (removed) return undefined;
    if (parent.children?.has(`${name}-wal`)) return "wal";
    if (parent.children?.has(`${name}-journal`)) return "rollback";
    const head = new Uint8Array(HEAD_BYTES);
    try {
      inode.contents!.read(this.#tree.store, 0, head);
    } catch (thrown) {
      // No program has read these bytes either.
      if (!(thrown instanceof NineError)) throw thrown;
    }
    return journalModeOf(head);
  }

  /** A file that another copy removed gets its name back. One that it replaced gets a conflict name, and so does a database. */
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
      // A program ends its transaction by removing the journal's old name: under a new one, it would undo the commit.
      const isJournal = suffix === "-journal" && stranded.length > 1;
      if (!isJournal) this.#link(placeOf(open), dir, base + suffix, by);
      open.stranded = undefined;
      if (isBack) open.former = undefined;
    }
  }

  /** The directory as the table has it: nothing kept its old place there. */
  #find(dir: Place): Place | undefined {
    if (dir.isRoot || dir.inTable) return dir;
    const above = dir.removed ? undefined : this.#find(dir.parent);
    const found = above && this.#tree.child(above, dir.name);
    return found?.inode.isDirectory ? found : undefined;
  }

  #conflictName(dir: Place, name: string): string {
    for (;;) {
      const free = newConflictName(this.#tree.store.index, name);
      if (["", ...COMPANIONS].every((suffix) => !this.#tree.child(dir, free + suffix))) return free;
    }
  }

  #link(place: Place, dir: Place, name: string, by: Principal): void {
    const tree = this.#tree;
    const [now, eid] = [tree.now(), tree.store.nextEid()];
    const logged = tree.log("link", by, now, { ino: place.inode.ino, parent: dir.inode.ino, eid, name });
    place.removed = false;
    tree.places.move(place, dir, name, eid);
    tree.entered(place, logged, by, now);
    place.inode.ctime = now;
  }
}

/** A place of the file, if possible one that has a name. */
function placeOf({ descriptors }: Open): Place {
  return descriptors.values().find(({ removed }) => !removed) ?? descriptors.values().next().value!;
}

/** After a restart of the node only its conflict name tells which name an open file had. */
function hadName(open: Open, dir: Place, name: string): boolean {
  if (open.former?.dir === dir && open.former.name === name) return true;
  const place = placeOf(open);
  return !place.removed && place.parent === dir && lostName(place.name) === name;
}
