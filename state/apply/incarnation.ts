import type { DatabaseSync } from "node:sqlite";
import {
  ChangeReader,
  HEAD_BYTES,
  type HeldFiles,
  type IndexWriter,
  nodeNames,
  type NodeRow,
  PastReader,
  type ReplicaRows,
} from "../store/mod.ts";
import type { NodeId } from "../tree/mod.ts";
import { COPY_DAYS } from "../volume/for_worker.ts";
import type { Rights, VolumeWriterOptions } from "../volume/mod.ts";
import { Applier } from "./applier.ts";
import { ConflictFiles, DocumentManager, keepOpenFiles, nodeOf, reconcile } from "../directories/mod.ts";
import type { ContentWriter } from "../contents/mod.ts";
import { restore } from "./restore.ts";
import { databasesAmong } from "./sqlite_database.ts";
import type { UnsettledWrites } from "./unsettled_writes.ts";

const DAY_SEC = 24 * 3600;

export interface IncarnationOptions extends Pick<VolumeWriterOptions, "journal" | "merge" | "copyDays"> {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly contents: ContentWriter;
  readonly copies: ReplicaRows;
  readonly unsettled: UnsettledWrites;
  /** Seconds since 1970. */
  nowSec(): number;
  /** The rights in a volume that a mesh shares. A read-only replica writes no records of its own. */
  rights(): Rights | undefined;
  /** Whether writes may stay in the log after this error has prevented settling them. */
  mayStayInLog(thrown: unknown): boolean;
  /** Called for damage that was found and could not be repaired. */
  onDamage(reason: string): void;
}

/**
 * The parts that write as one author and cache the stored tree: the documents, and the applier of operations.
 * The instance is replaced when the replica starts a new incarnation.
 */
export class Incarnation {
  readonly #options: IncarnationOptions;
  readonly documents: DocumentManager;
  readonly applier: Applier;
  /** The files that are shown under a conflict name. */
  readonly conflicts: ConflictFiles;

  constructor(options: IncarnationOptions) {
    this.#options = options;
    const { db, index, contents, copies, unsettled, journal, merge, copyDays, onDamage } = options;
    const documents = this.documents = new DocumentManager(db, index, contents, {
      copies,
      retentionSec: (copyDays ?? COPY_DAYS) * DAY_SEC,
      journal,
      merge,
      nowSec: () => options.nowSec(),
      isReader: () => options.rights()?.isReader === true,
    });
    this.conflicts = new ConflictFiles(index, documents.tree, () => nodeNames(db, options.rights()));
    const past = new PastReader(db);
    const changes = new ChangeReader(db);
    const headOf = (file: NodeRow) => contents.head(file, HEAD_BYTES);
    const applier: Applier = this.applier = new Applier({
      index,
      unsettled,
      documents,
      headOf,
      onDamage,
      contents: (base, spans) => contents.settle(base, spans),
      mayStayInLog: (thrown) => options.mayStayInLog(thrown),
      restore: (operation, place) =>
        restore(
          { past, changes, index, applier, headOf, nextIno: () => documents.nextIno(), onDamage },
          operation,
          place,
        ),
    });
  }

  configure({ merge, copyDays }: Pick<VolumeWriterOptions, "merge" | "copyDays">): void {
    this.documents.configure({ merge, retentionSec: (copyDays ?? COPY_DAYS) * DAY_SEC });
  }

  /**
   * Updates the index rows of these nodes to match the tree. Returns the inode numbers of the files that
   * changed.
   */
  reconcile(
    nodes: Set<NodeId>,
    version: number,
    isHeld: (ino: number) => boolean,
    detached?: ReadonlySet<number>,
  ): Iterable<number> {
    if (nodes.size === 0) return [];
    const { documents, applier } = this;
    const nextIno = () => documents.nextIno();
    const forget = (ino: number) => applier.forget(ino);
    const { index } = this.#options;
    const changed = reconcile(
      { index, tree: documents.tree, nextIno, version, isHeld, forget, detached },
      nodes,
    );
    documents.keepNumber();
    return changed;
  }

  /**
   * Like `reconcile`, for nodes that other replicas changed. Open files keep the contents that their writers
   * rely on, and SQLite databases stay consistent.
   */
  reconcileRemote(nodes: Set<NodeId>, version: number, held: HeldFiles): Set<number> {
    const { documents, applier } = this;
    const { index, contents, nowSec, rights } = this.#options;
    const uses = new Map(held.uses);
    const changed = new Set<number>();
    const show = (nodes: Set<NodeId>, detached?: ReadonlySet<number>) => {
      const isHeld = (ino: number) => held.has(ino) || uses.has(ino);
      for (const ino of this.reconcile(nodes, version, isHeld, detached)) changed.add(ino);
    };
    const files = {
      index,
      tree: documents.tree,
      headOf: (file: Pick<NodeRow, "size" | "content">) => contents.head(file, HEAD_BYTES),
    };
    const sec = nowSec();
    const databases = rights()?.isReader ? [] : databasesAmong({
      ...files,
      documents,
      applier,
      held,
      time: { sec, nsec: 0 },
      place: { number: version, segment: 0, position: 0 },
      detach: (inos) => show(new Set([...inos].flatMap((ino) => nodeOf(index, ino) ?? [])), inos),
    }, nodes);
    const claimed = databases.flatMap((database) => database.claimed);
    for (const ino of claimed) uses.set(ino, "private");
    show(nodes, keepOpenFiles(files, nodes, uses));
    for (const database of databases) {
      database.repair((act) => {
        for (const ino of database.files) changed.add(ino);
        documents.begin(index.seq, sec);
        documents.repairing(act);
        show(documents.beyond(documents.commit(index.seq, sec)));
      });
    }
    for (const ino of held.uses?.keys() ?? []) {
      const node = nodeOf(index, ino);
      if (node !== undefined && nodes.has(node)) documents.breakTie(node);
    }
    for (const ino of claimed) if (!held.has(ino)) applier.forget(ino);
    return changed;
  }
}
