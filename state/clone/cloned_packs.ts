import { type IdOf, isSameId, packName, Packs, type PlacedChunk, writeBackAppended } from "../chunks/mod.ts";
import { NineError } from "../../os/mod.ts";
import { type Disk, type DiskFile, diskFull, RoomBudget } from "../disk/mod.ts";
import { PACKS } from "../guard/mod.ts";
import type { PackPosition } from "../copies/mod.ts";

const PACK_MAX = 999_999_999;
/** After this many bytes, `keep` yields to the event loop and reports progress. */
const TURN_BYTES = 8 * 1024 * 1024;

/** A chunk's location according to the source. Chunks are listed in pack order. */
export type ClonedChunk = Pick<PlacedChunk, "id" | "pack" | "offset" | "length">;

/** Writes a clone's packs. They arrive in order, piece by piece, after any that an earlier attempt left. */
export class ClonedPacks implements Disposable {
  readonly #disk: Disk;
  readonly #room: RoomBudget;
  readonly #ends = new Map<number, number>();
  readonly #syncs: Promise<void>[] = [];
  #last: { readonly number: number; readonly file: DiskFile } | undefined;
  #bytes = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
    this.#room = new RoomBudget(() => disk.room?.());
    disk.makeFolder(PACKS);
  }

  /** The total length of all packs so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** A pack's length so far. */
  end(pack: number): number {
    return this.#ends.get(pack) ?? 0;
  }

  /**
   * Keeps an earlier attempt's packs as far as they match `chunks`, and removes the rest. Returns where to
   * resume. The check is needed since those writes may not have been durable, and the source may have moved
   * its chunks.
   */
  async keep(chunks: Iterable<ClonedChunk>, idOf: IdOf, onTurn: () => void): Promise<PackPosition> {
    using packs = new Packs(this.#disk, PACKS);
    const kept = new Set(packs.list());
    let pack = 0;
    let offset = 0;
    let turn = 0;
    for (const chunk of chunks) {
      const isNext = chunk.pack > pack || chunk.pack === pack && chunk.offset >= offset;
      if (!isNext || !kept.has(chunk.pack) || !isThere(packs, chunk, idOf)) break;
      if (chunk.pack > pack) offset = 0;
      this.#bytes += chunk.offset + chunk.length - offset;
      pack = chunk.pack;
      offset = chunk.offset + chunk.length;
      this.#ends.set(pack, offset);
      turn += chunk.length;
      if (turn < TURN_BYTES) continue;
      turn = 0;
      await new Promise((next) => setTimeout(next, 0));
      onTurn();
    }
    packs.close();
    for (const each of kept) if (!this.#ends.has(each)) this.#disk.remove(packs.path(each));
    for (const [number, end] of this.#ends) {
      const file = this.#open(number);
      file.truncate(end);
      this.#last = { number, file };
      // There may be more packs than a process can have open files.
      if (number !== pack) await this.#endLast();
    }
    return { pack, offset };
  }

  /**
   * Appends a piece, after a gap of at most `gapMax` bytes. Throws EINVAL if it is out of order, and ENOSPC
   * at the disk's reserve.
   */
  put({ pack, offset, bytes }: PackPosition & { readonly bytes: Uint8Array }, gapMax = 0): void {
    if (pack !== this.#last?.number) {
      if (pack < 1 || pack > PACK_MAX || this.#ends.has(pack)) {
        throw new NineError("EINVAL", `A piece of pack ${pack} arrived, which is unknown or complete`);
      }
      this.#endLast();
      this.#last = { number: pack, file: this.#open(pack, true) };
    }
    const end = this.end(pack);
    if (!(offset >= end && offset <= end + gapMax)) {
      throw new NineError("EINVAL", `A piece of pack ${pack} is at ${offset} instead of ${end}`);
    }
    if (!this.#room.takeSpare(bytes.byteLength)) throw diskFull("the new copy");
    this.#last.file.pwrite(bytes, offset);
    writeBackAppended(this.#last.file, offset, bytes.byteLength);
    this.#ends.set(pack, offset + bytes.byteLength);
    this.#bytes += offset + bytes.byteLength - end;
  }

  /** Makes all packs durable. */
  async finish(): Promise<void> {
    this.#endLast();
    await Promise.all(this.#syncs);
    this.#disk.syncFolderBlocking(PACKS);
  }

  [Symbol.dispose](): void {
    this.#last?.file.close();
  }

  #open(pack: number, isNew = false): DiskFile {
    return this.#disk.open(`${PACKS}/${packName(pack)}`, { create: isNew, exclusive: isNew });
  }

  /** Syncs and closes the current pack while later ones arrive. Resolves when it is durable. */
  #endLast(): Promise<void> {
    const file = this.#last?.file;
    this.#last = undefined;
    if (file === undefined) return Promise.resolve();
    const sync = file.sync().finally(() => file.close());
    // `finish` reports a failure.
    sync.catch(() => {});
    this.#syncs.push(sync);
    return sync;
  }
}

/** A buffer for each chunk would keep the garbage collector busy. */
let scratch = new Uint8Array();

/** Whether the bytes at a chunk's location match its id. */
export function isThere(packs: Packs, { id, pack, offset, length }: ClonedChunk, idOf: IdOf): boolean {
  if (scratch.length < length) scratch = new Uint8Array(length);
  const bytes = scratch.subarray(0, length);
  try {
    packs.read(pack, offset, bytes);
  } catch {
    // An unreadable chunk must be fetched, like a damaged one.
    return false;
  }
  return isSameId(idOf(bytes), id);
}
