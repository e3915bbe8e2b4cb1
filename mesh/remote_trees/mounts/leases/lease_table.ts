import type { Attr, FileServer, Invalidation, RequestContext, U64 } from "../../../../9p/mod.ts";
import { LEASES_MAX, type News } from "../../../../9p/leases/mod.ts";
import { Slice } from "../../../../lib/async/turns.ts";
import { evictOldest } from "../../../../lib/evict_oldest.ts";

/** Which changes in a directory are reported: all (a volume), those that inotify sees (a host folder), or none. */
export type Coverage = "all" | "inotify" | "none";

/** A directory in which the peer may hold leases. Holding its node keeps its watch alive. */
export interface Directory {
  /** "" for the root, so that a child's path is always `${path}/${name}`. */
  readonly path: string;
  readonly node: object;
  readonly qidPath: U64;
  readonly coverage: Coverage;
  /** How often the peer has asked for a name here for which it had no lease. */
  misses: number;
}

interface Lease {
  readonly id: number;
  readonly node: object;
  readonly qidPath: U64;
  readonly stamp: string;
}

const DIRECTORIES_MAX = 4096;
/** Each lease that relies on inotify costs a stat at this interval while the peer uses its cache. */
const RECHECK_MS = 500;
/**
 * To bound that work, there are at most `max` such leases, and only the newest `lasting` outlive `roundsMax` rechecks. That is
 * 20 s of use. A pause costs no work, so it does not count.
 */
const RECHECKED = { max: 4096, lasting: 512, roundsMax: 40 };

/** The names and attributes that one peer may cache, by path, and the revocations that it has not been sent yet. */
export class LeaseTable {
  readonly #directories = new Map<string, Directory>();
  readonly #leases = new Map<string, Lease>();
  readonly #directoryPaths = new PathsByQid();
  readonly #leasePaths = new PathsByQid();
  /** In which round of rechecks each lease that relies on inotify was granted, the oldest first. */
  readonly #rechecked = new Map<string, number>();
  #round = 0;
  #recheckedAtMs = -Infinity;
  #rechecking: Promise<void> | undefined;
  #lastId = 0;
  #revoked: number[] = [];
  #revokesAll = false;
  /** When all leases were last revoked. */
  resetAtMs = -Infinity;

  constructor(readonly server: FileServer<object>) {}

  get hasRevocations(): boolean {
    return this.#revokesAll || this.#revoked.length > 0;
  }

  directory(path: string): Directory | undefined {
    return this.#directories.get(path);
  }

  isLeased(path: string): boolean {
    return this.#leases.has(path);
  }

  /** The number of the path's lease. */
  leaseAt(path: string): number | undefined {
    return this.#leases.get(path)?.id;
  }

  /** Several paths can show one directory. */
  directoriesWith(qidPath: U64): Directory[] {
    return this.#directoryPaths.get(qidPath).map((path) => this.#directories.get(path)!);
  }

