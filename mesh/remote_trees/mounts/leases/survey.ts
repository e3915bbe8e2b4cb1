import {
  type Attr,
  type Entry,
  type FileServer,
  type Invalidation,
  type MaybePromise,
  O,
  type Principals,
  type Qid,
  Qt,
  type RequestContext,
  S,
  WATCHED_XATTR,
} from "../../../../9p/mod.ts";
import {
  type Description,
  getattrOf,
  type Grant,
  LEASED_PATH_MAX,
  LOOK_ENTRIES_MAX,
  LOOK_NAMES_MAX,
  looksStored,
  pathOf,
  TARGET_MAX,
} from "../../../../9p/leases/mod.ts";
import { recover } from "../../../../lib/async/maybe_promise.ts";
import { Slice } from "../../../../lib/async/turns.ts";
import type { Namespace } from "../../../../namespace/mod.ts";
import type { Coverage, Directory, LeaseTable } from "./lease_table.ts";

type Node = Parameters<Namespace["path"]>[0];

/** The node that serves the files. */
export interface LeaseHost {
  readonly namespace: Namespace;
  /** A request of the node's owner, who alone may have directories watched. */
  readonly call: RequestContext;
}

/** A description that gets a lease, unless its file changes before the reply is sent. */
interface Candidate {
  readonly parent: Directory;
  readonly node: object;
  readonly attr: Attr;
  readonly needsRecheck: boolean;
  readonly description: Description;
}

/** The first miss in a directory fetches only this many siblings, since it may merely lie on the way to a file. */
const FIRST_SIBLINGS = 32;
/** A program that takes lock after lock resets the cache each time, and would fetch the same siblings again and again. */
const QUIET_AFTER_RESET_MS = 1000;
const DESCRIBED_AT_ONCE = 64;
const CHANGES_MAX = 4096;
const GETATTR_ALL = 0x3fff;

/**
 * Collects the descriptions for one reply. Each comes from the ordinary operations with the peer's rights, so a peer learns
 * nothing that it could not ask for. Those operations may wait, so leases are only granted at the end, all at once.
 */
export class Survey {
  /** Whether the news also have the leases that the peer holds already. */
  repeatsLeases = true;
  readonly #server: FileServer<object>;
  readonly #candidates = new Map<string, Candidate>();
  /** Descriptions that the peer has not asked for. */
  readonly #extras = new Set<Description>();
  /** The files ("QID") and names ("QID/NAME") that have changed since the survey began. Undefined if any may have. */
  #changes: Set<string> | undefined = new Set();

  constructor(
    readonly table: LeaseTable,
    readonly host: LeaseHost,
    readonly principals: Principals,
    readonly call: RequestContext,
  ) {
    this.#server = table.server;
  }

