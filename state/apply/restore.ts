import { NineError } from "../../os/mod.ts";
import { S } from "../../9p/qid.ts";
import type { Fields, Logged, Operation, Restore } from "../operation/mod.ts";
import {
  type ChangeReader,
  COMPANIONS,
  type IndexWriter,
  isDirectory,
  isHot,
  journalModeOf,
  type NodeRow,
  type PastReader,
  ROOT_INO,
  sameAttributes,
  sameContents,
  sameTime,
} from "../store/mod.ts";
import type { Applier } from "./applier.ts";

export interface RestoreOptions {
  readonly past: PastReader;
  readonly changes: ChangeReader;
  readonly index: IndexWriter;
  readonly applier: Applier;
  /** The first bytes of a file. Undefined if they are not fetched. */
  readonly headOf: (file: NodeRow) => Uint8Array | undefined;
  /** Allocates inode numbers for recreated files. */
  readonly nextIno: () => number;
  /** Called if the snapshot does not exist. Nothing is restored then. */
  readonly onDamage: (reason: string) => void;
}

/** `seq` is the journal record that the snapshot names. */
interface RestoreTo extends RestoreOptions {
  readonly seq: number;
}

const DEPTH_MAX = 10_000;

/**
 * Restores a path from a snapshot by ordinary operations. All run in the open transaction, which must be
 * empty so far. The cost is proportional to the difference:
 *
 * 1. Remove the names below the path that the snapshot lacks. A file that has another name in the
 *    snapshot is parked in a hidden folder.
 * 2. Add the snapshot's missing names. Each leads to the same file if that is in reach, or else to a copy.
 * 3. Restore contents and attributes.
 *
 * A file keeps its identity if it has a name below the path now, or still has a name outside the path that it
 * had in the snapshot. Nothing outside the path changes: a file that was moved out stays there, and a copy
 * takes its old place. The exception is an SQLite database, whose companion files are restored with it.
 */
export function restore(options: RestoreOptions, operation: Restore, place: Logged): void {
  const seq = options.past.recordNamed(operation.snapshot);
  if (seq === undefined) {
    return options.onDamage(
      `There is no snapshot ${operation.snapshot}: nothing was restored`,
    );
  }
  new Restorer({ ...options, seq }, operation, place).run();
}

class Restorer {
  readonly #options: RestoreTo;
  readonly #operation: Restore;
  readonly #place: Logged;
  /** The path in the snapshot. */
  readonly #source: readonly string[];
  readonly #held: ReadonlySet<number>;
  /** The inode that the path led to in the snapshot, and a cache of which inodes were at or below it. */
  #target = ROOT_INO;
  readonly #wasBelowCache = new Map<number, boolean>();
  /** The folder that held the target in the snapshot. */
  #targetParent = ROOT_INO;
  /** A file is in reach if it is one of these or below one of them. */
  readonly #reach = new Set<number>();
  readonly #isKept = new Map<number, boolean>();
  /** The hidden folder in which files are parked until they get their name. */
  #parking: { readonly ino: number; readonly rootBefore: NodeRow; readonly name: string } | undefined;
  readonly #parked = new Map<number, string>();
  /** Maps the inode of a deleted file to the inode of its new copy. */
  readonly #copies = new Map<number, number>();
  /** Maps a current inode to the snapshot's inode whose contents and attributes it must get. */
  readonly #toRestore = new Map<number, number>();

  constructor(options: RestoreTo, operation: Restore, place: Logged) {
    this.#options = options;
    this.#operation = operation;
    this.#place = place;
    this.#source = (operation.source ?? operation.path).split("/").filter((name) => name !== "");
    this.#held = new Set(operation.held);
  }

