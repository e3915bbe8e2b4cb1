import { notice } from "../../../lib/text/notice.ts";

const NAMED_MAX = 5;
const KEPT_MAX = 1000;

/** The symbolic links to folders that a recipe's wildcards have not entered, during one search. A link could lead back up. */
export class LinkedFolders {
  /** As the recipe spells them. */
  readonly #paths = new Set<string>();

  add(path: string): void {
    if (this.#paths.size < KEPT_MAX) this.#paths.add(path);
  }

  /** `isTaken` tells whether another glob of the recipe names the link. */
  notes(recipePath: string, isTaken: (path: string) => boolean): string[] {
    const paths = [...this.#paths].filter((path) => !isTaken(path)).sort();
    if (paths.length === 0) return [];
    const named = paths.slice(0, NAMED_MAX).join(", ") + (paths.length > NAMED_MAX ? " and others" : "");
    const text =
      `symbolic links to folders are not searched: ${named}. To include one, give it a relative target ` +
      `and name it in a glob of its own, such as ${
        paths[0]
      }/**. To silence this for an input, name it under exclude`;
    return [`${recipePath}: ${notice(text)}`];
  }
}
