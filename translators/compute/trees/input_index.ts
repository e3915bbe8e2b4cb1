import { type Entry, Qt } from "../../../9p/mod.ts";
import { mayLackChangeTime, racyMs } from "../../../lib/time/racy_times.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { Naming } from "../../recipe/mod.ts";
import { identityOf } from "../inputs/stored_input.ts";
import type { OutputsOptions } from "../outputs.ts";
import type { InputFolder } from "./input_folder.ts";

/** A listed folder. `names` lead to it from the index's top folder. */
interface Listed {
  readonly names: readonly string[];
  /** Changes with the folder's names. Undefined where nothing does. */
  readonly stamp: string | undefined;
}

export interface IndexedInput {
  readonly folder: Listed;
  readonly name: string;
  /** The path of its output, or why it has none. */
  readonly output: readonly string[] | Error;
  /** A link or a recipe's output can come and go while the folder's names stay the same. */
  readonly isCertain: boolean;
}

/** The inputs whose outputs are at one path, and those whose outputs are below it. */
interface Place {
  readonly at: IndexedInput[];
  readonly below: IndexedInput[];
}

type Options = Pick<OutputsOptions, "outputName" | "hasMounts">;

const NOWHERE: Place = { at: [], below: [] };

/** The inputs in a folder by the paths of their outputs. Unless `as` keeps folders, those in all folders below it too. */
export class InputIndex {
  readonly folders: Listed[] = [];
  /** The names of the directories in the top folder. */
  readonly subfolders: string[] = [];
  /** The inputs for which `as` gives no valid path. */
  readonly misnamed: IndexedInput[] = [];
  /** The listed folders, as `Search.onLook` takes them. */
  readonly looked = new Set<string>();
  /** About the number of its entries. */
  size = 1;
  readonly #places = new Map<string, Place>();

  private constructor(readonly naming: Naming, readonly options: Options) {}

  static async of(top: InputFolder, naming: Naming, options: Options): Promise<InputIndex> {
    const index = new InputIndex(naming, options);
    await index.#addFolder(top, []);
    return index;
  }

  placeOf(output: readonly string[]): Place {
    return this.#places.get(output.join("/")) ?? NOWHERE;
  }

  /** Whether a stat of each folder proves that its names are the same. */
  async isCurrent(top: InputFolder): Promise<boolean> {
    for (const { names, stamp } of this.folders) {
      await top.search.yieldIfDue();
      const folder = stamp === undefined ? undefined : await top.descend(names);
      if (!folder || await this.#stampOf(folder) !== stamp) return false;
    }
    return true;
  }

  async #addFolder(folder: InputFolder, names: readonly string[]): Promise<void> {
    // Before the listing, during which the folder may change.
    const listed = { names, stamp: await this.#stampOf(folder) };
    this.folders.push(listed);
    const { outputName } = this.options;
    const entries = await folder.allEntries(
      (name) => outputName(name) !== undefined,
      (path) => this.looked.add(path),
    );
    const outputs = new Set(entries.flatMap(({ name }) => outputName(name) ?? []));
    const absent = new Set(outputs);
    for (const { name, qid: { type } } of entries) {
      await folder.search.yieldIfDue();
      absent.delete(name);
      const isCertain = !(type & Qt.SYMLINK) && !outputs.has(name);
      if (!(type & Qt.DIR) || !isCertain) this.#addInput(folder, listed, name, isCertain);
    }
    for (const name of absent) this.#addInput(folder, listed, name, false);
    for (const { name } of folder.pattern.isDeep ? entries.filter(isDirectory) : []) {
      this.size++;
      if (names.length === 0) this.subfolders.push(name);
      const below = !this.naming.keepsFolders && await folder.descend([name]);
      if (below) await this.#addFolder(below, [...names, name]);
    }
  }

  #addInput(folder: InputFolder, listed: Listed, name: string, isCertain: boolean): void {
    if (!folder.matches(name, false)) return;
    this.size++;
    let output: string[];
    try {
      output = this.naming.outputOf([...folder.names, name]);
    } catch (thrown) {
      this.misnamed.push({ folder: listed, name, output: thrown as Error, isCertain });
      return;
    }
    const input = { folder: listed, name, output, isCertain };
    for (let length = 0; length <= output.length; length++) {
      const place = this.#places.getOrInsertComputed(
        output.slice(0, length).join("/"),
        () => ({ at: [], below: [] }),
      );
      (length === output.length ? place.at : place.below).push(input);
    }
  }

  async #stampOf({ search, node }: InputFolder): Promise<string | undefined> {
    const isStored = !search.isComputed(node) && search.sourceOf(node) === node;
    if (!isStored || search.copies || this.options.hasMounts?.(node)) return undefined;
    const attr = await ignoreErrno(
      ["ENOENT"],
      Promise.try(() => search.server.getattr(node, undefined, search.call)),
    );
    const isTelling = attr && attr.qid.version !== 0 && racyMs(attr) === 0 && !mayLackChangeTime(attr);
    return isTelling ? identityOf(attr) : undefined;
  }
}

function isDirectory({ qid }: Entry): boolean {
  return (qid.type & Qt.DIR) !== 0;
}
