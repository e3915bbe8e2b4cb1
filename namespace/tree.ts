import {
  type Attr,
  Errno,
  errnoOf,
  formatIdentity,
  IDENTITY_XATTR,
  type MaybePromise,
  NineError,
  plainAttr,
  type Principal,
  type Qid,
  type RequestContext,
  S,
  then,
} from "../9p/mod.ts";
import { readAclGrants } from "./acl.ts";
import { inMember, isSkipped, memberError } from "./away.ts";
import { MOUNT_XATTR } from "../9p/interface/mod.ts";
import { pointQid } from "./union_listing.ts";
import { type Ask, passing } from "./members.ts";
import type { Mount } from "./mount.ts";
import type { Backing, Node } from "./node.ts";
import { Point } from "./point.ts";
import type { Handle } from "./handle.ts";
import { recover } from "../lib/async/maybe_promise.ts";

/** Who owns the directories that only lead to mounts. */
export interface Owner {
  readonly uid: Principal;
  readonly gid: Principal;
}

/** The mount table: resolves names to files of the servers, and files back to paths. */
export class MountTree {
  readonly root = new Point("/", undefined);

  /** The store name for files that only this tree has. It is random, as a restart may reuse their numbers. */
  readonly #store = crypto.randomUUID();

  /** Gives the words of `SOURCE_XATTR`. Only the node knows what its mounts stand for. */
  sourceMarks: (path: string, isDirectory: boolean) => Promise<string[]> = () => Promise.resolve([]);

  constructor(readonly owner: Owner) {}

  /** The node at an absolute path. */
  async walkPath(path: string, call: RequestContext): Promise<Node> {
    let node = this.root.node;
    for (const name of namesOf(path)) {
      if (name === "..") node = this.parent(node);
      else node = await this.walk(node, name, call);
    }
    return node;
  }

  /** The absolute path of a node, or of a name in it, by the names that it has now. */
  path({ mount, inner, point }: Node, name?: string): string {
    let below = name === undefined ? "" : `/${name}`;
    if (mount) {
      const { server, root } = mount;
      // A file that was moved out of the mounted directory stops at the server's own root.
      let above: object;
      for (let at = inner!; at !== root && (above = server.parent(at)) !== at; at = above) {
        below = `/${server.name(at)}${below}`;
      }
    }
    const top = (point ?? mount!.point).path;
    return top === "/" ? below || "/" : top + below;
  }

  /** The node's last name. */
  name(node: Node): string {
    return node.point ? node.point.name : node.mount!.server.name(node.inner!);
  }

  qid(node: Node): Qid {
    const backing = this.backing(node, undefined);
    return backing
      ? backing.mount.source.qid(backing.mount.server.qid(backing.inner))
      : pointQid(node.point!);
  }

  /** The point at a path, where there is one. */
  pointAt(path: string): Point | undefined {
    return namesOf(path).reduce<Point | undefined>((at, name) => at?.children.get(name), this.root);
  }

  /** A node's backings, in lookup order. */
  backings(node: Node): readonly Backing[] {
    return node.point ? node.point.backings : [node as Backing];
  }

  /**
   * The backing that supplies the node's attributes and contents; undefined for a bare point. An open node
   * keeps the backing that was opened, whatever is mounted there later.
   */
  backing(node: Node, handle: Handle | undefined): Backing | undefined {
    if (handle) return handle.parts[0]?.backing;
    return node.point ? node.point.backings[0] : node as Backing;
  }

  /** Asks the node's `backing`. In a union, the next member answers for one that is skipped. The node must have a backing. */
  askBacking<T>(node: Node, ask: (backing: Backing) => MaybePromise<T>, from = 0): MaybePromise<T> {
    const backings = this.backings(node);
    if (backings.length === 1) return ask(backings[0]);
    const askMember = (replacement?: Node) => ask(replacement as Backing | undefined ?? backings[from]);
    return recover(() => inMember(backings[from], askMember), (thrown) => {
      const { mount } = backings[from];
      if (!isSkipped(mount, thrown) || from + 1 === backings.length) throw memberError(mount, thrown);
      return this.askBacking(node, ask, from + 1);
    });
  }

  /** A node's union members, each with its own permissions. A bare point is its own member. */
  members(node: Node): readonly Node[] {
    if (!node.point) return [node];
    const { backings } = node.point;
    return backings.length === 0 ? [node] : backings.map(({ mount, inner }) => mount.node(inner));
  }

  /** The member of a directory that new names are made in; the directory itself where there is none. */
  memberForNew(dir: Node): Node {
    if (!dir.point) return dir;
    const { members, memberForNew, underlying } = dir.point;
    if (members.length > 0) return memberForNew ? memberForNew.node(memberForNew.root) : dir;
    return underlying ? underlying.mount.node(underlying.inner) : dir;
  }

  /** The member of a directory that a file can be renamed or linked to: where there are several, the one that it is in. */
  memberFor({ mount }: Node, dir: Node): Node | undefined {
    if (!mount) return undefined;
    const members = this.members(dir);
    return members.find((member) => member.mount === mount) ??
      members.find((member) => member.mount?.source === mount.source);
  }

