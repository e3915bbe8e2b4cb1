import { type IdOf, isSameId } from "../chunks/mod.ts";
import { NineError } from "../../os/mod.ts";
import { chunkName, Peer } from "../sync/mod.ts";
import type { ClonedChunk } from "./cloned_packs.ts";

/** Chunks that arrive out of order wait in memory, up to these bounds. */
const WINDOW_BYTES = 48 * 1024 * 1024;
const WINDOW_CHUNKS = 2048;

/** The connection to a replica that serves chunks. */
export interface Holder {
  send(message: Uint8Array): void;
  /** Called when the replica breaks the protocol. */
  refuse(reason: string): void;
}

interface Slot {
  readonly chunk: ClonedChunk;
  bytes?: Uint8Array;
}

/**
 * Fetches chunks from several replicas at once, checks each against its id, and delivers them in order. It
 * uses no clock and no socket. Each replica gets new requests as it answers, so its share follows its speed.
 * An idle replica is asked for the chunks that others still owe, as in BitTorrent's endgame, so a slow or
 * silent one delays nothing.
 */
export class Swarm {
  readonly #chunks: Iterator<ClonedChunk>;
  readonly #put: (chunk: ClonedChunk, bytes: Uint8Array) => void;
  readonly #peers = new Map<Holder, Peer>();
  /** The chunks in flight, in order, keyed by id. */
  readonly #window = new Map<string, Slot>();
  #windowBytes = 0;

  constructor(
    chunks: Iterable<ClonedChunk>,
    holders: readonly Holder[],
    idOf: IdOf,
    put: (chunk: ClonedChunk, bytes: Uint8Array) => void,
  ) {
    this.#chunks = chunks[Symbol.iterator]();
    this.#put = put;
    const putChunk = (id: Uint8Array, bytes: Uint8Array) => {
      if (!isSameId(idOf(bytes), id)) return false;
      const slot = this.#window.get(chunkName(id));
      if (slot !== undefined && slot.chunk.length !== bytes.length) return false;
      if (slot !== undefined) slot.bytes = bytes;
      return true;
    };
    for (const holder of holders) this.#peers.set(holder, new Peer({ chunk: () => undefined, putChunk }));
  }

  /** Handles a holder's message. `undefined` means that it disconnected. */
  receive(holder: Holder, message: Uint8Array | undefined): void {
    try {
      if (message !== undefined) return this.#peers.get(holder)?.receive(message);
    } catch (thrown) {
      holder.refuse((thrown as Error).message);
    }
    this.#peers.delete(holder);
  }

  /**
   * Delivers the chunks that have arrived and requests more. Returns true when all are delivered. Throws EIO
   * if no holder has the next.
   */
  advance(): boolean {
    for (const [name, { chunk, bytes }] of this.#window) {
      if (bytes === undefined) break;
      this.#put(chunk, bytes);
      this.#window.delete(name);
      this.#windowBytes -= chunk.length;
    }
    while (this.#windowBytes < WINDOW_BYTES && this.#window.size < WINDOW_CHUNKS) {
      const { done, value: chunk } = this.#chunks.next();
      if (done) break;
      this.#window.set(chunkName(chunk.id), { chunk });
      this.#windowBytes += chunk.length;
    }
    if (this.#window.size === 0) return true;
    this.#ask();
    return false;
  }

  #ask(): void {
    const peers = [...this.#peers.values()];
    const lacking = [...this.#window].filter(([, { bytes }]) => bytes === undefined);
    if (peers.every(({ missing }) => missing.has(lacking[0][0]))) {
      throw new NineError("EIO", "The clone is incomplete: no connected replica has the next contents");
    }
    for (const [name, { chunk }] of lacking) {
      if (peers.some((peer) => peer.isAsked(name))) continue;
      peers.find((peer) => peer.hasRoom && !peer.missing.has(name))?.ask(chunk.id);
    }
    for (const [holder, peer] of this.#peers) {
      for (const [name, { chunk }] of peer.isIdle ? lacking : []) {
        if (peer.hasRoom && !peer.missing.has(name)) peer.ask(chunk.id);
      }
      for (let message = peer.next(); message; message = peer.next()) holder.send(message);
    }
  }
}
