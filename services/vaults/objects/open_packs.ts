import type { Catalog } from "./catalog.ts";
import type { NumberedPack } from "./catalog_index.ts";
import { freeNow } from "../../../lib/free_now.ts";

/** How many opened packs stay in memory, and how many of them may be read ahead. */
const OPEN_MAX = 8;
const AHEAD_MAX = 4;
/** The files of one directory may lie in this many packs. */
const RANDOM_OPEN_MAX = 16;

/** A link on which a pack takes longer is full, and reading ahead would only delay the pack that a client waits for. */
const SLOW_MS = 4000;

/** Reads whole packs, as ranges would show the vault the sizes of chunks. After two neighbours it reads ahead. */
export class OpenPacks {
  /** Least recently used first. */
  readonly #open = new Map<string, Promise<Uint8Array | undefined>>();
  #last: string | undefined;
  #ahead = 0;
  /** For a reader that does not go in the order of the packs. Reading ahead would push out those that it comes back to. */
  isRandomAccess = false;

  constructor(readonly catalog: Catalog) {}

  /** Undefined if the pack is damaged. The bytes are valid until the next call. */
  read(pack: NumberedPack): Promise<Uint8Array | undefined> {
    const bytes = this.#fetch(pack);
    if (pack.name === this.#last || this.isRandomAccess) return bytes;
    this.#last = pack.name;
    // A pack of small chunks may lie between two packs of a file.
    const isSequential = [1, 2].some((back) =>
      this.#open.has(this.catalog.pack(pack.number - back)?.name ?? "")
    );
    for (let i = 1; isSequential && i <= this.#ahead; i++) {
      const next = this.catalog.pack(pack.number + i);
      if (next) void this.#fetch(next);
    }
    return bytes;
  }

  #fetch(pack: NumberedPack): Promise<Uint8Array | undefined> {
    const { name } = pack;
    let bytes = this.#open.get(name);
    if (bytes === undefined) {
      const beganMs = performance.now();
      bytes = this.catalog.objects.read(pack.ref);
      // The reader of the pack gets the error.
      bytes.catch(() => undefined).then((read) => {
        if (read === undefined) this.#open.delete(name);
        this.#ahead = performance.now() - beganMs > SLOW_MS
          ? this.#ahead >> 1
          : Math.min(AHEAD_MAX, this.#ahead + 1);
      });
    }
    this.#open.delete(name);
    this.#open.set(name, bytes);
    if (this.#open.size > (this.isRandomAccess ? RANDOM_OPEN_MAX : OPEN_MAX)) {
      const [[oldest, unused]] = this.#open;
      this.#open.delete(oldest);
      unused.then((bytes) => bytes && freeNow(bytes.buffer), () => {});
    }
    return bytes;
  }
}
