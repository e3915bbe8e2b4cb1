import { createHash } from "node:crypto";
import { S, type Timestamp } from "../../9p/mod.ts";
import { type DocumentKeeper, nodeOf, type OpenFilesOptions } from "../documents/mod.ts";
import {
  type Companion,
  COMPANION_BYTES_MAX,
  COMPANIONS,
  type HeldFiles,
  isHot,
  journalModeOf,
  splitCompanion,
} from "../store/mod.ts";
import { type Author, conflictName, creatorOf, lostName, type NodeId, ROOT } from "../tree/mod.ts";
import type { Applier, Place } from "./applier.ts";

const ROOT_INO = 1;
const SUFFIXES = ["", ...COMPANIONS] as const;
type Suffix = Companion | "";
/** Makes one batch of the operations that `act` applies. */
type Write = (act: () => void) => void;

export interface DatabaseOptions extends OpenFilesOptions {
  readonly documents: DocumentKeeper;
  readonly applier: Applier;
  readonly held: HeldFiles;
  /** Of the operations that repair a database. */
  readonly place: Place;
  readonly time: Timestamp;
  /** Gives the names of these files to new files with the same contents. */
  detach(inos: ReadonlySet<number>): void;
}

/** The SQLite databases that these changed nodes may be files of, as the index shows them before the change. */
export function databasesAmong(options: DatabaseOptions, nodes: Iterable<NodeId>): Database[] {
  const { index, tree, held } = options;
  const found = new Map<string, Database>();
  const look = (parent: number | undefined, name: string, ino: number | undefined) => {
    const { database, suffix } = splitCompanion(name);
    if (parent === undefined || found.has(`${parent}/${database}`)) return;
    const isOne = suffix !== "" || ino !== undefined && held.uses?.get(ino) === "database" ||
      index.edge(parent, `${name}-wal`) || index.edge(parent, `${name}-journal`);
    if (isOne) found.set(`${parent}/${database}`, new Database(options, parent, database));
  };
  for (const node of nodes) {
    const ino = index.inoOf(node);
    for (const { parent, name } of ino === undefined ? [] : index.namesOf(ino)) look(parent, name, ino);
    for (const { shown, name, directory } of tree.edges(node)) {
      if (shown && !directory) look(shown.parent === ROOT ? ROOT_INO : index.inoOf(shown.parent), name, ino);
    }
  }
  return [...found.values()];
}

/**
 * An SQLite database with its journal or log, while changes of other copies come in. Copies decide conflicts file by file, and
 * SQLite applies whichever journal it finds beside a database. So this copy repairs the result, by renames like a user's, which
 * copies of any release understand. Afterwards:
 *
 * 1. No hot journal or log is beside a database that was written without knowledge of it.
 * 2. The files that a program here has locked, or that have commits of this copy in a journal or log, are together: under
 *    their names, or under one conflict name, or without names until the program writes to them.
 *
 * They keep their names unless another copy's hot journal or log is shown there. Each copy decides this from the same tree, so
 * at most one of them insists.
 */
export class Database {
  readonly #options: DatabaseOptions;
  readonly #parent: number;
  readonly #name: string;
  /** The files that had the names before the change. */
  readonly #before = new Map<Suffix, number>();
  readonly #nodesBefore = new Map<Suffix, NodeId | undefined>();
  readonly #isLocked: boolean;
  /** The hot journal or log among them, if this copy wrote it. */
  readonly #ownHot: Suffix | undefined;

  constructor(options: DatabaseOptions, parent: number, name: string) {
    this.#options = options;
    this.#parent = parent;
    this.#name = name;
    for (const suffix of SUFFIXES) {
      const ino = this.#shown(suffix);
      if (ino !== undefined) this.#before.set(suffix, ino);
      this.#nodesBefore.set(suffix, this.#nodeOf(ino));
    }
    const database = this.#before.get("");
    this.#isLocked = database !== undefined && options.held.uses?.get(database) === "database";
    this.#ownHot = database === undefined
      ? undefined
      : this.#hot().find((suffix) => this.#isOwn(this.#shown(suffix)!));
  }

  /** The files whose contents must outlast the change, for `repair`. */
  get claimed(): number[] {
    return this.#isLocked || this.#ownHot ? [...this.#before.values()] : [];
  }

