import { type MaybePromise, then } from "../../../9p/mod.ts";
import type { Result } from "../../cache/mod.ts";
import type { Library, Module } from "../../library/mod.ts";
import { Listing } from "../../listing/mod.ts";
import type { Stage } from "../../pipeline/mod.ts";
import type { Output } from "../output.ts";
import type { PipelineOutput } from "../pipeline_output.ts";
import { MemberOutput } from "./member_output.ts";
import { OutputTree } from "./tree.ts";
import { recover } from "../../../lib/async/maybe_promise.ts";
import { usableMemoryBytes } from "../../../lib/usable_memory.ts";

/** Memory of all parsed listings. The one that was used last stays in any case. */
const MEMORY_BYTES_MAX = Math.min(512 * 1024 * 1024, usableMemoryBytes() / 8);
const LISTINGS_MAX = 1000;
/** A listing is dropped after one to two such periods without use. It can be parsed again from the cache. */
const IDLE_MS = 30_000;

interface Parsed {
  readonly listing: Promise<Listing>;
  memoryBytes: number;
  isUsed: boolean;
}

/** The state that all trees share: the parsed listings, by the hash of their text. */
export class Trees {
  /** In the order of use. */
  readonly #parsed = new Map<string, Parsed>();
  #memoryBytes = 0;
  #sweeping: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly library: Library) {}

  /** The top directory of a pipeline that has a tree translator. */
  rootOf(source: PipelineOutput): Output {
    return new MemberOutput(new OutputTree(source), [], "directory");
  }

  /** False also where a module is missing: the output is then a file, and opening that gives the reason. */
  makesTree(stages: readonly Stage[]): MaybePromise<boolean> {
    return recover(() => then(this.firstOf(stages), (first) => first !== undefined), () => false);
  }

  /** The first tree translator among the stages. */
  firstOf(stages: readonly Stage[], index = 0): MaybePromise<{ index: number; module: Module } | undefined> {
    if (index === stages.length) return undefined;
    return then(
      this.library.get(stages[index].name),
      (module) => module.manifest.tree ? { index, module } : this.firstOf(stages, index + 1),
    );
  }

  /** The listing that a result holds. The caller holds the result until this settles. */
  listingOf(result: Result): Promise<Listing> {
    const { hash } = result.about;
    const parsed = this.#parsed.get(hash) ?? { listing: this.#parse(result), memoryBytes: 0, isUsed: true };
    parsed.isUsed = true;
    this.#parsed.delete(hash);
    this.#parsed.set(hash, parsed);
    this.#sweepLater();
    return parsed.listing;
  }

  close(): void {
    clearTimeout(this.#sweeping);
  }

  async #parse(result: Result): Promise<Listing> {
    const { hash } = result.about;
    try {
      const listing = await Listing.parse(await result.whole());
      const parsed = this.#parsed.get(hash);
      if (parsed?.memoryBytes === 0) this.#memoryBytes += parsed.memoryBytes = listing.memoryBytes;
      return listing;
    } finally {
      for (const old of this.#parsed.keys()) {
        if (this.#memoryBytes <= MEMORY_BYTES_MAX && this.#parsed.size <= LISTINGS_MAX) break;
        if (old !== hash) this.#drop(old);
      }
    }
  }

  #sweepLater(): void {
    if (this.#sweeping !== undefined || this.#parsed.size === 0) return;
    this.#sweeping = setTimeout(() => {
      for (const [hash, parsed] of this.#parsed) {
        if (!parsed.isUsed) this.#drop(hash);
        parsed.isUsed = false;
      }
      this.#sweeping = undefined;
      this.#sweepLater();
    }, IDLE_MS);
    this.#sweeping.unref();
  }

  #drop(hash: string): void {
    this.#memoryBytes -= this.#parsed.get(hash)!.memoryBytes;
    this.#parsed.delete(hash);
  }
}
