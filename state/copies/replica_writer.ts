import { decodeDescriptor, type Descriptor, isSameId } from "../chunks/mod.ts";
import { type FoundRow, type HeldFiles, type RecordTimes, ROOT_INO } from "../store/mod.ts";
import { type DemandStore, type Refused, type Stored, type SyncStore, unpackStatement } from "../sync/mod.ts";
import { compareBytes, type NodeId } from "../tree/mod.ts";
import type { News } from "../volume/mod.ts";
import { type ReplicaParts, ReplicaStore, type ReplicaStoreOptions } from "./replica_store.ts";
import {
  type ChainComparison,
  type DocumentManager,
  MergedFiles,
  type RemoteState,
} from "../directories/mod.ts";
import type { ContentsChoice, VaultRejoin } from "./exchange_messages.ts";
import { Rejoin } from "./rejoin.ts";
import { ArrivingContents } from "./arriving_contents.ts";
import { PutOffContents } from "./put_off_contents.ts";
import { NineError } from "../../os/mod.ts";
import { ReplayClock, REPLAYED_VERSION, transactionsOf } from "./replay.ts";

/**
 * Keys in `meta`. CHOICE holds the `ContentsChoice`. FOUND is 1 if absent chunks have arrived since text
 * merges were last retried.
 */
export const CHOICE = "contents";
const FOUND = "found";

/** How this replica presents itself in one exchange. `contents` changes its choice permanently. */
export type CopyOptions =
  & Pick<
    ReplicaStoreOptions,
    "name" | "heals" | "isBrief" | "take" | "peer" | "yields" | "isOrdered" | "fetchesLarge" | "onUnadmitted"
  >
  & { readonly contents?: ContentsChoice };

/** The parts of the VolumeWriter that this class uses. The VolumeWriter owns all transactions. */
export interface ReplicaWriterOptions extends ReplicaParts {
  readonly times: RecordTimes;
  /** A function, since the VolumeWriter replaces the object when the replica takes a new author. */
  documents(): DocumentManager;
  /** Turns pending writes into versions, in a transaction of its own. */
  settleAll(): void;
  isBounded(): boolean;
  isThin(): boolean;
  /** Runs `act` in a transaction that becomes a point in the volume's history. */
  within(act: () => void): void;
  /** Makes the index show what the tree shows for these nodes. `held` lists the open files. */
  reconcile(nodes: Set<NodeId>, version: number, held: HeldFiles): void;
  makeDurable(): void;
  /** Makes all commits durable, and notes that other replicas may have them from now on. */
  beShared(): void;
}

/** The VolumeWriter's replication side: it presents this replica to peers, and applies their records and states. */
export class ReplicaWriter {
  #replayClock: ReplayClock | undefined;
  readonly #options: ReplicaWriterOptions;
  readonly #putOff: PutOffContents;
  readonly #arriving: ArrivingContents;
  readonly merged = new MergedFiles();

