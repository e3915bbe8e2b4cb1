import { type FileServer, namesOf, type RequestContext } from "../../9p/mod.ts";
import { attempt } from "../../lib/async/maybe_promise.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { outputName } from "./recipe_name.ts";

const SUSPECTS_MAX = 200;
/** A program that copies a folder may write the output's copy this long after the recipe. */
const SUSPECT_MS = 60_000;

/**
 * Finds stored files that have the name of a recipe's output. Such a file looks like the output, and never follows the
 * inputs. Searching the whole tree would be slow, so operations report the names at which that may have happened.
 */
export class HiddenOutputs {
  /** When each path was reported. */
  readonly #suspects = new Map<string, number>();
  readonly #outputNames = new Map<string, true>();
  #hasReportedLimit = false;

  /** `stored` is the tree without outputs. */
  constructor(
    readonly stored: FileServer<object, unknown>,
    readonly hasRecipe: (dir: object, name: string, call: RequestContext) => Promise<boolean>,
    readonly onLimit?: (text: string) => void,
  ) {}

  get hasSuspects(): boolean {
    return this.#suspects.size > 0;
  }

  /** An output was looked up. Editors, `sed -i` and `tar -x` do that before they replace it. */
  onOutput(name: string): void {
    this.#outputNames.set(name, true);
    evictOldest(this.#outputNames, SUSPECTS_MAX);
  }

  /** A file was created or moved there. It goes by names alone, so that no write pays for a lookup. */
  onStored(dir: object, name: string): void {
    const output = this.#outputNames.has(name) ? name : outputName(name);
    if (output !== undefined) this.suspect(dir, output);
  }

  suspect(dir: object, name: string): void {
    this.#suspects.set(`${this.#pathOf(dir)}/${name}`, performance.now());
    if (this.#suspects.size > SUSPECTS_MAX && !this.#hasReportedLimit) {
      this.#hasReportedLimit = true;
      this.onLimit?.(
        `More than ${SUSPECTS_MAX} outputs may be hidden by stored files of the same name, and lux9 status checks only the latest. ` +
          "To check a folder, list it and then run lux9 status --short",
      );
    }
    evictOldest(this.#suspects, SUSPECTS_MAX);
  }

  /** The path of the stored file, or of a folder above it, that hides an output. */
  async above(node: object, call: RequestContext): Promise<string | undefined> {
    const dir = this.stored.parent(node);
    if (dir === node) return undefined;
    const name = this.stored.name(node);
    if (!await this.hasRecipe(dir, name, call)) return await this.above(dir, call);
    this.suspect(dir, name);
    return this.#pathOf(node);
  }

  /** The reported paths at which an output is hidden now. */
  async list(root: object, call: RequestContext): Promise<string[]> {
    const paths: string[] = [];
    for (const [path, sinceMs] of [...this.#suspects]) {
      // Snapshots cannot be mended, `/x` only mirrors other files, and other nodes report their own.
      const isOwn = !/^\/(snap|x|n)\//.test(path);
      if (isOwn && await attempt(() => this.#hides(root, path, call), (hides) => hides, () => false)) {
        paths.push(path);
      } else if (performance.now() - sinceMs > SUSPECT_MS) this.#suspects.delete(path);
    }
    return paths;
  }

  async #hides(root: object, path: string, call: RequestContext): Promise<boolean> {
    let node = root;
    for (const name of namesOf(path)) node = await this.stored.walk(node, name, call);
    return await this.hasRecipe(this.stored.parent(node), this.stored.name(node), call);
  }

  /** Empty for the root. */
  #pathOf(node: object): string {
    const dir = this.stored.parent(node);
    return dir === node ? "" : `${this.#pathOf(dir)}/${this.stored.name(node)}`;
  }
}
