import type { Buffer } from "node:buffer";
import { type ChunkLengths, type Pack, packCatalog, unpackCatalog } from "../format/mod.ts";
import { copiesOf, type Ref } from "../head/mod.ts";
import { CatalogIndex, Entry, type NumberedPack, packsIn } from "./catalog_index.ts";
import { Damaged, type Objects } from "./objects.ts";
import { freeNow } from "../../../lib/free_now.ts";

/** A part has about this many entries at most. */
const ENTRIES_MAX = 98_304;
const PART_STEP = 2 ** 32;

/** The last part is written again with the new packs while it is smaller than this. */
const TAIL_BYTES = 128 * 1024;

export interface PackLocation extends ChunkLengths {
  readonly pack: NumberedPack;
  readonly offset: number;
}

interface Part {
  readonly ref: Ref;
  /** Undefined if the part is damaged. Its chunks are unknown then. */
  readonly packs: Buffer | undefined;
}

/** The catalog of one head: its packs in memory, and their chunks in an index on the disk. */
export class Catalog implements Disposable {
  index!: CatalogIndex;
  /** The parts that `append` and `drop` have written again. */
  readonly replaced: string[] = [];
  #parts: Part[] = [];
  /** By a pack's number: its part times PART_STEP, plus the offset of its entry there. */
  #slots = new Float64Array();

  private constructor(readonly objects: Objects) {}

  static async load(objects: Objects, parts: readonly Ref[]): Promise<Catalog> {
    const catalog = new Catalog(objects);
    await catalog.follow(parts).catch((thrown) => {
      catalog[Symbol.dispose]();
      throw thrown;
    });
    return catalog;
  }

  get parts(): Ref[] {
    return this.#parts.map(({ ref }) => ref);
  }

  get packs(): IteratorObject<NumberedPack> {
    // Two parts of a united catalog may list one pack.
    return this.#parts.values().flatMap(({ packs }, i) =>
      packsIn(packs).filter(({ number, at }) => this.#slots[number] === i * PART_STEP + at)
    );
  }

  /** The size of all chunks before compression. It errs upwards while the index still knows packs of earlier heads. */
  plainBytes(): number {
    return this.packs.reduce((sum, { ref }) => sum + ref.bytes, this.index.savedBytes());
  }

  get hasDamagedPart(): boolean {
    return this.#parts.some(({ packs }) => packs === undefined);
  }