  /** The first member before `member` in which a walk finds the name, and which so hides that name in `member`. */
  memberHiding(
    dir: Node,
    member: Node,
    name: string,
    call: RequestContext,
    ask: Ask,
  ): MaybePromise<Node | undefined> {
    const members = this.members(dir);
    const index = members.findIndex(({ mount }) => mount === member.mount);
    if (index <= 0) return undefined;
    return recover<Node | undefined>(
      () =>
        then(
          this.#walkMembers(dir, name, members.slice(0, index), call, ask, 0),
          (found) => members.find(({ mount }) => mount === found.mount),
        ),
      (thrown) => {
        if (errnoOf(thrown) !== Errno.ENOENT && errnoOf(thrown) !== Errno.EACCES) throw thrown;
        return undefined;
      },
    );
  }

  /** The member directory that holds the node's name. Its permissions govern removal and renaming. */
  holder(node: Node): Node {
    const { mount, inner } = node;
    if (!mount) return this.parent(node);
    if (inner === mount.root) return this.parent(mount.point.node);
    return mount.node(mount.server.parent(inner!));
  }

  /** A member and its bind sources; undefined if it can never be exported. */
  exportable(member: Node): readonly Node[] | undefined {
    const { mount, inner } = member;
    if (!mount) return [member];
    // Every path starts at the root, whatever is mounted there.
    if (mount.point === this.root && inner === mount.root) return [member];
    if (!mount.isExportable) return undefined;
    if (!mount.bound) return [member];
    const before = this.exportable(mount.bound.node(inner!));
    return before && [member, ...before];
  }

  /** Like `backing`, but throws EROFS for a bare point. */
  file(node: Node, handle: Handle | undefined): Backing {
    const backing = this.backing(node, handle);
    if (!backing) {
      throw new NineError("EROFS", `${this.path(node)} is read-only: it only leads to the mounts below it`);
    }
    return backing;
  }

  /**
   * The child of that name, or ENOENT. `ask` checks each member before the lookup. A refused member is
   * skipped, and its error is thrown only if no other member has the name.
   */
  walk(dir: Node, name: string, call: RequestContext, ask: Ask = NO_CHECK): MaybePromise<Node> {
    if (!dir.point) return this.#walkMember(dir, name, call, ask);
    const child = dir.point.children.get(name);
    const members = this.members(dir);
    if (!child) return this.#walkMembers(dir, name, members, call, ask, 0);
    if (child.members.length > 0) return then(passing(members, ask), () => child.node);
    // An intermediate point keeps showing the directory that it covers, the same for every user.
    return then(
      this.ifThere(() => this.#walkMembers(dir, name, members, call, NO_CHECK, 0)),
      (found) => {
        child.underlying = found as Backing | undefined;
        const asked = found ? [this.holder(found)] : members;
        return then(passing(asked, ask), () => child.node);
      },
    );
  }

  /** Looks the name up in each member in turn. */
  #walkMembers(
    dir: Node,
    name: string,
    members: readonly Node[],
    call: RequestContext,
    ask: Ask,
    from: number,
    refusal?: unknown,
  ): MaybePromise<Node> {
    // A single member's own error may be more precise.
    if (members.length === 1 && dir.point!.members.length < 2) {
      return this.#walkMember(members[0], name, call, ask);
    }
    if (from === members.length) throw refusal ?? this.#missing(dir, name);
    const { mount } = members[from];
    // Its folder may have been replaced while the earlier members were asked.
    const current = mount?.node(mount.root) ?? members[from];
    const walk = (member = current) => this.#walkMember(member, name, call, ask);
    return recover(() => inMember(current, walk, call.signal), (thrown) => {
      const errno = errnoOf(thrown);
      if (errno !== Errno.ENOENT && errno !== Errno.EACCES && !isSkipped(mount, thrown)) {
        throw memberError(mount, thrown);
      }
      const refused = refusal ?? (errno === Errno.EACCES ? thrown : undefined);
      return this.#walkMembers(dir, name, members, call, ask, from + 1, refused);
    });
  }

