import { shellWord } from "../../../../lib/text/shell_word.ts";
import { joinPath } from "../../../../os/mod.ts";
import { Look, type Marks } from "./marks.ts";

const KEPT_MAX = 1000;
const SHOWN_MAX = 5;

/**
 * The ignored paths that the volume has, usually from before their rule. Users take them for private, but they still reach
 * other nodes and vaults. The list is not stored: the scan at a start finds them again.
 */
export class Leftovers {
  readonly #paths = new Set<string>();
  /** The paths that the running pass looks at again, and has not found yet. */
  readonly #doubted = new Set<string>();
  readonly #new = new Set<string>();

  begin(marks: Marks): void {
    for (const path of this.#paths) if (marks.covers(path)) this.#doubted.add(path);
    for (const path of this.#doubted) marks.add(path, Look.TREE);
  }

  found(path: string): void {
    this.#doubted.delete(path);
    if (!this.#paths.has(path)) this.#new.add(path);
    if (this.#paths.size < KEPT_MAX) this.#paths.add(path);
  }

  /** The paths that were found since the last call, and were not in the list. */
  takeNew(): string[] {
    const paths = [...this.#new];
    this.#new.clear();
    return paths;
  }

  end(): void {
    for (const path of this.#doubted) this.#paths.delete(path);
    this.#doubted.clear();
  }

  /** `top` is the folder's path in the tree. */
  warning(top: string): string | undefined {
    if (this.#paths.size === 0) return undefined;
    const shown = this.#paths.values().take(SHOWN_MAX).map((path) => shellWord(joinPath(top, path)))
      .toArray();
    const which = this.#paths.size > SHOWN_MAX ? `the first ${SHOWN_MAX}` : "them";
    return "Some ignored files are still in the volume, so its other copies and vaults get them, but not your later edits. " +
      `To remove ${which} from the volume but not from the folder: lux9 rm -r ${shown.join(" ")} ` +
      "(then lux9 volume purge PATH erases the history of each)";
  }
}
