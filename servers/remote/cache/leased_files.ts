import { Qt, type U64 } from "../../../9p/mod.ts";
import {
  type Description,
  type Grant,
  LEASED_PATH_MAX,
  LEASES_MAX,
  type News,
  TARGET_MAX,
} from "../../../9p/leases/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";

/** The descriptions that the other node has leased to this one and not revoked, by path. */
export class LeasedFiles {
  /** `dir` is the qid.path of the directory, since another directory may have taken its path. */
  readonly #byPath = new Map<string, { readonly dir: U64; readonly file: Description }>();
  readonly #pathByLease = new Map<number, string>();

  get(path: string, dir: U64): Description | undefined {
    const known = this.#byPath.get(path);
    return known?.dir === dir ? known.file : undefined;
  }

  /** Whichever directory has the path. That is good enough to decide what to fetch, but not for an answer. */
  at(path: string): Description | undefined {
    return this.#byPath.get(path)?.file;
  }

  has(lease: number): boolean {
    return this.#pathByLease.has(lease);
  }

  /**
   * Returns the files that have changed or lost their lease, for the caches of mounts. A directory that still has its path is
   * among them only if it is in `shown`.
   */
  apply({ revokesAll, revoked, granted }: News, shown: ReadonlyMap<U64, unknown>): U64[] {
    const paths = revokesAll
      ? [...this.#byPath.keys()]
      : revoked.flatMap((lease) => this.#pathByLease.get(lease) ?? []);
    const before = paths.map((path) => ({ path, qid: this.#byPath.get(path)!.file.qid }));
    if (revokesAll) this.clear();
    for (const lease of revoked) this.#forget(lease);
    for (const grant of granted) this.add(grant);
    // A directory changes with each of its names, and the paths through it stay valid.
    return before
      .filter(({ path, qid }) =>
        !(qid.type & Qt.DIR) || shown.has(qid.path) || this.#byPath.get(path)?.file.qid.path !== qid.path
      )
      .map(({ qid }) => qid.path);
  }

  /** The bounds are the server's own, and are checked here in case it breaks them. */
  add({ path: above, dir, files }: Grant): void {
    for (const file of files) {
      const path = `${above}/${file.name}`;
      if (file.lease === 0 || file.attr.length === 0) continue;
      if (path.length > LEASED_PATH_MAX || file.target.length > TARGET_MAX) continue;
      this.#forget(file.lease);
      this.#forget(this.#byPath.get(path)?.file.lease ?? 0);
      this.#byPath.set(path, { dir, file });
      this.#pathByLease.set(file.lease, path);
    }
    evictOldest(this.#pathByLease, LEASES_MAX, (lease) => this.#forget(lease));
  }

  clear(): void {
    this.#byPath.clear();
    this.#pathByLease.clear();
  }

  #forget(lease: number): void {
    const path = this.#pathByLease.get(lease);
    if (path === undefined) return;
    this.#pathByLease.delete(lease);
    this.#byPath.delete(path);
  }
}
