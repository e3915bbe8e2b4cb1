import { fileId } from "../directories/mod.ts";
import { COMPANIONS, journalModeOf, ROOT_INO, splitCompanion } from "../store/mod.ts";
import { creatorOf, type EdgeRow, lostName, type NodeId, ROOT } from "../tree/mod.ts";
import { DatabaseFiles, type DatabaseOptions, type Suffix, SUFFIXES, type Write } from "./database_files.ts";
import {
  isRollbackConflict,
  isSuperseded,
  preferWholeVersion,
  showWinnersJournal,
} from "./rollback_journal/mod.ts";

/** The SQLite databases that these changed nodes may belong to, according to the index before the change. */
export function databasesAmong(options: DatabaseOptions, nodes: Iterable<NodeId>): SqliteDatabase[] {
  const { index, tree, held } = options;
  const found = new Map<string, SqliteDatabase>();
  const promoted = new Set<NodeId>();
  const add = (parent: number, name: string) =>
    found.getOrInsertComputed(`${parent}/${name}`, () => new SqliteDatabase(options, parent, name, promoted));
  const look = (parent: number | undefined, name: string, ino: number | undefined) => {
    const { database, suffix } = splitCompanion(name);
    if (parent === undefined || found.has(`${parent}/${database}`)) return;
    const isOne = suffix !== "" || ino !== undefined && held.uses?.get(ino) === "database" ||
      index.edge(parent, `${name}-wal`) || index.edge(parent, `${name}-journal`);
    if (isOne) add(parent, database);
  };
  for (const node of nodes) {
    const ino = index.inoOf(node);
    const before = ino === undefined ? [] : index.namesOf(ino);
    for (const { parent, name } of before) look(parent, name, ino);
    for (const row of tree.edges(node)) {
      const { shown, name, directory } = row;
      if (!shown || directory) continue;
      const parent = shown.parent === ROOT ? ROOT_INO : index.inoOf(shown.parent);
      look(parent, name, ino);
      if (parent !== undefined && isRollbackConflict(options, row)) {
        add(parent, splitCompanion(lostName(shown.name)!).database).noteConflict(row);
      }
      if (before.some((edge) => edge.name !== shown.name && lostName(edge.name) === shown.name)) {
        promoted.add(node);
      }
    }
  }
  return [...found.values()];
}

/**
 * Keeps an SQLite database consistent with its journal or WAL while changes from other replicas are merged.
 * Replicas resolve conflicts file by file, but SQLite applies any journal that it finds beside a database:
 *
 *     A commits to app.db-wal. Concurrently, B rewrites app.db.
 *     Merging file by file would pair A's app.db-wal with B's app.db, and corrupt it.
 *     Instead A's two files keep their names, and B's app.db becomes a conflict file.
 *
 * The repair uses ordinary renames, which replicate like any other. Afterwards:
 *
 * 1. No hot journal or WAL is beside a database that was written concurrently with it.
 * 2. The files of a database stay together if a local program has locked it, or if its journal or WAL
 *    has commits of this replica. They are all under their names, or all under one conflict name, or all
 *    unlinked until the program writes to them. They keep their names unless another replica's hot
 *    journal or WAL is shown there. Every replica decides this from the same tree, so at most one of
 *    them claims the names.
 * 3. No journal or WAL that this replica began is left beside a database that the merge changed.
 * 4. Half a transaction is kept with its rollback journal, as `rollback_journal/mod.ts` describes.
 */
export class SqliteDatabase {
  readonly #options: DatabaseOptions;
  readonly #files: DatabaseFiles;
  /** The files that had the names before the change. */
  readonly #before = new Map<Suffix, number>();
  readonly #nodesBefore = new Map<Suffix, NodeId | undefined>();
  /** The version of the database before the change. */
  readonly #versionBefore: number | undefined;
  readonly #isLocked: boolean;
  /** The hot journal or WAL among them, if this replica wrote it. */
  readonly #ownHot: Suffix | undefined;

