import { createHash } from "node:crypto";
import { S } from "../../9p/qid.ts";
import type { Timestamp } from "../../9p/mod.ts";
import { type DocumentManager, nodeOf, type OpenFilesOptions } from "../directories/mod.ts";
import { type Companion, COMPANION_BYTES_MAX, COMPANIONS, type HeldFiles, isHot } from "../store/mod.ts";
import { type Author, conflictName, lostName, type NodeId } from "../tree/mod.ts";
import type { Logged } from "../operation/mod.ts";
import type { Applier } from "./applier.ts";

const MAGIC_BYTES = 8;
export const SUFFIXES = ["", ...COMPANIONS] as const;
export type Suffix = Companion | "";
/** Makes one batch of the operations that `act` applies. */
export type Write = (act: () => void) => void;

export interface DatabaseOptions extends OpenFilesOptions {
  readonly documents: DocumentManager;
  readonly applier: Applier;
  readonly held: HeldFiles;
  /** The log place to use for the operations that repair a database. */
  readonly place: Logged;
  readonly time: Timestamp;
  /** Moves the names of these files to new files with the same contents. */
  detach(inos: ReadonlySet<number>): void;
}

/** Finds, moves and removes the files of the SQLite database `name` in the folder `parent`. */
export class DatabaseFiles {
  constructor(readonly options: DatabaseOptions, readonly parent: number, readonly name: string) {}

  /** The regular file that has the name with this suffix now. */
  shown(suffix: Suffix): number | undefined {
    const { index } = this.options;
    const ino = index.edge(this.parent, this.name + suffix)?.ino;
    return ino !== undefined && this.isRegular(ino) ? ino : undefined;
  }

  /** The regular files that are conflict files of the name with this suffix. */
  conflictFiles(suffix: Suffix): number[] {
    const lost = this.name + suffix;
    return this.options.index.namesBetween(this.parent, `${lost}.conflict-`, `${lost}.conflict.`)
      .flatMap(({ name, ino }) => lostName(name) === lost && this.isRegular(ino) ? [ino] : []);
  }

  isRegular(ino: number): boolean {
    return (this.options.index.node(ino)!.mode & S.IFMT) === S.IFREG;
  }

  /** The suffixes of the journal and WAL, if present and hot. */
  hot(): Suffix[] {
    return (["-journal", "-wal"] as const).filter((suffix) => {
      const ino = this.shown(suffix);
      return ino !== undefined && this.isHot(ino);
    });
  }

  /** A file whose contents are not fetched counts as hot. */
  isHot(ino: number): boolean {
    const head = this.options.headOf(this.options.index.node(ino)!);
    return head === undefined || isHot(head);
  }

  /** SQLite ignores a journal that is empty or begins with zeros. */
  isBlank(ino: number): boolean {
    const head = this.options.headOf(this.options.index.node(ino)!);
    return head !== undefined && head.subarray(0, MAGIC_BYTES).every((byte) => byte === 0);
  }

  /** Whether a hot rollback journal is beside this database or conflict file. */
  hasJournal(database: number): boolean {
    const journal = this.options.index.edge(this.parent, `${this.nameOf(database)!.name}-journal`)?.ino;
    return journal !== undefined && this.isRegular(journal) && this.isHot(journal);
  }

  haveOneAuthor(a: number, b: number): boolean {
    const [one, other] = [a, b].map((ino) => this.options.index.node(ino)!.author);
    return !!one && one === other;
  }

  isOwn(ino: number): boolean {
    const { index, documents } = this.options;
    return index.node(ino)!.author === documents.author;
  }

  nodeOf(ino: number | undefined): NodeId | undefined {
    return nodeOf(this.options.index, ino);
  }

  /** A free conflict name. Replicas that move the same version aside choose the same name. */
  conflictName(name: string, ino: number): string {
    const { index, documents } = this.options;
    const { author, content } = index.node(ino)!;
    return this.#freeName(name, author as Author ?? documents.author, content ?? "");
  }

  /**
   * A conflict name that no other replica chooses. One may be moving the same version aside just now, and its file
   * would later take the name from this replica's, but not the log beside it.
   */
  ownConflictName(database: number): string {
    return this.#freeName(this.name, this.options.documents.author, `${database}`);
  }

  #freeName(name: string, by: Author, seed: Uint8Array | string): string {
    const hash = createHash("sha256").update(seed);
    for (;;) {
      const digits = hash.update(name).copy().digest("hex").slice(0, 8);
      const free = conflictName(name, by, digits, COMPANION_BYTES_MAX);
      if (SUFFIXES.every((suffix) => !this.options.index.edge(this.parent, free + suffix))) return free;
    }
  }

  /**
   * Renames or links a file to `toName`. Does nothing if that name is still taken, which means by a
   * non-regular file.
   */
  move(ino: number, toName: string): void {
    const { index, applier, place, time } = this.options;
    const toParent = this.parent;
    if (index.edge(toParent, toName) !== undefined) return;
    const from = this.nameOf(ino);
    const common = { ino, eid: index.nextEid(), by: index.node(ino)!.uid, time };
    if (from === undefined) applier.apply({ kind: "link", ...common, parent: toParent, name: toName }, place);
    else applier.apply({ kind: "rename", ...common, ...from, toParent, toName, held: true }, place);
  }

  remove(ino: number): void {
    const { index, applier, held, place, time } = this.options;
    const common = { ino, by: index.node(ino)!.uid, time, held: held.has(ino) };
    applier.apply({ kind: "unlink", ...common, ...this.nameOf(ino)! }, place);
  }

  /** The file's name. Of several hard links, prefers the one in the database's folder. */
  nameOf(ino: number): { parent: number; name: string } | undefined {
    const names = this.options.index.namesOf(ino);
    const edge = names.find(({ parent, name }) => parent === this.parent && name.startsWith(this.name)) ??
      names.at(0);
    return edge && { parent: edge.parent, name: edge.name };
  }
}
