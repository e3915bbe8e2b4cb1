import type { FileServer } from "../../9p/mod.ts";

/**
 * The name of a recipe in its folder, and the file that last had this name. Editors and git replace a recipe by another
 * file, while a client may stay in its output, as a shell does. So an output belongs to the name.
 */
export class OutputSource {
  /** Reference count. The folder and the recipe are held while it is above 0. */
  #held = 0;
  #recipe: object;

  constructor(
    readonly server: FileServer<object, unknown>,
    readonly dir: object,
    readonly name: string,
    recipe: object,
  ) {
    this.#recipe = recipe;
  }

  get recipe(): object {
    return this.#recipe;
  }

  retarget(recipe: object): void {
    if (recipe === this.#recipe) return;
    if (this.#held > 0) {
      this.server.hold?.(recipe);
      this.server.drop?.(this.#recipe);
    }
    this.#recipe = recipe;
  }

  hold(): void {
    if (this.#held++ > 0) return;
    this.server.hold?.(this.dir);
    this.server.hold?.(this.#recipe);
  }

  drop(): void {
    if (--this.#held > 0) return;
    this.server.drop?.(this.#recipe);
    this.server.drop?.(this.dir);
  }
}
