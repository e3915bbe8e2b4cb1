import { Malformed } from "../../tree/mod.ts";
import { packMessage, unpackMessage, type Want, WANT_MAX } from "../protocol/messages.ts";
import { Serving } from "./serving.ts";
import type { Piece, SyncStore } from "../protocol/sync_store.ts";

/** The limit of `Peer.missing`. A full set is cleared, and those chunks may be requested again. */
const MISSING_MAX = 65_536;

/** A byte range of a content that a reader waits for. */
export interface Demand {
  readonly descriptor: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** Also fetch the lists that locate the rest of the content. */
  readonly withLists: boolean;
}

/** The part of a replica's store that on-demand fetching needs. */
export interface DemandStore extends Pick<SyncStore, "chunk" | "putChunk"> {
  /**
   * The missing chunks of a range, except those below lists that are missing themselves. A chunk counts as
   * present once it was put.
   */
  lackingOf(demand: Demand): Iterable<Piece>;
  /** Whether the bytes have this id. Needed only for `pass`. */
  matches?(id: Uint8Array, bytes: Uint8Array): boolean;
}

type Answer = (id: number, unmet?: Unmet, passed?: readonly (Uint8Array | undefined)[]) => void;

interface Passing {
  readonly ids: readonly Uint8Array[];
  /** Both by the chunk's name. */
  readonly found: Map<string, Uint8Array>;
  readonly wanted: Map<string, Uint8Array>;
}

/** Why a demand failed: no peer is connected (`nobody`), or no connected peer has the chunk (`nowhere`). */
export type Unmet = "nobody" | "nowhere";

/**
 * Fetches contents on demand from the connected peers. Each chunk is requested from one peer at a time, until
 * one has it. A demand is answered when it is complete or cannot be met. Timeouts are up to the caller.
 *
 * A round walks all demands, and indexes the chunks that have arrived, which costs three syncs. So while several demands
 * keep the link busy, one round serves many replies. A lone demand never waits for a round.
 */
export class Demands {
  readonly #store: DemandStore;
  readonly #answer: Answer;
  readonly #passing = new Map<number, Passing>();
  readonly #last = new WeakSet<Peer>();
  readonly #waiting = new Map<number, Demand>();
  readonly #peers = new Set<Peer>();
  readonly #later: ((round: () => void) => void) | undefined;
  /** Whether something has happened since the last round. */
  #isRoundDue = false;
  #isRoundScheduled = false;

  /** `later` runs a round after a short time. Without it, no round is put off. */
  constructor(store: DemandStore, answer: Answer, later?: (round: () => void) => void) {
    this.#store = store;
    this.#answer = answer;
    this.#later = later;
  }

  add(id: number, demand: Demand): void {
    this.#waiting.set(id, demand);
    this.#advanceUnless(this.#areAllBusy);
  }

  /** Gets chunks without storing them. The answer has those that are here or on a peer. */
  pass(id: number, ids: readonly Uint8Array[]): void {
    const passing: Passing = { ids, found: new Map(), wanted: new Map() };
    for (const chunk of ids) {
      const bytes = this.#store.chunk(chunk);
      // Each chunk of the answer has a buffer of its own, which its receiver may take.
      if (bytes) passing.found.set(chunkName(chunk), new Uint8Array(bytes));
      else passing.wanted.set(chunkName(chunk), chunk);
    }
    this.#passing.set(id, passing);
    this.#advanceUnless(passing.wanted.size > 0 && this.#areAllBusy);
  }

  /** Cancels a demand. Chunks that were already requested are still stored when they arrive. */
  remove(id: number): void {
    this.#passing.delete(id);
    this.#waiting.delete(id);
  }

  /**
   * Adds a connected peer, until its `leave` is called. Calls `onNews` when there is a message to send to it.
   * One that `isLast` is asked only for chunks that the others lack.
   */
  meet(onNews: () => void, { isLast = false }: { isLast?: boolean } = {}): Peer {
    const peer: Peer = new Peer({
      chunk: (id, room) => this.#store.chunk(id, room),
      putChunk: (id, bytes) => this.#put(id, bytes),
    }, {
      onNews,
      onReply: () => this.#advanceUnless(peer.isBusy),
      onLeave: () => {
        this.#peers.delete(peer);
        this.#advance();
      },
    });
    this.#peers.add(peer);
    if (isLast) this.#last.add(peer);
    return peer;
  }

  #put(id: Uint8Array, bytes: Uint8Array): boolean {
    const name = chunkName(id);
    const takers = [...this.#passing.values()].filter(({ wanted }) => wanted.has(name));
    if (takers.length === 0) return this.#store.putChunk(id, bytes);
    if (!this.#store.matches?.(id, bytes)) return false;
    for (const { found, wanted } of takers) {
      found.set(name, new Uint8Array(bytes));
      wanted.delete(name);
    }
    return true;
  }

  get #areAllBusy(): boolean {
    return this.#peers.size > 0 && this.#peers.values().every((peer) => peer.isBusy);
  }

  /** Runs a round now, or later if the link has enough to do until then. */
  #advanceUnless(isBusy: boolean): void {
    if (!isBusy || !this.#later || this.#waiting.size + this.#passing.size <= 1) return this.#advance();
    this.#isRoundDue = true;
    if (this.#isRoundScheduled) return;
    this.#isRoundScheduled = true;
    this.#later(() => {
      this.#isRoundScheduled = false;
      if (this.#isRoundDue) this.#advance();
    });
  }

