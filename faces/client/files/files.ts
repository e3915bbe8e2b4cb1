import { namesOf, NineError, pathOf, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { isUserAttribute, readAttributes, timestampOf } from "./attributes.ts";
import { checkCondition, type Condition, inTurn } from "./condition.ts";
import { type FileInfo, find, stat } from "./info.ts";
import { type Found, list, type Listing, listSorted, search } from "./listing.ts";
import { OpenFile } from "./open_file.ts";
import type { PartJournal } from "./part.ts";
import { removeAll } from "./remove.ts";
import { copy, move, type TransferOptions } from "./transfer.ts";
import { type Contents, write, type WriteOptions, type Written } from "./write.ts";

export interface FileChange {
  /** Permission bits, up to 0777. */
  readonly mode?: number;
  readonly modified?: Date;
  /** Extended attributes named `user.*`; null removes one. */
  readonly attributes?: Readonly<Record<string, string | null>>;
}

const DIRECTORY_MODE = 0o755;

/** A tree as one user sees it. Paths are absolute, without `.`, `..` or a slash at the end. Errors are NineErrors. */
export class Files {
  constructor(readonly tree: Tree, readonly journal?: PartJournal) {}

  stat(path: string, { follow = true }: { follow?: boolean } = {}): Promise<FileInfo> {
    return stat(this.tree, path, follow);
  }

  /** Like `stat`, but undefined where nothing is. */
  find(path: string, { follow = true }: { follow?: boolean } = {}): Promise<FileInfo | undefined> {
    return find(this.tree, path, follow);
  }

  /** One page of a directory. Links in it are not followed. */
  list(
    path: string,
    { cursor, limit = 1000, sort, isShown }: {
      cursor?: string;
      limit?: number;
      sort?: "name";
      /** With `sort`: other names are neither on a page nor in its cursor. */
      isShown?: (name: string) => boolean;
    } = {},
  ): Promise<Listing> {
    return sort
      ? listSorted(this.tree, path, cursor, limit, isShown)
      : list(this.tree, path, cursor ?? "0", limit);
  }

  /** All pages. */
  async *entries(path: string): AsyncGenerator<FileInfo> {
    let cursor: string | undefined;
    do {
      const page = await this.list(path, { cursor });
      yield* page.entries;
      cursor = page.next;
    } while (cursor !== undefined);
  }

  /** Files below `path` whose names contain `text`, or fit it as a pattern. */
  search(
    path: string,
    text: string,
    { limit = 100, signal }: { limit?: number; signal?: AbortSignal } = {},
  ): Promise<Found> {
    return search(this.tree, path, text, limit, signal);
  }

  open(path: string): Promise<OpenFile> {
    return OpenFile.open(this.tree, path);
  }

  /** Makes or replaces a file when all contents have arrived. Throws `ConditionFailed`. */
  write(path: string, contents: Contents, options: WriteOptions = {}): Promise<Written> {
    return write(this.tree, this.journal, path, contents, options);
  }

  /** With `parents`, as `mkdir -p`. */
  async mkdir(path: string, { parents = false }: { parents?: boolean } = {}): Promise<FileInfo> {
    const found = parents && await this.find(path);
    if (found && found.type === "directory") return found;
    if (parents) await this.mkdir(pathOf(namesOf(path).slice(0, -1)), { parents });
    await ignoreErrno(parents && !found ? ["EEXIST"] : [], this.tree.mkdir(path, DIRECTORY_MODE));
    return await this.stat(path);
  }

  remove(path: string, options: Condition & { recursive?: boolean } = {}): Promise<void> {
    return inTurn(path, async () => {
      checkCondition(options, path, await this.stat(path, { follow: false }));
      await (options.recursive ? removeAll(this.tree, path) : this.tree.remove(path));
    });
  }

  move(from: string, to: string, options: TransferOptions = {}): Promise<Written> {
    return move(this.tree, this.journal, from, to, options);
  }

  copy(from: string, to: string, options: TransferOptions = {}): Promise<Written> {
    return copy(this.tree, this.journal, from, to, options);
  }

  /** The extended attributes named `user.*`, as text. */
  async attributes(path: string): Promise<Record<string, string>> {
    await using file = await this.tree.walk(path, { follow: true });
    const attributes = [...await readAttributes(file, isUserAttribute)];
    return Object.fromEntries(attributes.map(([name, value]) => [name, new TextDecoder().decode(value)]));
  }

  async change(path: string, { mode, modified, attributes = {} }: FileChange): Promise<FileInfo> {
    const foreign = Object.keys(attributes).find((name) => !isUserAttribute(name));
    if (foreign !== undefined) {
      throw new NineError(
        "EINVAL",
        `The attribute ${JSON.stringify(foreign)} must be named user.*, and not user.lux9.*`,
      );
    }
    await using file = await this.tree.walk(path, { follow: true });
    for (const [name, text] of Object.entries(attributes)) {
      await ignoreErrno(
        ["ENODATA"],
        file.setxattr(name, text === null ? null : new TextEncoder().encode(text)),
      );
    }
    if (modified) await file.setattr({ mtime: timestampOf(modified) });
    if (mode !== undefined) await file.setattr({ mode: mode & 0o777 });
    return await this.stat(path);
  }
}
