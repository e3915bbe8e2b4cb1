import { type Entry, Qt } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import {
  brokenLinkNote,
  entriesIn,
  folderOf,
  isCopy,
  isLinkToFolder,
  type NamedLocation,
  nameIn,
  reachable,
  type Search,
  step,
  subfolder,
} from "../search/input_locations.ts";
import type { EachPattern } from "./each_pattern.ts";
import { COPIES_RECORD } from "../search/dot_files.ts";
import type { LinkedFolders } from "../search/linked_folders.ts";

/** Further broken links are named once these are mended. */
const BROKEN_LINKS_MAX = 10;

/** A folder as one glob of `each` sees it: with only the files that match, and the folders that can have matches. */
export class InputFolder {
  constructor(
    readonly search: Search,
    readonly pattern: EachPattern,
    readonly node: object,
    /** Its path as the recipe spells it. */
    readonly spelled: string,
    /** Its path below the base of the glob. */
    readonly names: readonly string[] = [],
  ) {}

  /** The input of that name, if there is one. */
  async file(name: string): Promise<NamedLocation | undefined> {
    if (!this.matches(name, false) || isCopy(this.search, this.node, name)) return undefined;
    const node = await step(this.search, this.node, name, true);
    if (!node || this.search.server.qid(node).type & Qt.DIR) return undefined;
    return { node, path: reachable(this.search, node), name: nameIn(this.spelled, name) };
  }

  async descend([name, ...rest]: readonly string[]): Promise<InputFolder | undefined> {
    if (name === undefined) return this;
    if (!this.matches(name, true)) return undefined;
    const { search, pattern } = this;
    const node = await ignoreErrno(["ENOENT"], subfolder(search, this.node, name));
    return node &&
      new InputFolder(search, pattern, node, nameIn(this.spelled, name), [...this.names, name]).descend(rest);
  }

  /** The names of its inputs, and its folders. */
  async *entries(): AsyncGenerator<string | InputFolder> {
    const { search } = this;
    search.onLook(folderOf(search.server, this.node));
    const mayMatch = (name: string) => this.pattern.isDeep || this.matches(name, false);
    for await (const { name, qid: { type } } of entriesIn(search, this.node, mayMatch)) {
      if (type & Qt.DIR) {
        const folder = await this.descend([name]);
        if (folder) yield folder;
      } else if (type & Qt.SYMLINK) {
        if (await ignoreErrno(["ELOOP"], this.file(name))) yield name;
      } else if (this.matches(name, false)) yield name;
    }
  }

  /** The entries that may be inputs, lead to inputs, or be recipes. `onLook` gets the listed folders. */
  async allEntries(isRecipe: (name: string) => boolean, onLook: (path: string) => void): Promise<Entry[]> {
    const search = { ...this.search, onLook };
    onLook(folderOf(search.server, this.node));
    const isWanted = (name: string) => this.pattern.isDeep || isRecipe(name) || this.matches(name, false);
    return await Array.fromAsync(entriesIn(search, this.node, isWanted));
  }

  /** An unreadable folder counts, so that a recipe over its outputs fails instead of leaving it out. */
  async mayHaveInputs(): Promise<boolean> {
    return await ignoreErrno(["EACCES"], this.#hasInputs()) ?? true;
  }

  /** Searches it until every glob of `exclude` has matched, so that the globs that stay unused match nothing here. */
  async tryExclusion(): Promise<void> {
    if (!this.search.exclusion?.unused.size) return;
    for (const entry of await ignoreErrno(["EACCES"], Array.fromAsync(this.entries())) ?? []) {
      if (entry instanceof InputFolder) await entry.tryExclusion();
    }
  }

  /** A warning for each link in or below it that has the name of an input, but cannot be followed. It also fills `search.dotFiles` and `linkedFolders`. */
  async brokenLinks(linkedFolders: LinkedFolders): Promise<string[]> {
    const { search, node } = this;
    const notes: string[] = [];
    const mayMatch = (name: string) =>
      this.pattern.isDeep || name.startsWith(".") || this.matches(name, false);
    for await (const { name, qid: { type } } of entriesIn(search, node, mayMatch)) {
      if (name.startsWith(".")) this.#noteDotFile(name, (type & Qt.DIR) !== 0);
      if (type & Qt.DIR) {
        const below = this.descend([name]).then((folder) => folder?.brokenLinks(linkedFolders));
        // The listing of the outputs reports a folder that cannot be searched.
        notes.push(...await ignoreErrno(["EACCES", "E2BIG", "ENOENT"], below) ?? []);
      } else if (type & Qt.SYMLINK) {
        if (this.matches(name, false) && !await ignoreErrno(["ELOOP"], step(search, node, name, true))) {
          notes.push(brokenLinkNote(search, node, name));
        } else if (this.matches(name, true) && await isLinkToFolder(search, node, name)) {
          linkedFolders.add(nameIn(this.spelled, name));
        }
      }
      if (notes.length >= BROKEN_LINKS_MAX) break;
    }
    return notes.slice(0, BROKEN_LINKS_MAX);
  }

  #noteDotFile(name: string, isDirectory: boolean): void {
    const { pattern, search: { dotFiles } } = this;
    const names = [...this.names, name];
    const path = nameIn(this.spelled, name);
    if (name === COPIES_RECORD && this.names.length > 0) dotFiles?.targets.add(this.spelled);
    if (pattern.matches(names, isDirectory)) dotFiles?.taken.add(path);
    else if (pattern.matches(names, isDirectory, { takesDots: true })) dotFiles?.add(path);
  }

  async #hasInputs(): Promise<boolean> {
    for await (const entry of this.entries()) {
      if (typeof entry === "string" || await entry.mayHaveInputs()) return true;
    }
    return false;
  }

  /** Whether a file of that name is an input or, for a directory, whether inputs can be below it. */
  matches(name: string, isDirectory: boolean): boolean {
    return this.pattern.matches([...this.names, name], isDirectory) &&
      !this.search.exclusion?.covers(nameIn(this.spelled, name));
  }
}
