import { posix } from "node:path";
import { isSameFile, namesOf, S, staysBelow } from "../../9p/client_only.ts";
import { copyTree } from "../../9p/client/copy/mod.ts";
import type { CopyLocation, CopyOptions, CopyResult, Tree } from "../../9p/mod.ts";
import type { Bulk, BulkEntry, Listed } from "../../faces/client/bulk/mod.ts";
import { onAbort } from "../../lib/async/or_aborted.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { bulkOn } from "../base/tree_paths.ts";
import type { MachineSide } from "./machine_side.ts";

/** The two sides of `put` or `get`. */
export interface Ends {
  readonly tree: Tree;
  readonly machine: MachineSide;
}

interface Options extends CopyOptions {
  readonly onCopied?: (path: string) => void;
}

/** Files outside the stream that are copied at a time. A large one has megabytes under way. */
const CONCURRENCY = { small: 64, large: 8 };
const LARGE_BYTES = 512 * 1024;

/**
 * Copies a directory to a new name as `copyTree` does with permissions and times, but in one stream. Undefined, with nothing
 * changed, if that is not possible: the target exists, or the server has no streams.
 */
export async function streamTree(
  ends: Ends,
  source: CopyLocation,
  target: CopyLocation,
  options: Options,
): Promise<CopyResult | undefined> {
  await using stack = new AsyncDisposableStack();
  const open = async ({ side }: CopyLocation, dir: string) =>
    stack.use(await (side === ends.machine ? ends.machine.bulk(dir) : bulkOn(ends.tree, dir)));
  let begun;
  try {
    if (await target.side.stat(target.path) || await isInside(target, source)) return undefined;
    const from = await open(source, source.path);
    const to = await open(target, posix.dirname(target.path));
    if (!from || !to) return undefined;
    // Closing the node's stream also ends a request that waits there.
    const remote = source.side === ends.machine ? to : from;
    stack.use(onAbort(options.signal, () => void remote[Symbol.asyncDispose]().then(undefined, () => {})));
    const pages = from.list("")[Symbol.asyncIterator]();
    begun = { to, pages, first: await pages.next() };
  } catch {
    // `copyTree` meets the same obstacle, and explains it.
    options.signal?.throwIfAborted();
    return undefined;
  }
  const copy = new StreamedCopy(source, target, begun.to, options);
  try {
    for (let page = begun.first; !page.done; page = await begun.pages.next()) await copy.send(page.value);
    const result = await copy.finish();
    options.signal?.throwIfAborted();
    return result;
  } catch (thrown) {
    options.signal?.throwIfAborted();
    throw thrown;
  }
}

async function isInside(target: CopyLocation, source: CopyLocation): Promise<boolean> {
  const own = await source.side.identity(source.path);
  for await (const above of target.side.identitiesAbove(posix.dirname(target.path))) {
    if (isSameFile(own, above)) return true;
  }
  return false;
}

/** Entries that do not fit into the stream, or fail there, are left to `copyTree`, which also reports failures. */
class StreamedCopy {
  readonly #result: CopyResult = { files: 0, directories: 0, others: 0, bytes: 0, failed: 0, lacking: 0 };
  readonly #directories: BulkEntry[] = [];
  /** The sizes of the entries that are left, by path. */
  readonly #left = new Map<string, number>();
  readonly #name: string;
  #last: Promise<void> | undefined;

  constructor(
    readonly source: CopyLocation,
    readonly target: CopyLocation,
    readonly to: Bulk,
    readonly options: Options,
  ) {
    this.#name = posix.basename(target.path);
  }

  async send(page: readonly Listed[]): Promise<void> {
    for (const entry of page) {
      this.options.signal?.throwIfAborted();
      if (entry.failure || this.#mayLeadOut(entry)) this.#left.set(entry.path, 0);
      else if (entry.bytes || entry.target !== undefined || isDirectory(entry)) this.#create(entry);
      else this.#left.set(entry.path, entry.size);
      await this.to.room();
    }
  }

  /** `copyTree` asks the node whether another node has written such a link. */
  #mayLeadOut({ path, target }: BulkEntry): boolean {
    return this.source.side.linkFacts !== undefined && target !== undefined &&
      !staysBelow(target, namesOf(path).length - 1);
  }

