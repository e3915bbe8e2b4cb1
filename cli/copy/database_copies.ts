import type { Intercept } from "../../9p/client/copy/mod.ts";
import type { CopyLocation, CopyOptions, Tree } from "../../9p/mod.ts";
import { joinPath } from "../../os/mod.ts";
import { COMPANIONS, hasDatabaseSize, splitCompanion } from "../../state/store/sqlite_files.ts";

export const loadDatabases = (): Promise<typeof import("./databases/copy_database.ts")> =>
  import(import.meta.resolve("./databases/copy_database.ts"));

/** FAT keeps even seconds. */
const TICK_SEC = 2;

/** Finds the SQLite databases of one copy. It goes by sizes and names, so that other files cost no further requests. */
export class DatabaseCopies {
  /** If the source is one database: the suffixes of its files that were copied together. */
  readonly carried: string[] = [];
  readonly #startSec = Date.now() / 1000;
  /** By the source's path. */
  readonly #begun = new Map<string, Promise<string[]>>();
  readonly #withJournals = new Set<string>();

  constructor(
    readonly source: CopyLocation,
    readonly target: CopyLocation,
    readonly options: CopyOptions,
    readonly tree: Tree | undefined,
  ) {}

  readonly intercept: Intercept = async (source, target, attr) => {
    const isTop = source.path === this.source.path;
    const { database, suffix } = isTop ? { database: source.path, suffix: "" } : splitCompanion(source.path);
    let { size } = attr;
    if (suffix !== "") size = (await source.side.stat(database))?.size ?? 0;
    // A stream has no size. The copy itself reports a target that cannot be looked at.
    else if (isTop && size === 0) {
      size = (await target.side.stat(target.path).catch(() => undefined))?.size ?? 0;
    }
    if (!hasDatabaseSize(size)) return false;
    const suffixes = await this.#begun.getOrInsertComputed(
      database,
      () => this.#copy(database, this.options),
    );
    return suffixes.includes(suffix);
  };

  /** Call it for each file of the ordinary copy. */
  noteCopied(path: string): void {
    const { database, suffix } = splitCompanion(path);
    if (suffix !== "" && path !== this.source.path) this.#withJournals.add(database);
  }

  /**
   * A new directory is filled in bulk, file by file. This copies its databases again that were written meanwhile, and returns
   * the number of failures.
   */
  async finish(): Promise<number> {
    let failed = 0;
    for (const database of this.#withJournals.difference(this.#begun)) {
      try {
        const attrs = await Promise.all(
          ["", ...COMPANIONS].map((suffix) => this.source.side.stat(database + suffix)),
        );
        const isWritten = attrs.some((attr) => attr && attr.mtime.sec >= this.#startSec - TICK_SEC);
        if (!isWritten || !hasDatabaseSize(attrs[0]?.size ?? 0)) continue;
        await this.#copy(database, { ...this.options, skipsExisting: false, onCopied: undefined });
      } catch (thrown) {
        this.options.signal?.throwIfAborted();
        this.options.onError?.(database, thrown);
        failed++;
      }
    }
    return failed;
  }

  async #copy(path: string, options: CopyOptions): Promise<string[]> {
    const { source, target } = this;
    const to = { side: target.side, path: joinPath(target.path, path.slice(source.path.length)) };
    const suffixes = await (await loadDatabases()).copyDatabase(
      { side: source.side, path },
      to,
      options,
      this.tree,
    );
    if (path === source.path) this.carried.push(...suffixes);
    return suffixes;
  }
}
