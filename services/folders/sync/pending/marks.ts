import { splitCompanion } from "../../../../state/store/sqlite_files.ts";
import { childOf, split } from "../entry.ts";

/** The parts to compare, beside a name in the folder. */
export const Look = {
  /** The name in the tree. */
  TREE: 1,
  FOLDER_BELOW: 2,
  TREE_BELOW: 4,
  ALL: 7,
} as const;

/** More marks than this become one for everything. */
const MARKS_MAX = 200_000;

/** The paths that may have changed, as a tree. */
export class Marks {
  look = 0;
  /** False for a directory that only leads to marks. */
  isMarked = false;
  readonly children = new Map<string, Marks>();
  #count = 0;

  get isEmpty(): boolean {
    return !this.isMarked && this.children.size === 0;
  }

  add(path: string, look: number): void {
    if (this.#count > MARKS_MAX) {
      this.children.clear();
      path = "";
      look = Look.ALL;
    }
    const node = (path === "" ? [] : path.split("/")).reduce<Marks>(
      (above, name) => above.children.getOrInsertComputed(name, () => (this.#count++, new Marks())),
      this,
    );
    node.look |= look;
    node.isMarked = true;
    // The backlog has one item for a database and its journals.
    const [dir, name] = split(path);
    const { database, suffix } = splitCompanion(name);
    if (suffix !== "" && database !== "." && database !== "..") this.add(childOf(dir, database), 0);
  }

  *paths(own = ""): Generator<string> {
    if (this.isMarked) yield own;
    for (const [name, child] of this.children) yield* child.paths(childOf(own, name));
  }

  /** Whether the path or one below it is marked. */
  reaches(path: string): boolean {
    return path.split("/").reduce<Marks | undefined>((above, name) => above?.children.get(name), this) !==
      undefined;
  }

  covers(path: string): boolean {
    if (this.look & (Look.FOLDER_BELOW | Look.TREE_BELOW)) return true;
    if (path === "") return this.isMarked;
    const slash = path.indexOf("/");
    return this.children.get(slash < 0 ? path : path.slice(0, slash))?.covers(
      slash < 0 ? "" : path.slice(slash + 1),
    ) ??
      false;
  }
}