  /** The conflict files that the change has given the name that they had lost. */
  readonly #promoted: ReadonlySet<NodeId>;
  /** The ids of conflict files with contents that this replica has gone on from. */
  readonly #superseded: string[] = [];

  constructor(options: DatabaseOptions, parent: number, name: string, promoted: ReadonlySet<NodeId>) {
    this.#promoted = promoted;
    this.#options = options;
    this.#files = new DatabaseFiles(options, parent, name);
    for (const suffix of SUFFIXES) {
      const ino = this.#files.shown(suffix);
      if (ino !== undefined) this.#before.set(suffix, ino);
      this.#nodesBefore.set(suffix, this.#files.nodeOf(ino));
    }
    const database = this.#before.get("");
    this.#versionBefore = database && options.index.node(database)!.version;
    this.#isLocked = database !== undefined && options.held.uses?.get(database) === "database";
    this.#ownHot = database === undefined
      ? undefined
      : this.#files.hot().find((suffix) => this.#files.isOwn(this.#files.shown(suffix)!));
  }

  /** Call for each conflict file that `isRollbackConflict` accepts, before the index shows the merge. */
  noteConflict(row: EdgeRow): void {
    if (isSuperseded(this.#files, row)) this.#superseded.push(fileId(row.node, row.version));
  }

  /** The files whose contents must survive the merge, because `repair` needs them. */
  get claimed(): number[] {
    return this.#isLocked || this.#ownHot ? [...this.#before.values()] : [];
  }

  /** The folder, and the files that have or had the names. */
  get files(): number[] {
    return [
      this.#files.parent,
      ...this.#before.values(),
      ...SUFFIXES.flatMap((each) => this.#files.shown(each) ?? []),
    ];
  }

  /** Call once the index shows the merged tree. */
  repair(write: Write): void {
    const { index } = this.#options;
    if (!index.node(this.#files.parent)?.nlink) return;
    this.#removeSuperseded(write);
    showWinnersJournal(this.#files, write);
    // Giving way to a journal whose database has lost would leave half of this transaction under the name.
    if (this.#ownHot === "-journal" && this.#files.shown("") === this.#before.get("")) {
      this.#moveMispairedAside(write);
    }
    if (this.#isDisturbed() && (this.#isLocked || this.#isOwnHotAtStake())) {
      if (this.#keepsNames()) this.#takeNames(write);
      else this.#leaveNames(write);
    }
    this.#moveMispairedAside(write);
    preferWholeVersion(this.#files, write);
    const useless = [...this.#begunForOldDatabase(), ...this.#uselessConflicts()];
    if (useless.length > 0) write(() => useless.forEach((ino) => this.#files.remove(ino)));
  }

  #moveMispairedAside(write: Write): void {
    for (const suffix of this.#files.hot().filter((suffix) => this.#isMispaired(suffix))) {
      const ino = this.#files.shown(suffix)!;
      write(() => this.#files.move(ino, this.#files.conflictName(this.#files.name + suffix, ino)));
    }
  }

  #removeSuperseded(write: Write): void {
    const { index, held } = this.#options;
    const inos = this.#superseded.flatMap((id) => index.inoOf(id) ?? [])
      .filter((ino) => index.node(ino)!.nlink === 1 && !held.uses?.has(ino) && !this.#files.hasJournal(ino));
    if (inos.length > 0) write(() => inos.forEach((ino) => this.#files.remove(ino)));
  }

  /**
   * This replica's journal or WAL if it is not hot yet, and the merge has changed the database. Its program may be
   * waiting, without its locks, for a node that was restarted. It would go on to make the journal hot, and the next
   * connection would apply it to the wrong database.
   */
  #begunForOldDatabase(): number[] {
    const { index, headOf } = this.#options;
    const database = this.#files.shown("");
    if (database === undefined || this.#isLocked || this.#ownHot) return [];
    const row = index.node(database)!;
    const isSame = database === this.#before.get("") && row.version === this.#versionBefore;
    if (isSame || !journalModeOf(headOf(row) ?? new Uint8Array())) return [];
    return (["-journal", "-wal"] as const).flatMap((suffix) => {
      const ino = this.#files.shown(suffix);
      if (ino === undefined || ino !== this.#before.get(suffix) || !this.#files.isOwn(ino)) return [];
      return this.#files.isBlank(ino) ? [ino] : [];
    });
  }

  /** Conflict copies of the -shm file, which SQLite rebuilds, and of an empty journal or WAL. */
  #uselessConflicts(): number[] {
    const { index, tree, held, headOf } = this.#options;
    const folder = this.#files.nodeOf(this.#files.parent);
    const database = this.#files.shown("");
    if (folder === undefined || database === undefined) return [];
    const inos = tree.conflicts(folder).flatMap(({ name, shown }) => {
      const { database, suffix } = splitCompanion(name);
      const ino = database === this.#files.name && suffix !== "" &&
        index.edge(this.#files.parent, shown!.name)?.ino;
      return ino && !held.uses?.has(ino) && (suffix === "-shm" || index.node(ino)!.size === 0) ? [ino] : [];
    });
    return inos.length > 0 && journalModeOf(headOf(index.node(database)!) ?? new Uint8Array()) ? inos : [];
  }

  #isDisturbed(): boolean {
    return this.#before.entries().some(([suffix, ino]) => this.#files.shown(suffix) !== ino) ||
      this.#files.hot().some((suffix) => !this.#before.has(suffix));
  }

  /**
   * Whether the merge threatens this replica's hot journal or WAL. False if another replica merely continued
   * from it, or moved it together with its database, as a restore does.
   */
  #isOwnHotAtStake(): boolean {
    const suffix = this.#ownHot;
    if (suffix === undefined) return false;
    const database = this.#before.get("")!;
    const hot = this.#before.get(suffix)!;
    const [home, beside] = [database, hot].map((ino) => this.#files.nameOf(ino));
    const isTogether = home && beside?.parent === home.parent && beside.name === home.name + suffix;
    if (isTogether && home.name !== this.#files.name) return false;
    if (this.#hasLost(hot, suffix)) return true;
    if (this.#files.shown(suffix) !== hot) return false;
    if (this.#hasLost(database, "") || this.#isMispaired(suffix)) return true;
    const node = this.#files.nodeOf(this.#files.shown(""));
    if (node !== undefined && node !== this.#nodesBefore.get("")) return true;
    const isRenamed = this.#options.index.node(database)!.nlink > 0;
    return !isRenamed && this.#options.tree.edges(this.#files.nodeOf(hot)!).some(({ removed }) => removed);
  }

  #keepsNames(): boolean {
    const isOthers = (suffix: Suffix) => this.#files.shown(suffix) !== this.#before.get(suffix);
    if (
      this.#files.hot().some((suffix) => isOthers(suffix) || !this.#files.isOwn(this.#files.shown(suffix)!))
    ) return false;
    if (this.#ownHot) return true;
    // Without commits in a journal or WAL, this replica has no reason to override a newer database.
    if (isOthers("")) return false;
    // Break the tie by author, or two replicas that merely have it open would take the names from each other
    // for ever.
    return !COMPANIONS.some((suffix) => {
      const node = isOthers(suffix) ? this.#files.nodeOf(this.#files.shown(suffix)) : undefined;
      return node !== undefined && node !== this.#nodesBefore.get(suffix) &&
        creatorOf(node) > this.#options.documents.author;
    });
  }

  /**
   * Takes the names back. The other replica's database becomes a conflict file; its companions are not hot,
   * and are removed.
   */
  #takeNames(write: Write): void {
    // Other replicas may be moving the journal aside just now, so it becomes a new file too.
    const files = [...this.#before].filter(([suffix, ino]) =>
      suffix === "-journal" && suffix === this.#ownHot || this.#files.shown(suffix) !== ino
    );
    this.#detach(files, write);
    write(() => {
      for (const [suffix, ino] of files) {
        const other = this.#files.shown(suffix);
        if (other !== undefined && suffix !== "") this.#files.remove(other);
        else if (other !== undefined) {
          this.#files.move(other, this.#files.conflictName(this.#files.name, other));
        }
        this.#files.move(ino, this.#files.name + suffix);
      }
    });
  }

  /**
   * Gives up the names. SQLite notices that its database was replaced, and no longer touches the journal or
   * WAL of that name.
   */
  #leaveNames(write: Write): void {
    const files = [...this.#before];
    const isConflict = this.#isOwnHotAtStake() ||
      files.some(([suffix, ino]) =>
        suffix !== "-shm" && this.#hasLost(ino, suffix) && this.#files.isOwn(ino)
      );
    this.#detach(files, write);
    if (!isConflict) return;
    const name = this.#files.ownConflictName(this.#before.get("")!);
    write(() => {
      for (const [suffix, ino] of files) {
        if (suffix !== "-shm" || this.#isLocked) this.#files.move(ino, name + suffix);
      }
    });
  }

  /**
   * Unlinks these files, so that they can get new names as files that only this replica knows. Two replicas
   * that renamed the same file would take it from each other for ever. Removes the duplicates that this would
   * leave of this replica's own versions.
   */
  #detach(files: readonly [Suffix, number][], write: Write): void {
    const { index, detach } = this.#options;
    const doubles = files.flatMap(([suffix, ino]) =>
      this.#files.isOwn(ino) &&
        (this.#hasLost(ino, suffix) || suffix === this.#ownHot && this.#files.shown(suffix) === ino)
        ? [this.#files.nameOf(ino)!]
        : []
    );
    detach(new Set(files.map(([, ino]) => ino).filter((ino) => index.node(ino)!.nlink > 0)));
    if (doubles.length === 0) return;
    const inos = doubles.flatMap(({ parent, name }) => index.edge(parent, name)?.ino ?? []);
    write(() => inos.forEach((ino) => this.#files.remove(ino)));
  }

  #isMispaired(suffix: Suffix): boolean {
    // Claimed files keep their contents. Another replica may have written an identical version concurrently.
    if ((["", suffix] as const).every((each) => this.claimed.includes(this.#files.shown(each)!))) {
      return false;
    }
    const database = this.#files.nodeOf(this.#files.shown(""));
    const hot = this.#files.nodeOf(this.#files.shown(suffix));
    if (database === undefined || hot === undefined) return false;
    // A log that had lost its name met this database in an earlier merge, but not as its partner.
    const isPartner = suffix === "-journal" &&
      this.#files.haveOneAuthor(this.#files.shown("")!, this.#files.shown(suffix)!);
    if (this.#promoted.has(hot) && !this.#promoted.has(database) && !isPartner) return true;
    return this.#options.documents.areConcurrent(database, hot) || this.#isBypassed(database, hot, suffix);
  }

  /**
   * Whether the database was written later by a replica that has another file for this log. That replica may have
   * seen this one, but only as a conflict file.
   */
  #isBypassed(database: NodeId, hot: NodeId, suffix: Suffix): boolean {
    const { tree } = this.#options;
    const stampOf = (node: NodeId) => tree.node(node)?.content?.stamp;
    const later = stampOf(database);
    const earlier = stampOf(hot);
    const folder = this.#files.nodeOf(this.#files.parent);
    if (!later || !earlier || !folder || later.author === earlier.author || later.at < earlier.at) {
      return false;
    }
    return tree.conflicts(folder).some(({ node, name, version }) =>
      name === this.#files.name + suffix && !version && stampOf(node)?.author === later.author
    );
  }

  /** Whether a file that had one of the names has a conflict name now. */
  #hasLost(ino: number, suffix: Suffix): boolean {
    const name = this.#options.index.edgeTo(ino)?.name;
    return name !== undefined && name !== this.#files.name + suffix &&
      lostName(splitCompanion(name).database) !== undefined;
  }
}
