/** Finds the packs that hold the next part of a restore. A round is bounded, so that its plan fits the memory whatever the vault's size. */
import { Slice } from "../../../../lib/async/turns.ts";
import { CHUNK_MAX, List } from "../../../../state/chunks/mod.ts";
import type { NumberedPack } from "../../objects/catalog_index.ts";
import type { PackLocation } from "../../objects/catalog.ts";
import type { OpenedPack } from "../../objects/objects.ts";
import { idOfKey, keyOf, type StoredChunks } from "../../objects/stored_chunks.ts";
import { ContentsLost } from "../file_contents.ts";
import type { RestorePoints } from "../restore_points.ts";
import { PartFile, type PlainRights } from "./part_file.ts";

/** The contents of one round, counted in chunks of the usual size. */
const PIECES_MAX = 250_000;
const USUAL_CHUNK_BYTES = 64 * 1024;

/** A regular file that is being restored. */
export interface PlannedFile {
  readonly path: string;
  readonly target: string;
  readonly size: number;
  /** Undefined if they take more than an owner, a mode and a time. */
  readonly rights: PlainRights | undefined;
  /** Of its part, once that exists. */
  inode: number | undefined;
  /** The size of the part that an interrupted restore has left. */
  begunBytes: number;
  /** The bytes that are neither written nor known to be a hole. */
  bytesLeft: number;
  /** Its first failure. */
  error: unknown;
  /** `filled`: its part is complete, and lacks attributes that need the general way, or its name. */
  state: "open" | "filled" | "named";
}

/** A range of a file: a chunk, or with a depth a list of further spans. */
export interface Span {
  readonly file: PlannedFile;
  readonly at: number;
  readonly size: number;
  readonly depth: number;
  /** The chunk's id. */
  readonly key: string;
}

/** A chunk of a file, with its place in its pack. */
export interface Piece extends Span {
  readonly offset: number;
  readonly length: number;
  readonly plainLength: number;
}

export interface Round {
  /** In the order in which they were stored. */
  readonly packs: { readonly pack: NumberedPack; readonly pieces: Piece[] }[];
  /** The chunks that no sound pack has. */
  readonly strays: Span[];
}

interface Planning {
  /** Gets the bytes that need no writing. */
  onSkipped(bytes: number): void;
  /** Notes a file's failure, or throws it. */
  fail(file: PlannedFile, thrown: unknown): void;
}

/** Takes the spans of one round from the end of `waiting`. */
export async function planRound(
  points: RestorePoints,
  waiting: Span[],
  planning: Planning,
  piecesMax: number = PIECES_MAX,
): Promise<Round> {
  const planner = new Planner(points, await points.vault.chunks(), planning);
  let spans: Span[] = [];
  for (let pieces = 0; waiting.length > 0 && pieces < piecesMax;) {
    const span = waiting.pop()!;
    const count = 1 + Math.floor(span.size / USUAL_CHUNK_BYTES);
    if (count > piecesMax && span.depth > 0) {
      for (const part of (await planner.readLists([span])).reverse()) waiting.push(part);
    } else {
      spans.push(span);
      pieces += count;
    }
  }
  while (spans.length > 0) {
    await planner.place(spans.filter(({ depth }) => depth === 0));
    spans = await planner.readLists(spans.filter(({ depth }) => depth > 0));
  }
  return {
    packs: [...planner.packs.values()].sort((a, b) => a.pack.number - b.pack.number),
    strays: planner.strays,
  };
}

class Planner {
  readonly packs = new Map<number, Round["packs"][number]>();
  readonly strays: Span[] = [];
  readonly #slice = new Slice();
  readonly #buffer = new Uint8Array(CHUNK_MAX);
  /** The last pack of lists, which often has the lists of the next depth too. */
  #listPack: { readonly number: number; readonly reading: Promise<OpenedPack | undefined> } | undefined;

  constructor(
    readonly points: RestorePoints,
    readonly chunks: StoredChunks,
    readonly planning: Planning,
  ) {}

