import type { Catalog } from "./catalog.ts";
import type { NumberedPack } from "./catalog_index.ts";
import type { OpenedPack } from "./objects.ts";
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
  readonly #open = new Map<string, Promise<OpenedPack | undefined>>();
  /** The packs that a reader has asked for, unlike those that were only read ahead. */
  readonly #used = new WeakSet<object>();
  readonly #changed = new Set<string>();
  #ahead = 0;
  /** For a reader that does not go in the order of the packs. Reading ahead would push out those that it comes back to. */
  isRandomAccess = false;

  constructor(readonly catalog: Catalog) {}

  /** Undefined if the pack is missing. The bytes are valid until the next call. */
  read(pack: NumberedPack): Promise<OpenedPack | undefined> {
    const bytes = this.#fetch(pack);
    // A file's list, middle and end lie in three packs. Reading ahead at each return to one would push the others out.
    if (this.#used.has(bytes) || this.isRandomAccess) return bytes;
    this.#used.add(bytes);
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

  #fetch(pack: NumberedPack): Promise<OpenedPack | undefined> {
    const { name } = pack;
    // The damage is forgotten when the pack may have been repaired.
    if (!this.catalog.objects.damage.has(name) && this.#changed.delete(name)) this.#open.delete(name);
    let bytes = this.#open.get(name);
    if (bytes === undefined) {
      const beganMs = performance.now();
      bytes = this.catalog.objects.readPack(pack.ref);
      // The reader of the pack gets the error.
      bytes.catch(() => undefined).then((read) => {
        if (read === undefined) this.#open.delete(name);
        else if (!read.isAuthentic) this.#changed.add(name);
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
      unused.then((opened) => opened && freeNow(opened.bytes.buffer), () => {});
    }
    return bytes;
  }
}
