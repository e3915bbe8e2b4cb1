import { NineError, Qt } from "../../../9p/mod.ts";
import { unless } from "../../../os/mod.ts";
import type { Stage } from "../../pipeline/mod.ts";
import type { Request } from "../output.ts";
import {
  entriesIn,
  findPlaces,
  folderOf,
  type Place,
  reachable,
  type Search,
  step,
  subfolder,
} from "../places.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { EachPattern } from "./each_pattern.ts";

/**
 * The inputs of a recipe with `each`, for one request. Nothing is remembered: a name is looked up in the input folder, as
 * the user who asks, so finding one output costs the same in a folder of any size.
 */
export class EachInputs {
  private constructor(
    readonly recipe: { readonly stages: readonly Stage[]; readonly path: string; readonly mtimeSec: number },
    readonly pattern: EachPattern,
    readonly search: Search,
    /** The paths whose changes concern the outputs that were looked up. */
    readonly depends: string[],
    readonly base: object,
  ) {}

  static async of(file: RecipeFile, request: Request): Promise<EachInputs> {
    const recipe = await file.read(request.call, request);
    if (recipe.each === undefined) throw new NineError("ENOENT", `${recipe.path} no longer has the key each`);
    const pattern = new EachPattern(file.inputPath(recipe.path, recipe.each));
    const { search, depends } = file.searchFor(recipe, request);
    const [base] = await findPlaces(search, file.folder, pattern.base);
    return new EachInputs(recipe, pattern, search, depends, base.node);
  }

  isDirectory(node: object): boolean {
    return (this.search.server.qid(node).type & Qt.DIR) !== 0;
  }

  /** The input, or the folder of inputs, at these names. */
  async find(names: readonly string[]): Promise<Place> {
    let node = this.base;
    for (let depth = 1; depth <= names.length; depth++) {
      const next = this.isDirectory(node) ? await this.#child(node, names.slice(0, depth)) : undefined;
      if (!next) throw new NineError("ENOENT", `${this.recipe.path} has no input ${names.join("/")}`);
      node = next;
    }
    return { node, path: reachable(this.search, node) };
  }

  /** The inputs in a folder, and its folders that may have any. `names` lead to it. */
  async *list(dir: object, names: readonly string[]): AsyncGenerator<{ name: string; isDirectory: boolean }> {
    const { search, pattern } = this;
    search.onLook(folderOf(search.server, dir));
    const isWanted = (name: string): boolean =>
      pattern.matches([...names, name], false) || pattern.matches([...names, name], true);
    for await (const { name, qid: { type } } of entriesIn(search, dir, isWanted)) {
      const path = [...names, name];
      if (!pattern.matches(path, (type & Qt.DIR) !== 0)) continue;
      if (type & (Qt.DIR | Qt.SYMLINK)) {
        const node = await unless(["ENOENT", "ELOOP"], this.#child(dir, path));
        if (!node) continue;
        // An unreadable folder is listed, so that a recipe over these outputs fails instead of leaving it out.
        if (type & Qt.DIR && await unless(["EACCES"], this.#hasInputs(node, path)) === false) continue;
      }
      yield { name, isDirectory: (type & Qt.DIR) !== 0 };
    }
  }

  async #hasInputs(dir: object, names: readonly string[]): Promise<boolean> {
    for await (const _ of this.list(dir, names)) return true;
    return false;
  }

  async #child(dir: object, names: readonly string[]): Promise<object | undefined> {
    const name = names.at(-1)!;
    if (this.pattern.matches(names, false)) {
      const node = await step(this.search, dir, name, false);
      if (node && !this.isDirectory(node)) return node;
    }
    return this.pattern.matches(names, true) ? await subfolder(this.search, dir, name) : undefined;
  }
}
