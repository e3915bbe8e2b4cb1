import { createHash } from "node:crypto";
import type { Attr } from "../../../9p/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import type { ResultCache } from "../../cache/mod.ts";
import { hashOfParts } from "../key.ts";
import type { Origin, Peers } from "../peers.ts";

/** A volume never evicts contents up to this size, so their hashes need not be saved. */
const KEPT_BYTES_MAX = 64 * 1024;
const HASHES_MAX = 50_000;

/**
 * Hashes of files that have been read: in memory by their identity, and among the results on disk by their origin. So a
 * result is found after a restart, even if its input's contents have left this node.
 */
export class HashCache {
  readonly #hashes = new Map<string, string>();

  constructor(readonly results?: ResultCache) {}

  get(identity: string): string | undefined {
    return this.#hashes.get(identity);
  }

  set(identity: string, hash: string): void {
    this.#hashes.set(identity, hash);
    evictOldest(this.#hashes, HASHES_MAX);
  }

  load(origin: Origin, size: number): string | undefined {
    if (size <= KEPT_BYTES_MAX) return undefined;
    const result = this.results?.get(keyOf(origin));
    // Only a long result comes later, and that is no hash.
    if (result instanceof Promise) {
      result.then((long) => long?.release());
      return undefined;
    }
    result?.release();
    return result?.bytes?.toHex();
  }

  /** Also counts as a use, so that the hash stays as long as the results that need it. */
  save(origin: Origin, size: number, hash: string, user: string): void {
    if (size <= KEPT_BYTES_MAX) return;
    const key = keyOf(origin);
    if (!this.results || this.results.peek(key)) return;
    const bytes = Uint8Array.fromHex(hash);
    const seal = { hash: createHash("sha256").update(bytes).digest("hex"), size: bytes.length };
    this.results.putBytes(key, bytes, { ...seal, fuel: 0, wallUs: 0, memoryBytes: 0 }, user);
  }
}

/** A file's origin, unless it is of no use: without a mesh, a small file is always here. To find it takes as long as to read the file. */
export function usefulOrigin(peers: Peers | undefined, node: object, attr: Attr): Origin | undefined {
  return attr.size > KEPT_BYTES_MAX || peers?.isInMesh() ? peers?.originOf(node, attr) : undefined;
}

function keyOf({ id }: Origin): string {
  return hashOfParts(["lux9 hash 1", id]);
}