  addDirectory(directory: Directory): void {
    if (this.#directories.size >= DIRECTORIES_MAX) this.revokeAll();
    this.revokeName(directory.path);
    this.server.hold?.(directory.node);
    this.#directories.set(directory.path, directory);
    this.#directoryPaths.add(directory.qidPath, directory.path);
  }

  /** Returns the number of the lease. An unchanged file keeps its number, so that the peer keeps the bytes that it read ahead. */
  grant(path: string, node: object, attr: Attr, needsRecheck: boolean): number {
    const stamp = stampOf(attr);
    let lease = this.#leases.get(path);
    if (lease?.stamp !== stamp) {
      this.revoke(path);
      this.#lastId = this.#lastId % 0xffffffff + 1;
      lease = { id: this.#lastId, node, qidPath: attr.qid.path, stamp };
      this.server.hold?.(node);
      this.#leasePaths.add(lease.qidPath, path);
    }
    // Both maps are ordered by age.
    this.#leases.delete(path);
    this.#leases.set(path, lease);
    this.#rechecked.delete(path);
    if (needsRecheck) this.#rechecked.set(path, this.#round);
    evictOldest(this.#leases, LEASES_MAX, (oldest) => this.revoke(oldest));
    evictOldest(this.#rechecked, RECHECKED.max, (oldest) => this.revoke(oldest));
    return lease.id;
  }

  /** Revokes the leases that a change has outdated. */
  invalidate({ file, dir, name }: Invalidation): void {
    const changed = file ?? dir;
    if (changed === undefined) return this.revokeAll();
    for (const path of this.#leasePaths.get(changed)) this.revoke(path);
    if (file !== undefined) return;
    for (const path of this.#directoryPaths.get(changed)) this.revokeName(`${path}/${name}`);
  }

  revoke(path: string): void {
    const lease = this.#leases.get(path);
    if (!lease) return;
    this.#leases.delete(path);
    this.#rechecked.delete(path);
    this.#leasePaths.delete(lease.qidPath, path);
    this.server.drop?.(lease.node);
    this.#revoked.push(lease.id);
  }

  /** The path leads to another file or to none, so everything below it is revoked too. */
  revokeName(path: string): void {
    this.revoke(path);
    if (!this.#directories.has(path)) return;
    this.#removeDirectory(path);
    const prefix = `${path}/`;
    for (const below of this.#leases.keys()) if (below.startsWith(prefix)) this.revoke(below);
    for (const below of this.#directories.keys()) if (below.startsWith(prefix)) this.#removeDirectory(below);
  }

  revokeAll(): void {
    for (const path of this.#leases.keys()) this.revoke(path);
    for (const path of this.#directories.keys()) this.#removeDirectory(path);
    this.#revoked = [];
    this.#revokesAll = true;
    this.resetAtMs = performance.now();
  }

  /** The revocations for a reply that is about to be sent. */
  takeRevocations(): Pick<News, "revokesAll" | "revoked"> {
    const revokesAll = this.#revokesAll || this.#revoked.length > LEASES_MAX;
    const revoked = revokesAll ? [] : this.#revoked;
    this.#revoked = [];
    this.#revokesAll = false;
    return { revokesAll: Number(revokesAll), revoked };
  }

  /** Finds the changes that inotify misses, such as stores through mmap and new hard links, unless that was just done. */
  recheck(owner: RequestContext): Promise<void> | undefined {
    if (this.#rechecking || performance.now() - this.#recheckedAtMs < RECHECK_MS) return this.#rechecking;
    this.#recheckedAtMs = performance.now();
    return this.#rechecking = this.#recheckAll(owner).finally(() => this.#rechecking = undefined);
  }

  async #recheckAll(owner: RequestContext): Promise<void> {
    const slice = new Slice();
    const oldestRound = ++this.#round - RECHECKED.roundsMax;
    for (const [path, round] of [...this.#rechecked]) {
      const lease = this.#leases.get(path);
      const isTooOld = round < oldestRound && this.#rechecked.size > RECHECKED.lasting;
      if (lease && (isTooOld || !await this.#isUnchanged(lease, owner))) this.revoke(path);
      const turn = slice.yieldIfDue();
      if (turn) await turn;
    }
  }

  async #isUnchanged({ node, stamp }: Lease, owner: RequestContext): Promise<boolean> {
    try {
      return stampOf(await this.server.getattr(node, undefined, owner)) === stamp;
    } catch {
      // The peer gets the error when it asks for the file again.
      return false;
    }
  }

  #removeDirectory(path: string): void {
    const { node, qidPath } = this.#directories.get(path)!;
    this.#directories.delete(path);
    this.#directoryPaths.delete(qidPath, path);
    this.server.drop?.(node);
  }
}

/** Invalidations name files by qid.path, and leases go by path. */
class PathsByQid {
  readonly #paths = new Map<U64, readonly string[]>();

  get(qidPath: U64): readonly string[] {
    return this.#paths.get(qidPath) ?? [];
  }

  add(qidPath: U64, path: string): void {
    this.#paths.set(qidPath, [...this.get(qidPath), path]);
  }

  delete(qidPath: U64, path: string): void {
    const others = this.get(qidPath).filter((one) => one !== path);
    if (others.length > 0) this.#paths.set(qidPath, others);
    else this.#paths.delete(qidPath);
  }
}

function stampOf({ qid, mode, nlink, size, mtimeSec, mtimeNsec, ctimeSec, ctimeNsec }: Attr): string {
  return `${qid.path} ${qid.version} ${mode} ${nlink} ${size} ${mtimeSec}.${mtimeNsec} ${ctimeSec}.${ctimeNsec}`;
}
