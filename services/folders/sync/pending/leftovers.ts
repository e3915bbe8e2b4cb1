import { shellWord } from "../../../../lib/text/shell_word.ts";
import { joinPath } from "../../../../os/mod.ts";
import { split } from "../entry.ts";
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

  /**
   * `top` is the folder's path in the tree. An ignored name is never compared, so the folder may lack it, or have other contents, as
   * after an upload. The command therefore removes nothing that it has not copied.
   */
  warning(top: string): string | undefined {
    if (this.#paths.size === 0) return undefined;
    // Files of one name would overwrite each other in DIR.
    const byName = Map.groupBy(this.#paths, (path) => split(path)[1]);
    const shown = byName.values().take(SHOWN_MAX).map(([path]) => shellWord(joinPath(top, path))).toArray();
    const which = this.#paths.size > shown.length ? `${shown.length} of them` : "them";
    const paths = shown.join(" ");
    return "Some ignored files are still in the volume, so its other replicas and vaults get them, but not your later edits. " +
      "The folder may lack them, as it does after an upload, so the volume may have the only copy. " +
      `To move ${which} from the volume into an empty directory DIR: lux9 get -r ${paths} DIR && lux9 rm -r ${paths} ` +
      "(then lux9 volume purge PATH erases the history of each)";
  }
}
