import type { Authors, SignedRecord } from "../../record/mod.ts";
import type { Author, Content } from "../../tree/mod.ts";
import type { Refused } from "./refused.ts";
import type { Statement } from "./statement.ts";
import type { Numbers } from "./vector.ts";

/** A replica's identity towards its peers. */
export interface Self {
  /** The volume's id, which all of its replicas share. At most 64 bytes. */
  readonly volume: Uint8Array;
  /** The format in which records and chunks are exchanged. The database's format is independent of it. */
  readonly format: number;
  /** The author that the replica writes as. */
  readonly author: Author;
  /** The replica's public key. */
  readonly key: Uint8Array;
  /** For display, at most 255 bytes. */
  readonly name: string;
}

/** A content as a record refers to it: the descriptor and the claimed size. */
export interface Stored extends Pick<Content, "size" | "descriptor"> {
  /** A text merge may need the content, so every replica must store it. */
  readonly isNeeded: boolean;
}

/** A chunk of a content: file bytes at depth 0, and otherwise a list of chunks. */
export interface Piece {
  readonly id: Uint8Array;
  readonly depth: number;
  /** The number of content bytes that the chunk covers. */
  readonly size: number;
}

/** A record of the journal in its wire encoding. */
export interface Packed {
  readonly author: Author;
  readonly number: number;
  readonly bytes: Uint8Array;
}

export interface Page {
  readonly records: readonly Packed[];
  /** Where the next page begins; undefined after the last. */
  readonly next: number | undefined;
}

/**
 * A replica as a session sees it. All methods are synchronous except `take` and `healed`, which may wait for
 * a pause in clients' changes. An exception ends the session and has no other effect.
 */
export interface SyncStore {
  /**
   * With a clock, large contents hold up other changes for a few seconds at most. Their records are applied, the missing
   * chunks become absent, and `Summary.putOff` asks for another session.
   */
  readonly nowMs?: () => number;
  /** With `nowMs`: how long a session may fetch missing contents, if longer than those few seconds. */
  readonly repairMs?: number;
  /** With this clock, the complete records of a batch are committed at short intervals, however slow the link is. */
  readonly stepClockMs?: () => number;
  readonly self: Self;

  /**
   * The durable head of each author's chain. The session does not modify the result, and asks again after
   * each batch.
   */
  authors(): Authors;

  /** A record's hash, if it is still known. The hash of an author's last record always is. */
  hashOf(author: Author, number: number): Uint8Array | undefined;

  /**
   * A record beyond the vector `after` that the journal has pruned; undefined if it still has all of them.
   */
  gone(after: Numbers): { readonly author: Author; readonly number: number } | undefined;

  /**
   * A page of the durable records beyond the vector `after`, in journal order. `start` is 0 or the previous
   * page's `next`. A page has at most `bytesMax` bytes unless its first record alone is larger, and is empty
   * only if no records are left.
   */
  records(after: Numbers, start: number, bytesMax: number): Page;

  /** Why the record's author may not write at present, whatever the record contains; undefined if it may. */
  refuses?(record: SignedRecord, authors: Authors): string | undefined;

  /**
   * Applies the records in order, with all chunks put before, in one transaction that is durable on return.
   * Returns the records that `checkAll` refused. Skips records that are already here, since another session
   * may have brought them.
   *
   * `absent` lists the contents that the peer could not supply and those that were put off. The store must
   * remember them as absent, and `lacking` reports the first kind from then on. With `hasMore`, some of the
   * chunks that were put are for records that follow, and must be kept for those.
   */
  take(
    records: readonly SignedRecord[],
    absent: readonly Stored[],
    options?: { readonly hasMore: boolean },
  ): Promise<readonly Refused[]> | readonly Refused[];

  /** A content's root chunk; undefined if it needs none, or if its descriptor is invalid. */
  pieceOf(content: Pick<Stored, "size" | "descriptor">): Piece | undefined;

  /** Whether a content is fetched only on demand. */
  putsOff?(content: Stored): boolean;

  hasChunk(id: Uint8Array): boolean;

  /**
   * The children of a stored list, without holes. Throws if the chunk is unreadable or not a list of this
   * size, which leaves the content absent.
   */
  piecesOf(list: Piece): readonly Piece[];

  /** A chunk's bytes; undefined if it is missing or damaged. They may be read into `room`. */
  chunk(id: Uint8Array, room?: Uint8Array): Uint8Array | undefined;

  /**
   * Stores a chunk, which the next `take` makes durable. Returns false and stores nothing if the bytes do not
   * match the id.
   */
  putChunk(id: Uint8Array, bytes: Uint8Array): boolean;

  /**
   * The tree's absent or damaged chunks, to be requested from peers. Includes those of the absent contents
   * given to `take`, unless they were put off. The session iterates it lazily.
   */
  lacking(): Iterable<Piece>;

  /**
   * Makes the chunks durable that were put without a record, and notes which contents are whole again.
   * Returns how many of the requested damaged chunks did not arrive.
   */
  healed(): Promise<number> | number;

  /**
   * The newest statement of every speaker (`speakerOf`), for gossip. Always includes this replica's own,
   * which is signed again when its vector has grown or a day has passed.
   */
  statements(): readonly Statement[];

  /**
   * Stores other replicas' statements, whose signatures are verified. Ignores older statements (`isNewer`) and
   * keys that were never admitted. Keeps a speaker's previous statement while the newest does not count yet
   * (`acknowledged`).
   */
  learn(...statements: readonly Statement[]): void;
  /** Called with a statement that this replica has signed, and that names records which it does not have. */
  foundLoss?(statement: Statement): void;

  /** Stores a peer's display name. The peer has not proven that it holds the key. */
  met?(peer: Pick<Self, "key" | "name">): void;
}
