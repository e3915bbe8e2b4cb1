import type { Naming } from "../../recipe/mod.ts";
import { readsEverything } from "../cached_stat.ts";
import type { Outputs, OutputsOptions } from "../outputs.ts";
import { Asking } from "../asking.ts";
import type { ReadRecipe } from "../recipe_file.ts";
import type { InputFolder } from "./input_folder.ts";
import { InputIndex } from "./input_index.ts";

/** Of all indexes in one table. One index may be larger, as its folders' listings have a bound of their own. */
const ENTRIES_MAX = 100_000;

/**
 * Remembers indexes, so that finding one output's input costs no listing. An index holds for the pass of `lux9 compute`
 * that made it, and otherwise while its folders are unchanged. The latter is only for the owner, from whom no rule hides a name.
 */
export class InputIndexes {
  readonly #shared = new Table();
  readonly #byPass = new WeakMap<object, Table>();

  constructor(readonly options: OutputsOptions, readonly proofs: Outputs["proofs"]) {}

  async of(top: InputFolder, recipe: ReadRecipe, naming: Naming): Promise<InputIndex> {
    const { call, server } = top.search;
    const { path } = server.qid(top.node);
    const key = [call.user.name, recipe.digest, recipe.path, top.pattern.glob, top.spelled, path].join("\0");
    const pass = this.options.compute.builds.examinedBy(call);
    const ofPass = pass && this.#byPass.getOrInsertComputed(pass, () => new Table());
    const known = ofPass?.get(key);
    if (known) return known;
    const shared = readsEverything(call) ? this.#shared : undefined;
    let index = shared?.get(key);
    const asking = shared && !pass && !call.user.exports && !top.search.copies
      ? Asking.of(call)?.asking
      : undefined;
    if (index && asking && this.proofs.find(key, asking) === index) return index;
    const remember = asking && this.proofs.begin(key, asking);
    if (!index || !await index.isCurrent(top)) {
      index = await InputIndex.of(top, naming, this.options);
      if (index.folders.every(({ stamp }) => stamp !== undefined)) shared?.set(key, index);
    }
    if (shared?.get(key) === index) remember?.(index, index.folders.length);
    ofPass?.set(key, index);
    return index;
  }
}

/** Forgets the oldest indexes first. */
class Table {
  readonly #indexes = new Map<string, InputIndex>();
  #entries = 0;

  get(key: string): InputIndex | undefined {
    return this.#indexes.get(key);
  }

  set(key: string, index: InputIndex): void {
    this.#delete(key);
    for (const oldest of this.#indexes.keys()) {
      if (this.#entries + index.size <= ENTRIES_MAX) break;
      this.#delete(oldest);
    }
    this.#indexes.set(key, index);
    this.#entries += index.size;
  }

  #delete(key: string): void {
    this.#entries -= this.#indexes.get(key)?.size ?? 0;
    this.#indexes.delete(key);
  }
}
