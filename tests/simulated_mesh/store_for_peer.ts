import type { SignedRecord } from "../../state/record/mod.ts";
import { whyRefused } from "../../state/copies/rights.ts";
import type { SyncStore } from "../../state/sync/mod.ts";
import type { Author } from "../../state/tree/mod.ts";
import type { SimulatedNode } from "./simulated_node.ts";

export interface StoreForPeerOptions {
  readonly node: SimulatedNode;
  readonly peer: SimulatedNode;
  /** Whether it looks at who may change the volume. */
  readonly hasRights: boolean;
  /** An honest node took a record that it was to take. */
  onTaken(author: Author, number: number): void;
}

/** A node's copy as a session with that peer sees it: what is taken depends on who hands it over. */
export function storeForPeer({ node, peer, hasRights, onTaken }: StoreForPeerOptions): SyncStore {
  const { copy, isHonest } = node;
  /** A session judges a record before it fetches its contents. The peer may lose its rights meanwhile. */
  const allowed = new WeakSet<SignedRecord>();
  return {
    self: copy.self,
    authors: () => copy.authors(),
    hashOf: (author, number) => copy.hashOf(author, number),
    gone: (after) => copy.gone(after),
    records: (after, start, bytesMax) => copy.records(after, start, bytesMax),
    refuses(record, authors) {
      const reason = whyRefused(record, authors, node.rights, peer.key);
      if (reason === undefined) allowed.add(record);
      return isHonest && hasRights ? reason : undefined;
    },
    take(records, absent) {
      if (isHonest) {
        for (const each of records) {
          if (allowed.has(each)) onTaken(each.record.author, each.record.number);
        }
      }
      return copy.take(records, absent);
    },
    pieceOf: (content) => copy.pieceOf(content),
    hasChunk: (id) => copy.hasChunk(id),
    piecesOf: (list) => copy.piecesOf(list),
    chunk: (id) => copy.chunk(id),
    putChunk: (id, bytes) => copy.putChunk(id, bytes),
    lacking: () => copy.lacking(),
    healed: () => copy.healed(),
    statements: () => copy.statements(),
    learn: (...statements) => copy.learn(...statements),
  };
}