  #create(entry: BulkEntry): void {
    const { path, mode, atime, mtime, bytes, target } = entry;
    // A file does not get the owner of its source, so it must not stay setuid.
    const made = isDirectory(entry)
      ? { mode: mode | 0o700 }
      : { mode: mode & ~(S.ISUID | S.ISGID), atime, mtime, bytes, target };
    const making = this.to.create(this.#to(path), made).then(
      () => isDirectory(entry) ? void this.#directories.push(entry) : this.#copied(entry),
      () => void this.#left.set(path, 0),
    );
    // A path that is too long fails ahead of earlier calls.
    this.#last = this.#last?.then(() => making) ?? making;
  }

  /** A directory gets its own permissions and times once it is full. */
  async finish(): Promise<CopyResult> {
    await this.#last;
    const left = [...this.#left].filter(([path]) => !this.#isBelowLeft(path));
    const { small = [], large = [] } = Object.groupBy(
      left,
      ([, size]) => size > LARGE_BYTES ? "large" : "small",
    );
    await mapConcurrently(small, CONCURRENCY.small, ([path]) => this.#copy(path));
    await mapConcurrently(large, CONCURRENCY.large, ([path]) => this.#copy(path));
    const changes: Promise<void>[] = [];
    for (const entry of this.#directories.reverse()) {
      const changing = this.to.change(this.#to(entry.path), entry);
      changes.push(changing.then(() => this.#copied(entry), (thrown) => this.#failed(entry.path, thrown)));
      await this.to.room();
    }
    await Promise.all(changes);
    return this.#result;
  }

  #isBelowLeft(path: string): boolean {
    for (let above = path; above !== "";) {
      above = above.slice(0, Math.max(0, above.lastIndexOf("/")));
      if (this.#left.has(above)) return true;
    }
    return false;
  }

  async #copy(path: string): Promise<void> {
    const { source, target, options } = this;
    options.signal?.throwIfAborted();
    const counted = { files: 0, bytes: 0 };
    const onProgress = ({ files, bytes }: CopyResult, at: string) => {
      this.#result.files += files - counted.files;
      this.#result.bytes += bytes - counted.bytes;
      Object.assign(counted, { files, bytes });
      options.onProgress?.(this.#result, at);
    };
    try {
      const from = { side: source.side, path: posix.join(source.path, path) };
      const to = { side: target.side, path: posix.join(target.path, path) };
      const done = await copyTree(from, to, { ...options, onProgress, top: source.path });
      for (const key of ["directories", "others", "failed", "lacking"] as const) {
        this.#result[key] += done[key];
      }
    } catch (thrown) {
      this.#failed(path, thrown);
    }
  }

  #copied(entry: BulkEntry): void {
    const result = this.#result;
    result[isDirectory(entry) ? "directories" : entry.bytes ? "files" : "others"]++;
    result.bytes += entry.bytes?.byteLength ?? 0;
    const path = this.#from(entry.path);
    this.options.onCopied?.(path);
    this.options.onProgress?.(result, path);
  }

  #failed(path: string, thrown: unknown): void {
    if (this.options.signal?.aborted) return;
    this.#result.failed++;
    this.options.onError?.(this.#from(path), thrown);
  }

  #from(path: string): string {
    const top = this.source.path;
    return path === "" ? top : top.endsWith("/") ? top + path : `${top}/${path}`;
  }

  #to(path: string): string {
    return path === "" ? this.#name : `${this.#name}/${path}`;
  }
}

function isDirectory({ mode }: BulkEntry): boolean {
  return (mode & S.IFMT) === S.IFDIR;
}