  run(): void {
    const { past, changes, index, seq } = this.#options;
    const { path } = this.#operation;
    const span = { from: seq, to: index.seq };
    const at = this.#locate(path === "" ? [] : path.split("/"));
    if (at === undefined) return;
    const there = at === "everything" ? ROOT_INO : index.edge(at.parent, at.name)?.ino;
    if (there !== undefined) this.#reach.add(there);
    // The target will be moved to the path, wherever it is now.
    if (this.#keeps(this.#target)) this.#reach.add(this.#target);
    const fits = there === this.#target;

    // Sort by number, so that replaying the log gives the same result. The order of changes depends on how
    // operations were batched, and later operations refer to the files created here by inode number.
    const changed = [...changes.files(span)].flat().sort(ascending).filter((ino) => this.#wasBelow(ino, 0));
    const kept = changed.filter((ino) => this.#keeps(ino));
    const folders = kept.filter((ino) => isDirectory(index.node(ino)!));
    // Find all names to remove and to add before anything moves.
    const come = folders.flatMap((ino) => changes.come(ino, span)).sort(byNumber);
    const inFolders = new Set(folders);
    const gone = [...changes.gone(span)].flat().filter(({ parent }) => inFolders.has(parent)).sort(byNumber);

    if (at !== "everything" && there !== undefined && !fits) this.#clear(at.parent, at.name, there);
    for (const { parent, name, ino } of come) {
      if (past.edge(parent, name, seq)?.ino !== ino) this.#clear(parent, name, ino);
    }
    if (at !== "everything" && !fits) this.#put(at.parent, at.name, this.#target);
    for (const { parent, name, ino } of gone) {
      if (index.edge(parent, name)?.ino !== ino) this.#put(parent, name, ino);
    }
    if (at !== "everything") this.#restoreCompanions(at.parent, at.name);
    this.#removeParkingFolder();
    for (const ino of kept) this.#toRestore.set(ino, ino);
    for (const [now, then] of this.#toRestore) this.#restoreFile(now, then);
    // If the path's own name was added to the root, the root's times have changed for real.
    if (at === "everything" || fits || at.parent !== ROOT_INO) this.#resetRootTimes();
  }

  /**
   * The path's current parent and name. Recreates missing parents. Undefined if the snapshot lacks the path.
   */
  #locate(names: string[]): { readonly parent: number; readonly name: string } | "everything" | undefined {
    const { past, index, seq } = this.#options;
    const then = [ROOT_INO];
    for (const name of this.#source) {
      const edge = past.edge(then[then.length - 1], name, seq);
      if (edge === undefined) return undefined;
      then.push(edge.ino);
    }
    this.#target = then[then.length - 1];
    this.#wasBelowCache.set(this.#target, true);
    const name = names.pop();
    if (name === undefined) return "everything";
    this.#targetParent = then[then.length - 2];
    let parent = ROOT_INO;
    for (const [i, folder] of names.entries()) {
      let ino = index.edge(parent, folder)?.ino;
      if (ino === undefined) {
        // It is made like the folder that was as far above the target in the snapshot.
        const model = then.at(i - names.length - 1) ?? this.#targetParent;
        ino = this.#create(parent, folder, past.node(model, seq)!);
        this.#toRestore.set(ino, model);
      }
      if (!isDirectory(index.node(ino)!)) return undefined;
      parent = ino;
    }
    return { parent, name };
  }

  /** SQLite would apply a later journal or WAL to the restored database, and the snapshot's WAL holds commits. */
  #restoreCompanions(parent: number, database: string): void {
    const { past, index, headOf, seq } = this.#options;
    const target = regular(past.node(this.#target, seq));
    if (target === undefined) return;
    const companions = COMPANIONS.map((suffix) => {
      const name = database + suffix;
      const now = index.edge(parent, name);
      const then = past.edge(this.#targetParent, this.#source.at(-1) + suffix, seq);
      return { name, now: now && index.node(now.ino), then: regular(then && past.node(then.ino, seq)) };
    }).filter(({ now, then }) => now ? regular(now) : then);
    if (companions.length === 0) return;
    // The journals tell for a database that is encrypted, or not fetched.
    const isDatabase = journalModeOf(headOf(target) ?? new Uint8Array()) ||
      companions.some(({ name, now, then }) =>
        [now, then].filter((file) => file !== undefined).map(headOf)
          .some((head) => head ? isHot(head) : name.endsWith("-wal"))
      );
    if (!isDatabase) return;
    for (const { name, now, then } of companions) {
      const isSame = now?.ino === then?.ino;
      if (now && !isSame) {
        this.#apply("unlink", { ino: now.ino, parent, name, held: this.#held.has(now.ino) });
      }
      if (then) this.#toRestore.set(isSame ? then.ino : this.#create(parent, name, then), then.ino);
    }
  }

  /** Removes a name and everything below it. Files that will get a name again are parked instead. */
  #clear(parent: number, name: string, ino: number): void {
    const { index, past } = this.#options;
    const row = index.node(ino);
    if (row === undefined) return;
    if (this.#keeps(ino)) {
      // A file with other links need not be parked. If other replicas removed those links concurrently, the
      // hidden name would be the only one left.
      if (row.nlink > 1) return this.#apply("unlink", { ino, parent, name, held: false });
      const waiting = this.#parkingFolder();
      const toName = String(index.nextEid());
      this.#parked.set(ino, toName);
      return this.#apply("rename", {
        ino,
        parent,
        name,
        toParent: waiting,
        toName,
        eid: index.nextEid(),
        held: false,
      });
    }
    if (isDirectory(row)) {
      for (const page of past.pages(ino, index.seq)) {
        for (const edge of page) this.#clear(ino, edge.name, edge.ino);
      }
    }
    this.#apply("unlink", { ino, parent, name, held: this.#held.has(ino) });
  }

  /** Adds a name that leads to the snapshot's file `then`, or to a copy of it. */
  #put(parent: number, name: string, then: number): void {
    const { past, index, seq } = this.#options;
    const row = past.node(then, seq);
    if (row === undefined) {
      // The size limit of history may have taken this version, but never one of a snapshot.
      if (!past.snapshots().some((snapshot) => snapshot.seq === seq)) return;
      throw new NineError(
        "EIO",
        `A name in the history refers to file ${then}, which is missing: run lux9 volume verify`,
      );
    }
    if (this.#keeps(then)) {
      const from = this.#parked.get(then);
      if (from !== undefined) {
        this.#parked.delete(then);
        const waiting = this.#parkingFolder();
        return this.#apply("rename", {
          ino: then,
          parent: waiting,
          name: from,
          toParent: parent,
          toName: name,
          eid: index.nextEid(),
          held: false,
        });
      }
      if (!isDirectory(row)) return this.#apply("link", { ino: then, parent, eid: index.nextEid(), name });
    }
    const copy = this.#copies.get(then);
    if (copy !== undefined) return this.#apply("link", { ino: copy, parent, eid: index.nextEid(), name });
    const ino = this.#create(parent, name, row);
    this.#toRestore.set(ino, then);
    if (!isDirectory(row)) {
      this.#copies.set(then, ino);
      return;
    }
    // Files that are moved into the new folder must stay in reach.
    this.#reach.add(ino);
    for (const page of past.pages(then, seq)) for (const edge of page) this.#put(ino, edge.name, edge.ino);
  }

  #restoreFile(now: number, then: number): void {
    const { past, index, applier, seq } = this.#options;
    const { by } = this.#operation;
    const row = index.node(now);
    const before = past.node(then, seq);
    if (row === undefined || before === undefined) return;
    if (!sameContents(row, before)) applier.replace(now, before, this.#place.number, by);
    const attributes = past.xattrs(now, index.seq);
    const wanted = past.xattrs(then, seq);
    if (!sameAttributes(attributes, wanted)) {
      for (const name of attributes.keys()) {
        if (!wanted.has(name)) this.#apply("xattr", { ino: now, name, value: null });
      }
      for (const [name, value] of wanted) this.#apply("xattr", { ino: now, name, value });
    }
    this.#attributes(row, before);
    this.#restoreAuthor(now, before);
  }

  /** A node trusts the symlinks and recipes that it wrote, so restoring another node's must not make them its own. */
  #restoreAuthor(ino: number, { mode, author }: NodeRow): void {
    const { index } = this.#options;
    if (index.node(ino)?.author === author) return;
    const isRecipe = () => index.namesOf(ino).some(({ name }) => name.endsWith(".fn"));
    // Without an author in its row, the documents would be asked, which name this replica.
    if ((mode & S.IFMT) === S.IFLNK || isRecipe()) index.change(ino)!.author = author ?? "";
  }

  #attributes({ ino, ...row }: NodeRow, { mode, uid, gid, flags, atime, mtime }: NodeRow): void {
    if (
      row.mode === mode && row.uid === uid && row.gid === gid && row.flags === flags &&
      sameTime(row.atime, atime) && sameTime(row.mtime, mtime)
    ) return;
    this.#apply("attributes", { ino, mode, uid, gid, flags, atime, mtime, size: undefined });
  }

  #create(parent: number, name: string, { mode, uid, gid, flags, rdev, target }: NodeRow): number {
    const ino = this.#options.nextIno();
    const eid = this.#options.index.nextEid();
    this.#apply("create", { ino, parent, eid, name, mode, uid, gid, flags, rdev, target });
    return ino;
  }

  /** Whether the file was at or below the path in the snapshot. */
  #wasBelow(ino: number, depth: number): boolean {
    if (this.#target === ROOT_INO) return this.#options.past.node(ino, this.#options.seq) !== undefined;
    const known = this.#wasBelowCache.get(ino);
    if (known !== undefined) return known;
    const names = depth > DEPTH_MAX ? [] : this.#options.changes.namesOf(ino, this.#options.seq);
    const was = names.some(({ parent }) => this.#wasBelow(parent, depth + 1));
    this.#wasBelowCache.set(ino, was);
    return was;
  }

  /** Whether a file of the snapshot keeps its identity. Must first be asked before the file moves. */
  #keeps(ino: number): boolean {
    return this.#isKept.getOrInsertComputed(ino, () => this.#canKeep(ino));
  }

  #canKeep(ino: number): boolean {
    const { index, changes } = this.#options;
    const row = index.node(ino);
    if (row === undefined || row.nlink === 0 || !this.#wasBelow(ino, 0)) return false;
    if (this.#target === ROOT_INO || this.#isInReach(ino, 0)) return true;
    // A directory has only one name, which is now outside the path. The path's parent may have moved with it.
    if (isDirectory(row)) return false;
    // Look for another link that was outside the path in the snapshot, and is unchanged. The path's own name is none, even if its folder has moved.
    const own = this.#source.at(-1);
    return changes.namesOf(ino, index.seq).some(({ parent, name, since }) =>
      since <= this.#options.seq && !this.#wasBelow(parent, 0) &&
      !(parent === this.#targetParent && name === own)
    );
  }

  #isInReach(ino: number, depth: number): boolean {
    if (this.#reach.has(ino)) return true;
    if (ino === ROOT_INO || depth > DEPTH_MAX) return false;
    const { index, changes } = this.#options;
    return changes.namesOf(ino, index.seq).some(({ parent }) => this.#isInReach(parent, depth + 1));
  }

  /** The folder for parked files. No client sees it, since it is removed in the same transaction. */
  #parkingFolder(): number {
    if (this.#parking !== undefined) return this.#parking.ino;
    const { index } = this.#options;
    const rootBefore = { ...index.node(ROOT_INO)! };
    let name = `.restoring-${this.#place.number}`;
    while (index.edge(ROOT_INO, name) !== undefined) name += "-";
    const ino = this.#create(ROOT_INO, name, { ...rootBefore, mode: S.IFDIR | 0o700 });
    this.#parking = { ino, rootBefore, name };
    this.#reach.add(ino);
    return ino;
  }

  #removeParkingFolder(): void {
    if (this.#parking === undefined) return;
    const { ino: parent, name } = this.#parking;
    this.#apply("unlink", { ino: parent, parent: ROOT_INO, name, held: false });
  }

  /** Resets the root's times, which the hidden folder changed. */
  #resetRootTimes(): void {
    if (this.#parking === undefined || this.#toRestore.has(ROOT_INO)) return;
    this.#attributes(this.#options.index.node(ROOT_INO)!, this.#parking.rootBefore);
  }

  #apply<Kind extends Operation["kind"]>(kind: Kind, fields: Fields<Kind>): void {
    const { by, time } = this.#operation;
    this.#options.applier.apply({ kind, by, time, ...fields } as unknown as Operation, this.#place);
  }
}

function regular(row: NodeRow | undefined): NodeRow | undefined {
  return row && (row.mode & S.IFMT) === S.IFREG ? row : undefined;
}

function ascending(a: number, b: number): number {
  return a - b;
}

function byNumber(a: { readonly eid: number }, b: { readonly eid: number }): number {
  return a.eid - b.eid;
}
