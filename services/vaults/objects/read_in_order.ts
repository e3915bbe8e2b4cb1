/** Reads chunks whose order is known in advance, so that each pack is fetched just before its first use and dropped after its last. */
import { freeNow } from "../../../lib/free_now.ts";
import type { NumberedPack } from "./catalog_index.ts";
import type { OpenedPack } from "./objects.ts";
import type { StoredChunks } from "./stored_chunks.ts";

/** The chunks that are planned at a time. */
const ROUND_CHUNKS = 100_000;
/** Beyond this, the pack whose next use is the farthest is dropped, and fetched again then. */
const OPEN_MAX = 32;
const AHEAD_MAX = 3;

interface Wanted {
  readonly pack: NumberedPack;
  /** The positions of its chunks in the round that are still to come, the last one first. */
  readonly uses: number[];
  opened?: Promise<OpenedPack | undefined>;
}

/** Yields each item with its chunk, as `StoredChunks.read` gives it. The bytes are valid until the next one. */
export async function* readInOrder<T extends { readonly id: Uint8Array }>(
  chunks: StoredChunks,
  items: Iterable<T>,
): AsyncGenerator<[T, Uint8Array | undefined]> {
  let round: T[] = [];
  for (const item of items) {
    if (round.push(item) < ROUND_CHUNKS) continue;
    yield* readRound(chunks, round);
    round = [];
  }
  yield* readRound(chunks, round);
}

async function* readRound<T extends { readonly id: Uint8Array }>(
  chunks: StoredChunks,
  items: readonly T[],
): AsyncGenerator<[T, Uint8Array | undefined]> {
  const places = items.map(({ id }) => chunks.placesOf(id).at(0));
  /** In the order of their first uses. */
  const wanted = new Map<number, Wanted>();
  for (const [i, place] of places.entries()) {
    if (place) {
      wanted.getOrInsertComputed(place.pack.number, () => ({ pack: place.pack, uses: [] })).uses.push(i);
    }
  }
  const unfetched = [...wanted.values()].reverse();
  for (const { uses } of unfetched) uses.reverse();
  const open = new Set<Wanted>();
  const ahead = new Set<Wanted>();

  function fetch(one: Wanted): void {
    one.opened = chunks.catalog.objects.readPack(one.pack.ref);
    // Its reader gets the error.
    one.opened.catch(() => {});
  }

  async function drop(one: Wanted): Promise<void> {
    const opened = await one.opened;
    if (opened) freeNow(opened.bytes.buffer);
    one.opened = undefined;
    open.delete(one);
  }

  for (const [i, item] of items.entries()) {
    const place = places[i];
    const one = place && wanted.get(place.pack.number)!;
    if (one && !open.has(one)) {
      if (open.size === OPEN_MAX) {
        await drop([...open].reduce((a, b) => a.uses.at(-1)! > b.uses.at(-1)! ? a : b));
      }
      while (unfetched.length > 0 && ahead.size <= AHEAD_MAX) {
        ahead.add(unfetched.at(-1)!);
        fetch(unfetched.pop()!);
      }
      if (!ahead.delete(one)) fetch(one);
      open.add(one);
    }
    const chunk = place && chunks.chunkIn(await one!.opened, place, item.id);
    yield [item, chunk ?? await chunks.read(item.id)];
    one?.uses.pop();
    if (one?.uses.length === 0) await drop(one);
  }
}