  async place(leaves: readonly Span[]): Promise<void> {
    for (const span of leaves) {
      await this.#slice.yieldIfDue();
      const { file, at, size, key } = span;
      if (file.error !== undefined) continue;
      if (size > CHUNK_MAX) {
        file.error = new ContentsLost();
        continue;
      }
      if (this.#isBegunWith(span)) {
        this.#skip(file, size);
        continue;
      }
      const [place] = this.chunks.placesOf(idOfKey(key));
      if (place === undefined || (place.plainLength ?? place.length) !== size) {
        this.strays.push(span);
        continue;
      }
      const { pack, offset, length, plainLength = 0 } = place;
      this.packs.getOrInsertComputed(pack.number, () => ({ pack, pieces: [] })).pieces
        .push({ file, at, size, depth: 0, key, offset, length, plainLength });
    }
  }

  /** Returns their entries. Each list is stored twice, and is read from the pack that has the most of them, which is one of lists alone. */
  async readLists(lists: readonly Span[]): Promise<Span[]> {
    const places = lists.map(({ key }) => this.chunks.placesOf(idOfKey(key)));
    const counts = new Map<number | undefined, number>();
    for (const { pack } of places.flat()) counts.set(pack.number, (counts.get(pack.number) ?? 0) + 1);
    const isBetter = ({ pack: one }: PackLocation, { pack: other }: PackLocation) =>
      (counts.get(one.number)! - counts.get(other.number)! || other.ref.bytes - one.ref.bytes) > 0;
    const chosen = lists.map((list, i) => ({
      list,
      place: places[i].reduce<PackLocation | undefined>(
        (best, one) => !best || isBetter(one, best) ? one : best,
        undefined,
      ),
    }));
    const entries: Span[] = [];
    for (const group of Map.groupBy(chosen, ({ place }) => place?.pack.number).values()) {
      const pack = group[0].place?.pack;
      const reading = pack && this.#readListPack(pack);
      for (const { list, place } of group) {
        try {
          const id = idOfKey(list.key);
          const stored = place && this.chunks.chunkIn(await reading, place, id);
          const bytes = stored && this.points.matches(id, stored) ? stored : await this.points.chunk(id);
          if (bytes === undefined) throw new ContentsLost();
          this.#addEntries(list, new List(bytes, list.size), entries);
        } catch (thrown) {
          this.planning.fail(list.file, thrown);
        }
      }
    }
    return entries;
  }

  #readListPack({ number, ref }: NumberedPack): Promise<OpenedPack | undefined> {
    if (this.#listPack?.number !== number) {
      this.#listPack = { number, reading: this.points.vault.objects.readPack(ref) };
    }
    return this.#listPack.reading;
  }

  #addEntries({ file, at, depth }: Span, list: List, into: Span[]): void {
    for (let i = 0; i < list.count; i++) {
      const id = list.id(i);
      const start = list.start(i);
      const size = list.ends[i] - start;
      if (id) into.push({ file, at: at + start, size, depth: depth - 1, key: keyOf(id) });
      else this.#skipHole(file, at + start, size);
    }
  }

  /** A part that was left may be of another version of the file, and have data there. */
  #skipHole(file: PlannedFile, at: number, size: number): void {
    const end = Math.min(at + size, file.begunBytes);
    if (at < end) {
      using part = PartFile.open(file.target, file.inode!);
      for (let from = at; from < end; from += CHUNK_MAX) {
        const bytes = this.#buffer.subarray(0, Math.min(CHUNK_MAX, end - from));
        if (!part.read(bytes, from) || bytes.some((byte) => byte !== 0)) part.write(bytes.fill(0), from);
      }
      part.close();
    }
    this.#skip(file, size);
  }

  #isBegunWith({ file, at, size, key }: Span): boolean {
    if (at + size > file.begunBytes) return false;
    using part = PartFile.open(file.target, file.inode!);
    const bytes = this.#buffer.subarray(0, size);
    return part.read(bytes, at) && this.points.matches(idOfKey(key), bytes);
  }

  #skip(file: PlannedFile, size: number): void {
    file.bytesLeft -= size;
    this.planning.onSkipped(size);
  }
}
