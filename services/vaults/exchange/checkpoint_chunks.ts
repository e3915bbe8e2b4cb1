import {
  CHUNK_MAX,
  chunkSum,
  decodeDescriptor,
  type IdOf,
  isSameId,
  type Packs,
} from "../../../state/chunks/mod.ts";
import type { Piece } from "../../../state/sync/mod.ts";
import { type Claim, type Head, LACKING_MAX } from "../head/mod.ts";
import { fateOfPack } from "./deletion_rules.ts";
import { ARCHIVED, type LiveChunk, type LiveChunks } from "./live_chunks.ts";
import type { Pass } from "./uploads.ts";
import { NineError } from "../../../os/mod.ts";
import { idOfKey, type OpenVault, partsOf, type StoredChunks } from "../objects/mod.ts";
import type { ExternalReaderOfVolume } from "../../../state/external/mod.ts";

const PASSED_AT_ONCE = 64;

export interface CheckpointChunksOptions {
  readonly vault: OpenVault;
  readonly chunks: StoredChunks;
  readonly live: LiveChunks;
  /** The replica's. */
  readonly packs: Packs;
  /** Given if the replica has thin folders. */
  readonly external?: ExternalReaderOfVolume;
  readonly idOf: IdOf;
  /** Given if the replica is not whole. */
  readonly pass: Pass | undefined;
  readonly claims: { readonly hasOwn: boolean; readonly others: readonly Claim[] };
  /** The descriptors of the contents that restore points need. */
  readonly archived: Iterable<Uint8Array>;
  /** Whether a damaged pack stays in the catalog while it may have the last copy of a chunk. */
  readonly keepsDamaged: boolean;
}

/** Gives a vault all chunks of a checkpoint, and finds the packs that the checkpoint does not need. */
export class CheckpointChunks {
  readonly unneeded = new Set<string>();
  /** A chunk is damaged in the replica, and the vault does not have it. */
  hasUnreadable = false;
  readonly #options: CheckpointChunksOptions;
  readonly #lacking = new Map<string, Head["lacking"][number]>();
  readonly #released: ReadonlySet<string>[];
  /** The damaged packs that have the last copy of a chunk. */
  readonly #irreplaceable = new Set<string>();
  /** A list cannot be read, so any pack may have its chunks. */
  #hasUnreadableList = false;
  readonly #scratch = new Uint8Array(CHUNK_MAX);

  constructor(options: CheckpointChunksOptions) {
    this.#options = options;
    this.#released = options.claims.others.map(({ released }) => new Set(released));
  }

  get lacking(): Head["lacking"] {
    return [...this.#lacking.values()];
  }

  /** Whether no other replica claims the pack. */
  isFree(name: string): boolean {
    return this.#released.every((names) => names.has(name));
  }

  async run(hasAbsent: boolean): Promise<void> {
    const { live, archived, keepsDamaged } = this.#options;
    if (hasAbsent) { for (const root of live.roots()) await this.#walk(root, root.number); }
    for (const content of archived) {
      const { id, depth, size } = decodeDescriptor(content);
      if (id !== undefined) await this.#keepArchived({ id, depth, size });
    }
    for (const { id } of this.#listsWithSpares()) {
      const spare = this.#options.chunks.placesOf(id)[1];
      if (spare) live.credit(spare);
    }
    await this.#choosePacks();
    await this.#renewSpares();
    await this.#upload();
    // The catalog has a pack's only key, and the owner may yet bring the pack back.
    if (keepsDamaged) { for (const name of this.#irreplaceable) this.unneeded.delete(name); }
  }

  /** Adds the chunks of a content that the replica has no rows for. */
  async #walk(piece: Piece, root: number): Promise<void> {
    const { live, chunks, pass } = this.#options;
    const { id, depth, size } = piece;
    if (depth > 0 ? !live.enter(piece) : live.find(id)) return;
    if (depth === 0) return live.add({ id, length: size, root }, chunks.placesOf(id)[0]);
    const bytes = await this.#list(id);
    if (bytes === undefined) {
      // A list that never reached the vault will come with its chunks, from a replica that has or claims them.
      this.#hasUnreadableList ||= !pass || chunks.catalog.hasDamagedPart ||
        chunks.catalog.placesOf(id).length > 0;
      live.addAbsent(piece);
      return this.#noteLacking(id, live.root(root));
    }
    live.add({ id, length: bytes.length, root }, chunks.placesOf(id)[0]);
    for (const part of partsOf(bytes, piece)) await this.#walk(part, root);
  }

  /** Keeps those chunks of a restore point's content that the vault has. */
  async #keepArchived(piece: Piece): Promise<void> {
    const { live, chunks } = this.#options;
    const { id, depth, size } = piece;
    if (depth > 0 ? !live.enter(piece) : live.find(id)) return;
    const [location] = chunks.placesOf(id);
    const isStored = location !== undefined || chunks.catalog.placesOf(id).length > 0;
    if (!isStored && !live.find(id)) return;
    if (depth === 0) return live.add({ id, length: size, root: ARCHIVED }, location);
    const bytes = await this.#list(id);
    if (bytes === undefined) {
      this.#hasUnreadableList ||= isStored;
      return;
    }
    live.add({ id, length: bytes.length, root: ARCHIVED }, location);
    for (const part of partsOf(bytes, piece)) await this.#keepArchived(part);
  }

  async #list(id: Uint8Array): Promise<Uint8Array | undefined> {
    const { live, chunks, idOf, pass } = this.#options;
    const { index } = chunks.catalog;
    // The index only caches lists, so the vault answers if it fails.
    const near = this.#local(live.find(id)) ?? await Promise.try(() => index.list(id)).catch(() => undefined);
    if (near && isSameId(idOf(near), id)) return near;
    const far = await this.#stored(id) ?? (await pass?.([id]))?.[0];
    if (far) await Promise.try(() => index.keepList(id, far)).catch(() => {});
    return far;
  }

  async #choosePacks(): Promise<void> {
    const { vault, live, chunks, claims, keepsDamaged } = this.#options;
    for (const { name, ref } of chunks.catalog.packs) {
      const fate = fateOfPack({
        bytes: ref.bytes,
        liveBytes: live.liveBytes.get(name) ?? 0,
        isDamaged: vault.objects.damage.has(name),
        hasUnreadableList: this.#hasUnreadableList,
        keepsDamaged,
        isClaimedByOthers: !this.isFree(name),
        hasOwnClaim: claims.hasOwn,
      });
      if (fate !== "keep") this.unneeded.add(name);
    }
    // By the catalog itself: an index that has lost a row must not cost the only copy of a chunk.
    for await (const listing of chunks.catalog.listings((name) => this.unneeded.has(name))) {
      for (const id of listing.chunks.map(({ id }) => idOfKey(id))) {
        if (!live.needs(id) || chunks.placesOf(id).some(({ pack }) => !this.unneeded.has(pack.name))) {
          continue;
        }
        live.unstore(id);
        if (chunks.catalog.placesOf(id).some(({ pack }) => pack.name === listing.ref.name)) continue;
        chunks.catalog.discardIndex();
        throw new NineError(
          "EAGAIN",
          "The index of the vault's catalog was damaged in this data directory: the next update builds it again",
        );
      }
    }
  }

