import { NEW_DIRECTORY_MS } from "../../9p/client_only.ts";
import { RECIPE_SUFFIX } from "./listing_offsets.ts";

/** The node has to say whether a longer name is missing or too long. */
const NAME_LENGTH_MAX = 80;

/**
 * The names in a directory that this mount has just made. The kernel looks up each name before it creates it, and for `tar -x`
 * that is one request in four. The answers are safe while the node has reported no change at all, and no change has failed.
 */
export class NewDirectory {
  /** Every name that it has had. Undefined once that is unknown. */
  #names: Set<string> | undefined = new Set();
  readonly #untilMs = performance.now() + NEW_DIRECTORY_MS;
  readonly #surprises: number;

  /** Call it before the directory is requested. Only the thread `pid` gets answers: others may be waiting for a file. */
  constructor(readonly cache: { readonly surprises: number }, readonly pid: number) {
    this.#surprises = cache.surprises;
  }

  add(name: string): void {
    // The output of a recipe appears without a request.
    if (name.endsWith(RECIPE_SUFFIX) || !this.#isCurrent()) this.#names = undefined;
    this.#names?.add(name);
  }

  lacks(name: string, pid: number): boolean {
    return pid === this.pid && name.length <= NAME_LENGTH_MAX && this.#isCurrent() &&
      this.#names?.has(name) === false;
  }

  #isCurrent(): boolean {
    return this.#surprises === this.cache.surprises && performance.now() < this.#untilMs;
  }
}