  #advance(): void {
    this.#isRoundDue = false;
    for (const [id, demand] of [...this.#waiting]) {
      const unmet = this.#peers.size === 0 ? "nobody" : this.#askFor(demand);
      if (unmet === "waits") continue;
      this.#waiting.delete(id);
      this.#answer(id, unmet);
    }
    for (const [id, { ids, found, wanted }] of [...this.#passing]) {
      if (this.#askForAny(wanted)) continue;
      this.#passing.delete(id);
      this.#answer(
        id,
        wanted.size > 0 ? "nowhere" : undefined,
        ids.map((id) => found.get(chunkName(id))),
      );
    }
    // A peer that lacked a chunk just now may have it by the next demand.
    if (this.#waiting.size + this.#passing.size === 0) {
      for (const peer of this.#peers) {
        peer.missing.clear();
      }
    }
  }

  /** Requests a demand's missing chunks. Undefined if none is missing. */
  #askFor(demand: Demand): Unmet | "waits" | undefined {
    let lacking: Piece[];
    try {
      lacking = [...this.#store.lackingOf(demand)];
    } catch {
      // A list is invalid or damaged. Answer the demand, and let the read report the error.
      return undefined;
    }
    if (!lacking.every(({ id }) => this.#ask(id))) return "nowhere";
    return lacking.length > 0 ? "waits" : undefined;
  }

  /** Requests as many of the chunks as the peers have room for. False if no peer has any of them. */
  #askForAny(wanted: ReadonlyMap<string, Uint8Array>): boolean {
    let isWaiting = false;
    for (const [name, id] of wanted) {
      isWaiting = this.#ask(id, name) || isWaiting;
      if (isWaiting && !this.#peers.values().some((peer) => peer.hasRoom)) break;
    }
    return isWaiting;
  }

  /** False if every peer lacks the chunk. */
  #ask(id: Uint8Array, name = chunkName(id)): boolean {
    const able = [...this.#peers].filter((peer) => !peer.missing.has(name));
    if (able.some((peer) => peer.isAsked(name))) return true;
    const first = able.filter((peer) => !this.#last.has(peer));
    // If all peers are busy, the chunk is requested after the next reply.
    (first.length > 0 ? first : able).find((peer) => peer.hasRoom)?.ask(id);
    return able.length > 0;
  }
}

interface PeerEvents {
  onNews(): void;
  onReply(): void;
  onLeave(): void;
}

/** One connected replica. Each side can request chunks from the other. */
export class Peer {
  readonly #store: Pick<SyncStore, "chunk" | "putChunk">;
  readonly #events: PeerEvents | undefined;
  readonly #serving: Serving;
  readonly #asked = new Set<string>();
  #toAsk: Uint8Array[] = [];
  /** The chunks that the peer said it does not have. */
  readonly missing = new Set<string>();

  constructor(store: Pick<SyncStore, "chunk" | "putChunk">, events?: PeerEvents) {
    this.#store = store;
    this.#events = events;
    this.#serving = new Serving(store);
  }

  get hasRoom(): boolean {
    return this.#asked.size < WANT_MAX;
  }

  /** Whether enough requests are under way to keep the link busy. */
  get isBusy(): boolean {
    return this.#asked.size > WANT_MAX / 4;
  }

  /** Whether the peer has answered all requests. */
  get isIdle(): boolean {
    return this.#asked.size === 0;
  }

  isAsked(name: string): boolean {
    return this.#asked.has(name);
  }

  ask(id: Uint8Array): void {
    this.#asked.add(chunkName(id));
    this.#toAsk.push(id);
    this.#events?.onNews();
  }

  /** The next message to send to the peer, if any. */
  next(): Uint8Array | undefined {
    if (this.#toAsk.length > 0) {
      const want: Want = { kind: "want", ids: this.#toAsk };
      this.#toAsk = [];
      return packMessage(want);
    }
    const chunks = this.#serving.next();
    return chunks && packMessage(chunks);
  }

  /** Handles a message from the peer. Throws Malformed if it breaks the protocol. */
  receive(bytes: Uint8Array): void {
    const message = unpackMessage(bytes);
    if (message.kind === "want") {
      this.#serving.receive(message);
      return this.#events?.onNews();
    }
    if (message.kind !== "chunks") throw new Malformed(`${message.kind} arrived instead of chunks`);
    for (const { id, bytes } of message.chunks) {
      const name = chunkName(id);
      if (!this.#asked.delete(name)) throw new Malformed("A chunk arrived that was not requested");
      if (bytes && !this.#store.putChunk(id, bytes)) {
        throw new Malformed(`A damaged chunk of ${bytes.length} bytes arrived`);
      }
      if (bytes) continue;
      if (this.missing.size >= MISSING_MAX) this.missing.clear();
      this.missing.add(name);
    }
    this.#events?.onReply();
  }

  leave(): void {
    this.#events?.onLeave();
  }
}

/** The key of a chunk in the sets of a `Peer`. */
export function chunkName(id: Uint8Array): string {
  return id.toHex();
}