  changed({ file, dir, name }: Invalidation): void {
    if (!this.#changes) return;
    this.#changes.add(`${file ?? dir}`);
    if (file === undefined) this.#changes.add(`${dir}/${name}`);
    if ((file ?? dir) === undefined || this.#changes.size > CHANGES_MAX) this.#changes = undefined;
  }

  /** Whether the file that was described at this path can get a lease. */
  isCandidate(path: string): boolean {
    return this.#candidates.has(path);
  }

  /** Whether a name in the directory may be a mount point. Some of those are in no listing. */
  hasMounts(dir: object): boolean {
    return Boolean((dir as Node).point?.children.size);
  }

  /** The path as the lease table writes it. */
  pathOf(node: object): string {
    const path = pathOf(this.#server, node, []);
    return path === "/" ? "" : path;
  }

  /** Has a directory and those above it watched, where that is possible. */
  async watch(node: object, path = this.pathOf(node)): Promise<Directory> {
    const qidPath = this.#server.qid(node).path;
    const known = () => {
      const directory = this.table.directory(path);
      return directory?.qidPath === qidPath ? directory : undefined;
    };
    if (known()) return known()!;
    const unwatched: Directory = { path, node, qidPath, coverage: "none", misses: 0 };
    if (path.length > LEASED_PATH_MAX) return unwatched;
    if (path !== "") await this.watch(this.#server.parent(node));
    const coverage = await this.#coverageOf(node);
    if (!known() && this.#changes && this.pathOf(node) === path) {
      this.table.addDirectory({ ...unwatched, coverage });
    }
    return known() ?? unwatched;
  }

  async #coverageOf(dir: object): Promise<Coverage> {
    if (!looksStored(this.#server.qid(dir))) return "none";
    const seconds = await optional(() => this.#server.getxattr!(dir, WATCHED_XATTR, this.host.call));
    if (seconds === undefined) return "none";
    return seconds.length === 0 ? "all" : "inotify";
  }

  /** Describes the file that the peer asked for, and offers the directories above it for which the peer has no lease. */
  async describeWithPath(node: object): Promise<Description> {
    const server = this.#server;
    const bare = bareDescription(server.name(node), server.qid(node));
    if (!looksStored(bare.qid) || server.parent(node) === node) return bare;
    const parent = await this.watch(server.parent(node));
    const named = await this.offer(parent, bare.name);
    await this.offerPath(parent);
    // A fid can outlive its name.
    return named?.qid.path === bare.qid.path ? named : bare;
  }

  /** Offers the directory and those above it, where the peer has no lease for them. */
  async offerPath({ path }: Directory): Promise<void> {
    for (let depth = 0; path !== "" && depth < LOOK_NAMES_MAX; depth++) {
      const slash = path.lastIndexOf("/");
      const parent = this.table.directory(path.slice(0, slash));
      const isWanted = !this.table.isLeased(path) && this.table.directory(path)?.coverage !== "none";
      if (parent && isWanted) await this.offer(parent, path.slice(slash + 1));
      path = path.slice(0, slash);
    }
  }

  /** Describes a name, and sends it among the news if it gets a lease. */
  async offer(parent: Directory, name: string): Promise<Description | undefined> {
    const description = await this.#describe(parent, name);
    if (description) this.#extras.add(description);
    return description;
  }

  /** The peer had no lease for a name in this directory, and is likely to ask for the names beside it next. */
  async offerSiblings(parent: Directory): Promise<void> {
    const { table, call } = this;
    if (parent.coverage === "none" || !this.mayReadUnasked(parent.node)) return;
    if (performance.now() - table.resetAtMs < QUIET_AFTER_RESET_MS) return;
    // Later misses are mostly files that keep changing, so the listings become ever rarer.
    if (!Number.isInteger(Math.log2(++parent.misses))) return;
    const max = parent.misses === 1 ? FIRST_SIBLINGS : LOOK_ENTRIES_MAX - 1;
    const handle = await this.#server.open!(parent.node, O.RDONLY, call);
    try {
      const entries = await this.#server.list!(parent.node, handle, 0, max, false, call);
      const wanted = entries.slice(0, max).filter(({ name }) => !table.isLeased(`${parent.path}/${name}`));
      for (const description of await this.describeEntries(parent, wanted)) this.#extras.add(description);
    } finally {
      await this.#server.close?.(parent.node, handle, call);
    }
  }

  /** A read that nobody asked for must neither wait for a borrow nor appear in the audit log. */
  mayReadUnasked(node: object): boolean {
    const { namespace } = this.host;
    return !namespace.events.isBorrowed && !namespace.recordsRead(node as Node, this.call);
  }

  async describeEntries(parent: Directory, entries: readonly Entry[]): Promise<Description[]> {
    const describe = async ({ name, qid, mode, cookie }: Entry): Promise<Description> => {
      const description = await this.#describe(parent, name);
      return Object.assign(description ?? bareDescription(name, qid), { mode, cookie });
    };
    const descriptions: Description[] = [];
    const slice = new Slice();
    for (let at = 0; at < entries.length; at += DESCRIBED_AT_ONCE) {
      descriptions.push(...await Promise.all(entries.slice(at, at + DESCRIBED_AT_ONCE).map(describe)));
      await slice.yieldIfDue();
    }
    return descriptions;
  }

  /** Undefined unless the name leads to a stored file that the peer may stat. */
  async #describe(parent: Directory, name: string): Promise<Description | undefined> {
    const path = `${parent.path}/${name}`;
    const description = this.#candidates.get(path)?.description ??
      await optional(() => this.#examine(parent, name, path));
    if (!description) this.table.revoke(path);
    return description;
  }

  async #examine(parent: Directory, name: string, path: string): Promise<Description | undefined> {
    const server = this.#server;
    const node = await server.walk(parent.node, name, this.call);
    if (!looksStored(server.qid(node))) return undefined;
    const coverage = await this.#coverageOfChild(parent, node, path);
    const attr = await server.getattr(node, undefined, this.call);
    const description = bareDescription(name, attr.qid);
    description.attr = [getattrOf(attr, GETATTR_ALL, this.principals)];
    if (coverage === "none" || !canBeLeased(attr) || path.length > LEASED_PATH_MAX) {
      this.table.revoke(path);
      return description;
    }
    if (!this.host.namespace.recordsRead(node as Node, this.call)) await this.#addDetails(description, node);
    this.#candidates.set(path, { parent, node, attr, needsRecheck: coverage === "inotify", description });
    return description;
  }

  /** A name is covered by its parent's watch, or by the mount table. A directory's attributes need a watch of their own. */
  async #coverageOfChild(parent: Directory, node: object, path: string): Promise<Coverage> {
    const isMounted = Boolean((node as Node).point?.members.length);
    if (!(this.#server.qid(node).type & Qt.DIR)) return isMounted ? "none" : parent.coverage;
    return isMounted || parent.coverage !== "none" ? (await this.watch(node, path)).coverage : "none";
  }

  /** `ls -l` asks for these too. */
  async #addDetails(description: Description, node: object): Promise<void> {
    const xattrs = await optional(() => this.#server.listxattr!(node, this.call));
    description.lacksXattrs = Number(xattrs?.length === 0);
    if (!(description.qid.type & Qt.SYMLINK)) return;
    const target = await optional(() => this.#server.readlink!(node, this.call));
    if (target !== undefined && target.length <= TARGET_MAX) description.target = target;
  }

  /** Gives each description that is still current its lease, and returns the extras. The reply must follow without a wait. */
  grant(): Grant[] {
    const grants = new Map<Directory, Grant>();
    for (const [path, { parent, node, attr, needsRecheck, description }] of this.#candidates) {
      const hasChanged = !this.#changes || this.#changes.has(`${attr.qid.path}`) ||
        this.#changes.has(`${parent.qidPath}/${description.name}`);
      if (hasChanged || this.table.directory(parent.path) !== parent) continue;
      const held = this.table.leaseAt(path);
      description.lease = this.table.grant(path, node, attr, needsRecheck);
      if (!this.#extras.has(description) || !this.repeatsLeases && description.lease === held) continue;
      grants.getOrInsert(parent, { path: parent.path, dir: parent.qidPath, files: [] }).files.push(
        description,
      );
    }
    return [...grants.values()];
  }
}

/** Runs a step that only saves a round trip. Any error is harmless, as the peer meets it again when it asks for itself. */
export function optional<T>(step: () => MaybePromise<T>): MaybePromise<T | undefined> {
  return recover<T | undefined>(step, () => undefined);
}

/** A change to a file with several names may be reported under another name, or not at all. */
function canBeLeased({ mode, nlink }: Attr): boolean {
  const type = mode & S.IFMT;
  return type === S.IFDIR || nlink === 1 && (type === S.IFREG || type === S.IFLNK);
}

function bareDescription(name: string, qid: Qid): Description {
  return { name, qid, mode: 0, cookie: 0, lease: 0, lacksXattrs: 0, target: "", attr: [] };
}