  /** The folder, and the files that have or had the names. */
  get files(): number[] {
    return [this.#parent, ...this.#before.values(), ...SUFFIXES.flatMap((each) => this.#shown(each) ?? [])];
  }

  /** To be called once the index shows the change. */
  repair(write: Write): void {
    const { index } = this.#options;
    if (!index.node(this.#parent)?.nlink) return;
    if (this.#isDisturbed() && (this.#isLocked || this.#isOwnHotAtStake())) {
      if (this.#keepsNames()) this.#takeNames(write);
      else this.#leaveNames(write);
    }
    for (const suffix of this.#hot().filter((suffix) => this.#isMispaired(suffix))) {
      const ino = this.#shown(suffix)!;
      write(() => this.#move(ino, this.#conflictName(this.#name + suffix, ino)));
    }
    const useless = this.#uselessConflicts();
    if (useless.length > 0) write(() => useless.forEach((ino) => this.#remove(ino)));
  }

  /** Conflict files of the shared memory, which SQLite rebuilds, and of an empty journal or log. */
  #uselessConflicts(): number[] {
    const { index, tree, held, headOf } = this.#options;
    const [folder, database] = [this.#nodeOf(this.#parent), this.#shown("")];
    if (folder === undefined || database === undefined) return [];
    const inos = tree.conflicts(folder).flatMap(({ name, shown }) => {
      const { database, suffix } = splitCompanion(name);
      const ino = database === this.#name && suffix !== "" && index.edge(this.#parent, shown!.name)?.ino;
      return ino && !held.uses?.has(ino) && (suffix === "-shm" || index.node(ino)!.size === 0) ? [ino] : [];
    });
    return inos.length > 0 && journalModeOf(headOf(index.node(database)!) ?? new Uint8Array()) ? inos : [];
  }

  #isDisturbed(): boolean {
    return this.#before.entries().some(([suffix, ino]) => this.#shown(suffix) !== ino) ||
      this.#hot().some((suffix) => !this.#before.has(suffix));
  }

  /** False where another copy has gone on from this copy's journal or log, which is no conflict. */
  #isOwnHotAtStake(): boolean {
    const suffix = this.#ownHot;
    if (suffix === undefined) return false;
    const [database, hot] = [this.#before.get("")!, this.#before.get(suffix)!];
    if (this.#hasLost(hot, suffix)) return true;
    if (this.#shown(suffix) !== hot) return false;
    if (this.#hasLost(database, "") || this.#isMispaired(suffix)) return true;
    const node = this.#nodeOf(this.#shown(""));
    if (node !== undefined && node !== this.#nodesBefore.get("")) return true;
    const isRenamed = this.#options.index.node(database)!.nlink > 0;
    return !isRenamed && this.#options.tree.edges(this.#nodeOf(hot)!).some(({ removed }) => removed);
  }

  #keepsNames(): boolean {
    const isOthers = (suffix: Suffix) => this.#shown(suffix) !== this.#before.get(suffix);
    if (this.#hot().some((suffix) => isOthers(suffix) || !this.#isOwn(this.#shown(suffix)!))) return false;
    if (this.#ownHot) return true;
    // Without commits in a journal or log, this copy has nothing that counts for more than a newer database.
    if (isOthers("")) return false;
    // Two copies that only have it open would take the names from each other for ever.
    return !COMPANIONS.some((suffix) => {
      const node = isOthers(suffix) ? this.#nodeOf(this.#shown(suffix)) : undefined;
      return node !== undefined && node !== this.#nodesBefore.get(suffix) &&
        creatorOf(node) > this.#options.documents.author;
    });
  }

  /** The other copy's database becomes a conflict file. What is beside it is not hot, and goes. */
  #takeNames(write: Write): void {
    const files = [...this.#before].filter(([suffix, ino]) => this.#shown(suffix) !== ino);
    this.#detach(files, write);
    write(() => {
      for (const [suffix, ino] of files) {
        const other = this.#shown(suffix);
        if (other !== undefined && suffix !== "") this.#remove(other);
        else if (other !== undefined) this.#move(other, this.#conflictName(this.#name, other));
        this.#move(ino, this.#name + suffix);
      }
    });
  }

  /** SQLite notices that the name leads to another file, and from then on leaves the journal and log of that name alone. */
  #leaveNames(write: Write): void {
    const files = [...this.#before];
    const isConflict = this.#isOwnHotAtStake() ||
      files.some(([suffix, ino]) => suffix !== "-shm" && this.#hasLost(ino, suffix) && this.#isOwn(ino));
    this.#detach(files, write);
    if (!isConflict) return;
    const name = this.#conflictName(this.#name, this.#before.get("")!, this.#options.documents.author);
    write(() => {
      for (const [suffix, ino] of files) {
        // A program ends its transaction by removing the journal's old name: under a new one, it would undo the commit.
        const isNeeded = suffix === "-shm" ? this.#isLocked : suffix !== "-journal" || !this.#isLocked;
        if (isNeeded) this.#move(ino, name + suffix);
      }
    });
  }

  /**
   * Leaves these files without names, so that they can get new ones as files of this copy alone: two copies that both renamed
   * one file would take it from each other for ever. What this copy wrote and is about to have twice is removed.
   */
  #detach(files: readonly [Suffix, number][], write: Write): void {
    const { index, detach } = this.#options;
    const doubles = files.flatMap(([suffix, ino]) =>
      this.#isOwn(ino) &&
        (this.#hasLost(ino, suffix) || suffix === this.#ownHot && this.#shown(suffix) === ino)
        ? [this.#nameOf(ino)!]
        : []
    );
    detach(new Set(files.map(([, ino]) => ino).filter((ino) => index.node(ino)!.nlink > 0)));
    if (doubles.length === 0) return;
    const inos = doubles.flatMap(({ parent, name }) => index.edge(parent, name)?.ino ?? []);
    write(() => inos.forEach((ino) => this.#remove(ino)));
  }

  /** The regular file that has one of the names. */
  #shown(suffix: Suffix): number | undefined {
    const { index } = this.#options;
    const ino = index.edge(this.#parent, this.#name + suffix)?.ino;
    return ino !== undefined && (index.node(ino)!.mode & S.IFMT) === S.IFREG ? ino : undefined;
  }

  /** The journal and log that are shown and hot. One whose contents are on other copies may be. */
  #hot(): Suffix[] {
    const { index, headOf } = this.#options;
    return (["-journal", "-wal"] as const).filter((suffix) => {
      const ino = this.#shown(suffix);
      if (ino === undefined) return false;
      const head = headOf(index.node(ino)!);
      return head === undefined || isHot(head);
    });
  }

  #isOwn(ino: number): boolean {
    const { index, documents } = this.#options;
    return index.node(ino)!.author === documents.author;
  }

  #isMispaired(suffix: Suffix): boolean {
    // Claimed files keep their contents: another copy may have written the same once more.
    if ((["", suffix] as const).every((each) => this.claimed.includes(this.#shown(each)!))) return false;
    const [database, hot] = [this.#nodeOf(this.#shown("")), this.#nodeOf(this.#shown(suffix))];
    return database !== undefined && hot !== undefined &&
      this.#options.documents.areConcurrent(database, hot);
  }

  /** Whether a file that had one of the names has a conflict name now. */
  #hasLost(ino: number, suffix: Suffix): boolean {
    const name = this.#options.index.edgeTo(ino)?.name;
    return name !== undefined && name !== this.#name + suffix &&
      lostName(splitCompanion(name).database) !== undefined;
  }

  #nodeOf(ino: number | undefined): NodeId | undefined {
    return nodeOf(this.#options.index, ino);
  }

  /** A free name. Copies that move the same version aside choose the same one. */
  #conflictName(name: string, ino: number, by?: Author): string {
    const { index, documents } = this.#options;
    const { author, content } = index.node(ino)!;
    const hash = createHash("sha256").update(content ?? "");
    for (;;) {
      const digits = hash.update(name).copy().digest("hex").slice(0, 8);
      const free = conflictName(
        name,
        by ?? author as Author ?? documents.author,
        digits,
        COMPANION_BYTES_MAX,
      );
      if (SUFFIXES.every((suffix) => !index.edge(this.#parent, free + suffix))) return free;
    }
  }

  /** Gives a file that name, unless something that is no regular file has it. */
  #move(ino: number, toName: string): void {
    const { index, applier, place, time } = this.#options;
    const toParent = this.#parent;
    if (index.edge(toParent, toName) !== undefined) return;
    const from = this.#nameOf(ino);
    const common = { ino, eid: index.nextEid(), by: index.node(ino)!.uid, time };
    if (from === undefined) applier.apply({ kind: "link", ...common, parent: toParent, name: toName }, place);
    else applier.apply({ kind: "rename", ...common, ...from, toParent, toName, held: true }, place);
  }

  #remove(ino: number): void {
    const { index, applier, held, place, time } = this.#options;
    const common = { ino, by: index.node(ino)!.uid, time, held: held.has(ino) };
    applier.apply({ kind: "unlink", ...common, ...this.#nameOf(ino)! }, place);
  }

  /** Of a file with hard links, the name in the database's folder. */
  #nameOf(ino: number): { parent: number; name: string } | undefined {
    const names = this.#options.index.namesOf(ino);
    const edge = names.find(({ parent, name }) => parent === this.#parent && name.startsWith(this.#name)) ??
      names.at(0);
    return edge && { parent: edge.parent, name: edge.name };
  }
}