  #listsWithSpares(): Iterable<Pick<LiveChunk, "id">> {
    const { vault, live } = this.#options;
    return vault.objects.hasSpares ? live.lists() : [];
  }

  /** Stores the lists again that would be left in one pack. Those that are left in none get both copies by the upload. */
  async #renewSpares(): Promise<void> {
    const { vault, chunks } = this.#options;
    for (const { id } of this.#listsWithSpares()) {
      const isSingle = chunks.placesOf(id).filter(({ pack }) => !this.unneeded.has(pack.name)).length === 1;
      const list = isSingle && await this.#list(id);
      if (!list) continue;
      chunks.addSpare(id, list);
      await vault.flush();
    }
  }

  async #upload(): Promise<void> {
    const { live, pass } = this.#options;
    const elsewhere: LiveChunk[] = [];
    const fetch = async () => {
      const found = await pass?.(elsewhere.map(({ id }) => id));
      for (const [i, chunk] of elsewhere.splice(0).entries()) await this.#store(chunk, found?.[i]);
    };
    for (const chunk of live.unstored()) {
      // A chunk that is absent or damaged here may be in a pack that is about to be removed.
      const bytes = this.#local(chunk) ?? await this.#stored(chunk.id);
      if (bytes) await this.#store(chunk, bytes);
      else if (elsewhere.push(chunk) >= PASSED_AT_ONCE) await fetch();
    }
    if (elsewhere.length > 0) await fetch();
  }

  async #store({ id, length, root }: LiveChunk, bytes: Uint8Array | undefined): Promise<void> {
    const { vault, live, chunks } = this.#options;
    if (bytes) {
      chunks.add(id, bytes);
      return await vault.flush();
    }
    if (root === ARCHIVED) return this.#noteIrreplaceable(id);
    const piece = { id, depth: 0, size: length };
    if (root) live.addAbsent(piece);
    else this.hasUnreadable = true;
    this.#noteLacking(id, root ? live.root(root) : piece);
  }

  #noteIrreplaceable(id: Uint8Array): void {
    for (const { pack } of this.#options.chunks.catalog.placesOf(id)) this.#irreplaceable.add(pack.name);
  }

  #noteLacking(id: Uint8Array, root: Piece): void {
    this.#noteIrreplaceable(id);
    if (this.#lacking.size < LACKING_MAX) {
      this.#lacking.set(root.id.toHex(), { ...root, id: root.id.toHex() });
    }
  }

  async #stored(id: Uint8Array): Promise<Uint8Array | undefined> {
    const bytes = await this.#options.chunks.read(id);
    return bytes && isSameId(this.#options.idOf(bytes), id) ? bytes.slice() : undefined;
  }

  /** The bytes are valid until the next call. */
  #local(chunk: LiveChunk | undefined): Uint8Array | undefined {
    if (!chunk?.pack) return undefined;
    const { packs, external, idOf, pass } = this.#options;
    const bytes = this.#scratch.subarray(0, chunk.length);
    if (!chunk.sum && external?.read(chunk.id, bytes)) return bytes;
    const found = readFromPack(packs, chunk, this.#scratch, idOf);
    // An open pack would keep its space after an eviction.
    if (pass && !external) packs.close();
    return found;
  }
}

/** Reads a chunk of the replica into `scratch`. Undefined if it is unreadable, damaged or has moved, as if the replica lacked it. */
export function readFromPack(
  packs: Packs,
  chunk: LiveChunk,
  scratch: Uint8Array,
  idOf: IdOf,
): Uint8Array | undefined {
  const bytes = scratch.subarray(0, chunk.length);
  try {
    packs.read(chunk.pack!, chunk.offset!, bytes);
  } catch {
    return undefined;
  }
  return chunk.sum === chunkSum(chunk.id, bytes) || isSameId(idOf(bytes), chunk.id) ? bytes : undefined;
}