  constructor(options: ReplicaWriterOptions) {
    this.#options = options;
    this.#putOff = new PutOffContents(options.contents.reader);
    this.#arriving = new ArrivingContents(
      options.index,
      options.absent,
      options.contents.reader,
      options.isThin,
    );
  }

  /** The paths of the remembered text merges since the total was `count`. */
  mergedSince(count: number): string[] {
    return this.merged.since(count, this.#options.index);
  }

  /** This replica as a SyncStore for one exchange. Valid until an operation of the VolumeWriter fails. */
  store({ contents: choice, ...options }: CopyOptions): SyncStore & Disposable {
    const { index, contents, copies, absent, fetched, nowSec, beShared, write, rights } = this.#options;
    const before = index.meta(CHOICE) ?? "whole";
    if (choice === "whole" && this.#options.isBounded()) {
      throw new NineError(
        "EINVAL",
        "This replica has a cache limit: lux9 volume cache VOLUME none makes it whole",
      );
    }
    if (choice !== undefined && choice !== before) {
      write(() => {
        index.setMeta(CHOICE, choice);
        this.#arriving.end();
      });
    }
    return new ReplicaStore({
      ...options,
      index,
      contents,
      copies,
      absent,
      fetched,
      nowSec,
      write,
      rights,
      documents: this.#options.documents(),
      folderChunks: this.#options.folderChunks,
      isOnDemand: (choice ?? before) === "on-demand",
      isThin: this.#options.isThin(),
      durable: beShared,
      putOff: this.#putOff,
      arriving: this.#arriving,
    });
  }

  /** The store for on-demand fetching. Chunks put into it are already referenced. */
  get demandStore(): DemandStore {
    const { contents, fetched, folderChunks } = this.#options;
    return {
      lackingOf: ({ descriptor, start, end, withLists }) => {
        const lacking = () => [
          ...contents.reader.lacking(decodeDescriptor(descriptor), start, end, withLists),
        ];
        const { came = [], awaited = [] } = Object.groupBy(
          lacking(),
          ({ id }) => fetched.isPending(id) ? "came" : "awaited",
        );
        // Indexing costs two syncs, so data waits for the rest of its range.
        if (came.length === 0 || awaited.length > 0 && came.every(({ depth }) => depth === 0)) return awaited;
        fetched.flush();
        return lacking();
      },
      matches: (id, bytes) => isSameId(contents.store.idOf(bytes), id),
      putChunk: (id, bytes) => fetched.put(id, bytes, undefined),
      chunk: (id, room) => contents.chunk(id, room) ?? folderChunks.chunk(id),
    };
  }

  /** Permanently admits a new replica's public key, and makes the state that it will receive durable. */
  letIn(key: Uint8Array): void {
    const { copies, index, nowSec, within, documents, beShared } = this.#options;
    if (!copies.has(key)) within(() => documents().letIn(key, index.seq, nowSec()));
    beShared();
  }

  /** Admits a replica that came from a vault. A reader does so only for itself, since no peer would accept its record. */
  admitRestored(key: Uint8Array): void {
    const { rights, write, documents, nowSec } = this.#options;
    if (rights()?.isReader) write(() => documents().journal.admitLocally(key, nowSec()));
    else this.letIn(key);
  }

  /**
   * Applies remote changes in one transaction, after all logged operations. `version` belongs to the last
   * logged operation, and `held` lists the open files. Returns the refused records.
   */
  receive(news: News, version: number, held: HeldFiles): readonly Refused[] {
    const { fetched, nowSec, settleAll, makeDurable } = this.#options;
    fetched.flushWithoutSync();
    settleAll();
    const refused = this.#apply(news, () => ({ sec: nowSec(), version }), held);
    // Later operations in the log may refer to files that only this transaction created.
    makeDurable();
    return refused;
  }

  /**
   * Like `receive`, but with one transaction for each of the authors' own, dated as they dated it. A restore needs this: the states
   * between the first and the last record may be the only good ones, and no other replica is left that has them in its history.
   */
  replay(news: News, version: number, held: HeldFiles): readonly Refused[] {
    const { index, times, fetched, nowSec, settleAll, makeDurable } = this.#options;
    const clock = this.#replayClock ??= new ReplayClock(times, times.lastChange());
    const nextVersion = () => {
      const next = Math.min(version, Number(index.meta(REPLAYED_VERSION) ?? version) + 1);
      index.setMeta(REPLAYED_VERSION, next);
      return next;
    };
    fetched.flushWithoutSync();
    settleAll();
    const steps = news.records.length === 0 ? [[]] : transactionsOf(news.records);
    const refused = steps.flatMap((records, i) =>
      this.#apply(i === 0 ? { ...news, records } : { records, chunks: [] }, (seq) => ({
        sec: records.length === 0 ? times.timeAt(seq) : clock.date(seq, records[0].record, nowSec()),
        version: nextVersion(),
      }), held)
    );
    makeDurable();
    return refused;
  }

  /** `label` is called within the transaction, and gives its time and the version number of the files that it changes. */
  #apply(
    news: News,
    label: (seq: number) => { sec: number; version: number },
    held: HeldFiles,
  ): readonly Refused[] {
    const { index, contents, documents, within, reconcile, rights } = this.#options;
    let refused: readonly Refused[] = [];
    within(() => {
      using _rows = documents().tree.remembering();
      for (const chunk of news.chunks) contents.putChunk(chunk);
      const { sec, version } = label(index.seq);
      const received = documents().receive(news.records, index.seq, sec);
      refused = received.refused;
      this.#noteAbsent(news.absent ?? []);
      this.#noteVanished(received.contents);
      const hasCome = index.meta(FOUND) === 1 || news.records.length === 0;
      if (hasCome) index.setMeta(FOUND, 0);
      const nodes = hasCome ? received.nodes.union(documents().mergeAgain()) : received.nodes;
      const isGone = (content: Uint8Array) => contents.lacks(content);
      const ended = rights()?.isReader
        ? new Set<NodeId>()
        : documents().resolveOwn(received.edges, isGone, index.seq, sec)
          .union(documents().keepChoices(received.overruled, index.seq, sec));
      this.merged.note(documents().tree, index, nodes);
      reconcile(nodes.union(ended), version, held);
      this.#arriving.endIfComplete();
    });
    return refused;
  }

  /** Call within a transaction when the volume has become thin, since a first copy then awaits only its small files. */
  endArrivalIfComplete(): void {
    this.#arriving.endIfComplete();
  }

  /** Notes for `lux9 status` that a peer has records which this replica wrote and lost. */
  noteRollback(): void {
    const { index, write, nowSec } = this.#options;
    write(() => index.setMeta("rolledBack", Math.ceil(nowSec())));
  }

  /** Looks for forks between this replica and another one's state. */
  compareWith(state: RemoteState): ChainComparison[] {
    return this.#options.documents().compareWith(state);
  }

  /**
   * The last of this replica's records that another replica has said it has; undefined if none has spoken. With
   * `speaker`, only the replica with that key counts.
   */
  lastConfirmed(speaker?: Uint8Array): number | undefined {
    const { author, key } = this.#options.documents();
    const numbers = this.#options.copies.statements().map(({ bytes }) => unpackStatement(bytes))
      .filter((said) => compareBytes(said.key, key.publicKey) !== 0)
      .filter((said) => speaker === undefined || compareBytes(said.key, speaker) === 0)
      .map((said) => said.numbers.get(author) ?? 0);
    return numbers.length > 0 ? Math.max(...numbers) : undefined;
  }

  /** Starts receiving another replica's state. */
  rejoin(folder: string, vault?: VaultRejoin): Rejoin {
    const { author, key, journal } = this.#options.documents();
    return new Rejoin({
      folder,
      volume: String(this.#options.index.meta("volume")),
      self: { author, key },
      journal,
      store: this.#localStore(),
      vault,
    });
  }

  /**
   * Merges another replica's state in one transaction, after taking a snapshot. Each side's changes that the
   * other has not seen survive. `version` and `held` are as in `receive`.
   */
  merge(state: RemoteState, absent: readonly Stored[], version: number, held: HeldFiles): void {
    const { index, fetched, documents, nowSec, within, settleAll, reconcile, makeDurable } = this.#options;
    fetched.flushWithoutSync();
    settleAll();
    within(() => {
      const sec = nowSec();
      const name = `before-rejoin-${new Date(sec * 1000).toISOString().slice(0, 19).replaceAll(":", "-")}`;
      const by = index.node(ROOT_INO)!.uid;
      // A clock that resets at each start can give the same time twice.
      for (let i = 1; !index.addSnapshot(i === 1 ? name : `${name}-${i}`, sec, by); i++);
    });
    within(() => {
      const nodes = documents().merge(state, index.seq, nowSec());
      this.#noteAbsent(absent);

      index.setMeta(FOUND, 0);
      reconcile(nodes.union(documents().mergeAgain()), version, held);
      this.#arriving.endIfComplete();
    });
    makeDurable();
  }

  /**
   * An absent chunk has arrived. If it is a list, its children may now be absent. Text merges are retried
   * later.
   */
  noteFound({ isLater, ...piece }: FoundRow): void {
    this.#options.index.setMeta(FOUND, 1);
    if (piece.depth === 0) return;
    this.#noteLacking(piece, isLater);
    this.#options.folderChunks.noteList(piece.id);
  }

  /** Records the missing chunks of these contents as absent. */
  #noteAbsent(contents: readonly Stored[]): void {
    const store = this.#localStore();
    for (const content of contents) {
      const piece = store.pieceOf(content);
      if (piece) this.#noteLacking(piece, store.putsOff!(content));
      if (piece && !store.putsOff!(content)) this.#putOff.add(piece);
    }
  }

  /**
   * Fetched chunks can be gone by the time their records are applied: an exchange that ends spares them no longer, and
   * a VolumeWriter that fails forgets the unindexed ones. As absent chunks, they are fetched again.
   */
  #noteVanished(contents: readonly Stored[]): void {
    const store = this.#localStore();
    const seenLists = new Set<string>();
    for (const content of contents) {
      const piece = store.putsOff!(content) ? undefined : store.pieceOf(content);
      if (piece) this.#noteLacking(piece, false, seenLists);
    }
  }

  #noteLacking(piece: Descriptor, isLater: boolean, seenLists?: Set<string>): void {
    const { contents, absent } = this.#options;
    for (const each of contents.reader.lacking(piece, 0, piece.size, false, seenLists)) {
      absent.add(each, isLater);
    }
  }

  /** A store for local queries, without a peer. */
  #localStore(): SyncStore & Disposable {
    return this.store({ name: "", heals: false, take: () => Promise.resolve([]) });
  }
}