  #walkMember(dir: Node, name: string, call: RequestContext, ask: Ask): MaybePromise<Node> {
    return then(ask(dir), () => {
      const { mount, inner } = dir;
      if (!mount) throw this.#missing(dir, name);
      return then(mount.server.walk(inner!, name, call), (found) => mount.node(found));
    });
  }

  #missing(dir: Node, name: string): NineError {
    return new NineError("ENOENT", `No ${name} in ${this.path(dir)}`);
  }

  /** The node above, by the path that led to it; the root for the root. */
  parent(node: Node): Node {
    if (node.point) return node.point.parent?.node ?? node;
    const { mount, inner } = node as Backing;
    const above = mount.server.parent(inner);
    // A file that was moved out of the mounted directory appears to be still in it.
    if (inner === mount.root || above === mount.root || above === inner) return mount.point.node;
    // Where something is mounted deeper in this mount, the way up may lead through a point.
    return this.#pointOf(mount, above)?.node ?? mount.node(above);
  }

  /** The directory as a point, if a mount at or below that name in it has made it one since the client walked there. */
  withPoint(dir: Node, name: string): Node {
    const point = dir.point ? undefined : this.#pointOf(dir.mount!, dir.inner!);
    if (!point?.children.has(name) || point.members.length > 0) return dir;
    point.underlying ??= dir as Backing;
    return point.node;
  }

  #pointOf(mount: Mount, inner: object): Point | undefined {
    if (mount.point.children.size === 0) return undefined;
    const names: string[] = [];
    for (let at = inner; at !== mount.root; at = mount.server.parent(at)) {
      names.unshift(mount.server.name(at));
      if (at === mount.server.parent(at)) return undefined;
    }
    return names.reduce<Point | undefined>((at, name) => at?.children.get(name), mount.point);
  }

  /** Attributes with the qid of this tree. */
  getattr(node: Node, handle: Handle | undefined, call: RequestContext): MaybePromise<Attr> {
    const backing = this.backing(node, handle);
    if (!backing) return pointAttr(node.point!, this.owner);
    if (node.point && node.point.members.length > 1 && (!handle || node.point.members[0].skipsAway)) {
      return this.#unionAttr(node, call);
    }
    const { mount, inner } = backing;
    const later = mount.server.getattr(inner, handle?.parts[0]?.handle, call);
    const localize = (attr: Attr): Attr => {
      // A copy, since servers put the qids that they keep into their attributes.
      attr.qid = mount.source.qid(attr.qid);
      return attr;
    };
    return later instanceof Promise ? later.then(localize) : localize(later);
  }

  /** See `readAclGrants`. `attr` is the node's. */
  aclGrants(node: Node, attr: Attr, call: RequestContext): MaybePromise<number[] | undefined> {
    if (!this.backing(node, undefined)) return undefined;
    return this.askBacking(node, (backing) => readAclGrants(backing, attr, call));
  }

  /** A union keeps its qid whichever member answers, or clients would take it for another directory. */
  #unionAttr(union: Node, call: RequestContext): MaybePromise<Attr> {
    return this.askBacking(
      union,
      ({ mount, inner }) =>
        then(mount.server.getattr(inner, undefined, call), (attr) => {
          const isFirst = mount === union.point!.members[0];
          return { ...attr, qid: isFirst ? mount.source.qid(attr.qid) : this.qid(union) };
        }),
    );
  }

  /** Which file a node is, as `formatIdentity` writes it. A server that does not know that its files are shown elsewhere has its own. */
  identity(node: Node, call: RequestContext): MaybePromise<Uint8Array> {
    const backing = this.backing(node, undefined);
    const { path } = this.qid(node);
    const own = () => utf8.encode(formatIdentity({ store: this.#store, file: `${path}`, isRelayed: false }));
    if (!backing?.mount.server.getxattr) return own();
    return recover<Uint8Array>(
      () =>
        inMember(
          backing,
          (replacement) =>
            backing.mount.server.getxattr!(replacement?.inner ?? backing.inner, IDENTITY_XATTR, call),
          call.signal,
        ),
      (thrown) => {
        const errno = errnoOf(thrown);
        if (errno !== Errno.ENODATA && errno !== Errno.EOPNOTSUPP && !isSkipped(backing.mount, thrown)) {
          throw thrown;
        }
        return own();
      },
    );
  }

  /** The value of `MOUNT_XATTR`. An import shows several mounts of another node, so that node's answer is part of it. */
  async mountOf(node: Node, call: RequestContext): Promise<Uint8Array> {
    const backing = this.backing(node, undefined);
    if (!backing) return new Uint8Array();
    const { mount, inner } = backing;
    const within = await recover(() => mount.server.getxattr?.(inner, MOUNT_XATTR, call), (thrown) => {
      if (errnoOf(thrown) === Errno.ENOTCONN || call.signal.aborted) throw thrown;
      return undefined;
    });
    return utf8.encode(`${mount.id} ${new TextDecoder().decode(within)}`);
  }

  /** Turns ENOENT into undefined. */
  ifThere(find: () => MaybePromise<Node>): MaybePromise<Node | undefined> {
    const missing = (thrown: unknown): undefined => {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
    };
    return recover(() => find(), missing);
  }
}

const utf8 = new TextEncoder();
const NO_CHECK = (): void => {};

/** The names in an absolute path. */
export function namesOf(path: string): string[] {
  if (!path.startsWith("/")) {
    throw new NineError("EINVAL", `${JSON.stringify(path)} is not an absolute path: start it with /`);
  }
  return path.split("/").filter((name) => name !== "" && name !== ".");
}

/** A directory that is nothing but a way to mounted names: everybody may look. */
function pointAttr(point: Point, { uid, gid }: Owner): Attr {
  return plainAttr(pointQid(point), S.IFDIR | 0o555, uid, gid, point.changedSec);
}