  pack(number: number): NumberedPack | undefined {
    const slot = this.#slots[number] ?? -1;
    return slot < 0
      ? undefined
      : new Entry(this.#parts[Math.floor(slot / PART_STEP)].packs!, slot % PART_STEP);
  }

  /** Newest first, damaged packs included. */
  placesOf(id: Uint8Array): PackLocation[] {
    if (this.#parts.length === 0) return [];
    try {
      return this.index.placesOf(id).flatMap(({ pack: number, offset, length, plainLength }) => {
        const pack = this.pack(number);
        return pack ? { pack, offset, length, plainLength: plainLength || undefined } : [];
      });
    } catch (thrown) {
      this.discardIndex();
      throw thrown;
    }
  }

  /** The next job builds it again. */
  discardIndex(): void {
    if (this.index.folder !== undefined) CatalogIndex.remove(this.index.folder);
  }

  /** Becomes the catalog with these parts. A full disk or a damaged index must not stop the backup, so then it moves to memory. */
  async follow(refs: readonly Ref[]): Promise<void> {
    const { work } = this.objects;
    const known = new Map(this.#parts.map(({ ref, packs }) => [ref.name, packs]));
    const parts: Part[] = [];
    try {
      this.index ??= new CatalogIndex(work);
      for (const ref of refs) {
        parts.push({
          ref,
          packs: known.get(ref.name) ?? this.index.packsOf(ref.name) ?? await this.#indexed(ref),
        });
      }
      this.index.finish();
    } catch (thrown) {
      const isOfIndex = this.index === undefined ||
        (thrown as { code?: string }).code === "ERR_SQLITE_ERROR" && this.index.folder !== undefined;
      if (!isOfIndex) throw thrown;
      this[Symbol.dispose]();
      // The index in memory works whether or not the file can be removed.
      await Promise.try(() => CatalogIndex.remove(work!)).catch(() => {});
      this.index = new CatalogIndex();
      this.#use([]);
      return await this.follow(refs);
    }
    this.#use(parts);
  }

  /** Forgets the packs of the damaged parts that only the index still knows, as those parts cannot be written again. */
  async checkParts(): Promise<void> {
    const parts: Part[] = [];
    for (const { ref, packs } of this.#parts) {
      parts.push({ ref, packs: await this.objects.readCached(ref) && packs });
    }
    this.#use(parts);
  }

  /** These packs with their chunks, from the authenticated parts. */
  async *listings(isWanted: (name: string) => boolean): AsyncGenerator<Pack> {
    for (const { ref, packs } of this.#parts) {
      if (packsIn(packs).some(({ name }) => isWanted(name))) {
        yield* (await this.#need(ref)).filter(({ ref }) => isWanted(ref.name));
      }
    }
  }

  async append(packs: readonly Pack[]): Promise<void> {
    if (packs.length === 0) return;
    const { parts } = this;
    const tail = parts.at(-1);
    // A damaged part stays, so that the damage is noticed until a checkpoint has repaired it.
    const before = tail && tail.bytes < TAIL_BYTES ? await this.#read(tail) : undefined;
    if (before) this.#noteReplaced(parts.pop()!);
    await this.follow([...parts, ...await this.#write([...before ?? [], ...packs])]);
  }

  /** Takes packs out. Writes the parts again that change, are small, or are damaged in the vault and cached here. */
  async drop(
    names: ReadonlySet<string>,
    { keepsDamagedParts }: { keepsDamagedParts: boolean },
  ): Promise<void> {
    const parts: Ref[] = [];
    let waiting: Pack[] = [];
    const flush = async () => parts.push(...await this.#write(waiting.splice(0)));
    for (const { ref, packs } of this.#parts) {
      if (packs === undefined) {
        if (keepsDamagedParts) parts.push(ref);
      } else if (
        ref.bytes < 8 * TAIL_BYTES || this.objects.isWeak(ref) ||
        packsIn(packs).some(({ name }) => names.has(name))
      ) {
        this.#noteReplaced(ref);
        waiting = waiting.concat((await this.#need(ref)).filter(({ ref }) => !names.has(ref.name)));
        if (waiting.reduce((sum, { chunks }) => sum + chunks.length, 0) > ENTRIES_MAX / 2) await flush();
      } else {
        await flush();
        parts.push(ref);
      }
    }
    await flush();
    await this.follow(parts);
  }

  /** Call after a commit: forgets the parts of earlier heads. */
  async tidy(): Promise<void> {
    await this.objects.keepCached(this.parts);
    await Promise.try(() =>
      this.index.keepOnly(this.parts.map(({ name }) => name), [...this.packs.map(({ number }) => number)])
    )
      .catch(() => {});
  }

  [Symbol.dispose](): void {
    this.index?.[Symbol.dispose]();
  }

  #noteReplaced(part: Ref): void {
    for (const { name } of copiesOf(part)) this.replaced.push(name);
  }

  #use(parts: Part[]): void {
    const isSame = parts.length === this.#parts.length &&
      parts.every(({ packs }, i) => packs === this.#parts[i].packs);
    this.#parts = parts;
    if (isSame) return;
    const last = parts.values().flatMap(({ packs }) => packsIn(packs)).reduce(
      (max, { number }) => Math.max(max, number),
      0,
    );
    this.#slots = new Float64Array(last + 1).fill(-1);
    for (const [i, { packs }] of parts.entries()) {
      for (const { number, at } of packsIn(packs)) this.#slots[number] = i * PART_STEP + at;
    }
  }

  async #indexed(part: Ref): Promise<Buffer | undefined> {
    const packs = await this.#read(part);
    return packs && this.index.add(part.name, packs);
  }

  async #read(part: Ref): Promise<Pack[] | undefined> {
    const bytes = await this.objects.readCached(part);
    if (bytes === undefined) return undefined;
    const packs = unpackCatalog(bytes);
    freeNow(bytes.buffer);
    return packs;
  }

  async #need(part: Ref): Promise<Pack[]> {
    const packs = await this.#read(part);
    if (packs === undefined) throw new Damaged("A part of the vault's catalog is damaged");
    return packs;
  }

  async #write(packs: Pack[]): Promise<Ref[]> {
    const parts: Ref[] = [];
    while (packs.length > 0) {
      let entries = 0;
      const end = packs.findIndex(({ chunks }) => (entries += 2 + chunks.length) > ENTRIES_MAX);
      parts.push(
        await this.objects.writeMetadata(
          packCatalog(packs.splice(0, end < 0 ? Infinity : Math.max(1, end))),
          {
            isCached: true,
          },
        ),
      );
    }
    return parts;
  }
}
