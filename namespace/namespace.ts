import {
  type FileServer,
  type Invalidation,
  type MaybePromise,
  NineError,
  type Principals,
  type RequestContext,
  type User,
  type Watch,
} from "../9p/mod.ts";
import { ignoreErrno, joinPath, Subscribers } from "../os/mod.ts";
import type { Action, Policy } from "../policies/mod.ts";
import type { Aliases, NamesBehind, Origin } from "./aliases.ts";
import { audited } from "./audited.ts";
import type { Auditor } from "./auditor.ts";
import { BorrowGate } from "./borrow_gate.ts";
import { type ChangeEvent, Events } from "./events.ts";
import { Guard } from "./guard.ts";
import { Mount, Source } from "./mount.ts";
import type { Backing, Node } from "./node.ts";
import type { Point } from "./point.ts";
import { Positions } from "./positions.ts";
import { ReadCheck } from "./read_check.ts";
import type { Handle } from "./handle.ts";
import { serve } from "./serve.ts";
import { scoped } from "./scoped.ts";
import { Sight } from "./sight.ts";
import { MountTree, namesOf, type Owner } from "./tree.ts";
import { withNewDirectories } from "./new_directories.ts";

/** Where a mount goes among what is there already: bind(1). */
export type Order = "replace" | "before" | "after";

export interface MountOptions {
  readonly order?: Order;
  /** New names in the union are made in this member; false: never. */
  readonly create?: boolean;
  /** The union leaves this member out while its server cannot be reached, instead of failing. */
  readonly skipAway?: boolean;
  /** The name that `ns` shows for the source. */
  readonly label: string;
  /** Whether it can be exported. False for this node's control files and for other nodes' exports. */
  readonly isExportable?: boolean | "by grant";
  /** Whether the namespace sees every change of the server's files, so clients may cache them until invalidated. */
  readonly isExclusive?: boolean;
  /** Whether another machine decides what its files are, as for another node or an import. */
  readonly isForeign?: boolean;
  /** Reports changes that do not go through the server. Those that do must all come through the namespace. */
  readonly watch?: Watch;
  /** Where its files come from, so that a rule holds for them through every server that shows them. */
  readonly origin?: Origin;
  /** So that a rule for one of its files holds through every way to that file. */
  readonly namesBehind?: NamesBehind | undefined;
  /** Set if its files can have ACLs, which the guard then obeys. It has the numbers by which they name users and groups. */
  readonly aclIds?: Principals | undefined;
  /** The result of an earlier attach that is still mounted. The server is then not asked again. */
  readonly root?: object;
  /** The new member takes the place of the one that shows this server, instead of the place that `order` says. */
  readonly replaces?: FileServer<object>;
}

/**
 * The tree of a node, put together from file servers: itself a file server, with a guard in front of everything. Names
 * where something is mounted are points; the rest is passed on to the one mount that it belongs to.
 */
export class Namespace {
  readonly events = new Events();
  readonly gate = new BorrowGate();
  /** Something was mounted or unmounted at a path. */
  readonly remounted = new Subscribers<[path: string]>();
  /** Emits when another policy is put in force. */
  readonly policyChanged = new Subscribers<[]>();
  /** File servers that every scope of a token may use, since they check scopes themselves. */
  readonly openToScopes = new WeakSet<FileServer<object>>();
  readonly #tree: MountTree;
  readonly #sight: Sight;
  readonly #guard: Guard;
  readonly #positions: Positions;
  readonly #sources = new Map<FileServer<object>, Source>();

  /** The namespace as clients see it. */
  readonly server: FileServer<Node, Handle>;

  /**
   * `owner` owns the directories that only lead to mounts. `onUnused` is called when a server's last mount
   * goes, so that its creator can close it. `name` survives a restart and salts the qids, which must differ
   * from those of other nodes that this one mounts. `auditor` records changes and refusals.
   */
  constructor(
    owner: Owner,
    readonly onUnused: (server: FileServer<object>) => void = () => {},
    readonly name = "",
    auditor: Auditor | null = null,
  ) {
    this.#tree = new MountTree(owner);
    this.#positions = new Positions(this.#tree);
    this.#sight = new Sight(this.#tree, this.#positions);
    this.#guard = new Guard(this.#tree, this.#positions, auditor ?? undefined);
    const server = scoped(
      withNewDirectories(serve(this.#tree, this.#guard, this.gate, this.#sight, this.events), this.events),
      this.#tree,
      this.#positions,
      this.openToScopes,
    );
    this.server = auditor ? audited(server, this.#tree, this.#guard, auditor) : server;
  }

  /** Sets who answers `SOURCE_XATTR`. */
  markSources(marks: MountTree["sourceMarks"]): void {
    this.#tree.sourceMarks = marks;
  }

  /** Puts a policy in force, in place of the last one. */
  enforce(policy: Policy): void {
    this.#positions.enforce(policy);
    this.#sight.forget();
    this.policyChanged.emit();
  }

  /** Whether the audit log would record the user's read of the node, either as allowed or as denied by a rule. */
  recordsRead(node: Node, { user }: RequestContext): boolean {
    const verdicts = this.#positions.of(node)?.verdicts(user);
    return verdicts !== undefined &&
      (verdicts.auditsReads || verdicts.decisions.get("read")?.effect === "deny");
  }

  /** The paths at which files are shown, by what is mounted now. */
  get aliases(): Aliases {
    return this.#positions.aliases;
  }

  /** Mounts the tree of a server at a path. */
  async mount(
    server: FileServer<object>,
    at: string,
    call: RequestContext,
    options: MountOptions,
    aname = "",
  ): Promise<void> {
    // A server may learn its own properties only when it is attached.
    const root = options.root ?? await server.attach(aname, call);
    const isFirst = !this.uses(server);
    const source = this.#sources.getOrInsertComputed(server, () => new Source(server, this.name + at));
    // A client gets no invalidation for its own changes, so it would miss them at a second mount.
    source.isExclusive = isFirst && (options.isExclusive ?? false);
    source.watch = isFirst ? options.watch : undefined;
    source.isForeign ||= options.isForeign ?? false;
    source.origin ??= options.origin;
    source.aclIds ??= options.aclIds;
    source.namesBehind = options.namesBehind;
    await this.#add([{ source, root, options }], at, options, call);
  }

  /**
   * Makes what is at `old` also appear at `at`, with all members if it is a union. Returns the place that it found, which a later
   * bind may pass as `old`.
   */
  async bind(
    old: string | Backing,
    at: string,
    call: RequestContext,
    options: MountOptions,
  ): Promise<Backing> {
    const first = typeof old === "string" ? await this.backingAt(old, call) : old;
    if (!first) throw new NineError("EINVAL", `Nothing is mounted at ${old}: there is nothing to bind`);
    const { point, root, source } = first.mount;
    const isUnion = first.inner === root && point.members.length > 1 && point.members[0] === first.mount;
    const shown = isUnion
      ? point.members.map((bound) => ({
        source: bound.source,
        root: bound.root,
        bound,
        options: optionsOfMember(bound, options),
      }))
      : [{ source, root: first.inner, bound: first.mount, options }];
    await this.#add(shown, at, options, call);
    return first;
  }

  /**
   * Makes the union skip its member with that label while it is away, and returns whether it has one. The member keeps its place,
   * and its server is not asked.
   */
  skipWhileAway(at: string, { label, create }: MountOptions, call: RequestContext): boolean {
    const point = this.#tree.pointAt(at);
    const members = point?.members.filter((member) => member.label === label) ?? [];
    if (!point || members.length === 0) return false;
    for (const member of members) {
      member.skipsAway = true;
      member.create = create ?? member.create;
    }
    this.#tell("mount", point, at, call);
    return true;
  }

  /** Unmounts everything at a path, or only the member with that label. */
  unmount(at: string, call: RequestContext, label?: string): void {
    const point = this.#tree.pointAt(at);
    const gone = point?.members.filter((member) => label === undefined || member.label === label) ?? [];
    if (!point || gone.length === 0) {
      throw new NineError(
        "EINVAL",
        `Nothing${label === undefined ? "" : ` called ${label}`} is mounted at ${at}`,
      );
    }
    point.members = point.members.filter((member) => !gone.includes(member));
    point.prune();
    this.#letGo(gone);
    this.#tell("unmount", point, at, call);
  }

  /** A namespace with the same mounts, in which changes can be prepared unseen. Call `clear` when it is done with. */
  draft(call: RequestContext): Namespace {
    const draft = new Namespace(this.#tree.owner, undefined, this.name);
    draft.merge(draft, this, call);
    return draft;
  }

  /**
   * A three-way merge, in one step: each path whose mounts differ between the drafts `before` and `after` gets those of
   * `after`. A mount that is there already stays the same object, so its open files notice nothing.
   */
  merge(before: Namespace, after: Namespace, call: RequestContext): void {
    const adopted = new Map<Mount, Mount>();
    const adopt = (mount: Mount): Mount => {
      const { server, root, label, addedBy, create, isExportable, bound, skipsAway } = mount;
      const point = this.#tree.root.descend(namesOf(mount.point.path));
      const source = this.#sources.get(server) ?? mount.source;
      source.isExclusive &&= mount.source.isExclusive;
      const own = adopted.get(mount) ?? point.members.find((one) => one.equals(mount)) ??
        new Mount(
          source,
          root,
          point,
          label,
          addedBy,
          create,
          isExportable,
          bound && adopt(bound),
          skipsAway,
        );
      adopted.set(mount, own);
      return own;
    };
    const changed: Point[] = [];
    const gone: Mount[] = [];
    for (const path of new Set([...before.mounts(), ...after.mounts()].map(({ path }) => path))) {
      const [old, wanted, present] = [before, after, this].map((one) =>
        one.#tree.pointAt(path)?.members ?? []
      );
      if (areEqual(old, wanted) || areEqual(present, wanted)) continue;
      const point = this.#tree.root.descend(namesOf(path));
      point.members = wanted.map(adopt);
      point.underlying = undefined;
      for (const { source, server, root } of point.members) {
        this.#sources.set(server, source);
        server.hold?.(root);
      }
      gone.push(...present);
      changed.push(point);
    }
    for (const point of changed) if (this.#tree.pointAt(point.path) === point) point.prune();
    this.#letGo(gone);
    for (const point of changed) {
      this.#tell(point.members.length > 0 ? "mount" : "unmount", point, point.path, call);
    }
  }

  /** Ends a draft: the servers may forget the directories that it mounted. */
  clear(): void {
    for (const point of this.#tree.root.mounted()) {
      for (const { server, root } of point.members.splice(0)) server.drop?.(root);
    }
  }

  /** The mount table, in the order of looking up. */
  mounts(): { path: string; members: { label: string; create: boolean; skipAway?: true }[] }[] {
    return [...this.#tree.root.mounted()].map((point) => ({
      path: point.path,
      members: point.members.map((member) => ({
        label: member.label,
        create: member.create ?? member === point.memberForNew,
        ...member.skipsAway && { skipAway: true as const },
      })),
    }));
  }

  /** The mount points, and whether they show files that this node stores: in a volume, in memory, or in a folder of the machine. */
  places(): { path: string; isStored: boolean; isOfMachine: boolean; stores: (string | undefined)[] }[] {
    return Array.from(this.#tree.root.mounted(), ({ path, members }) => {
      const stored = members.filter(({ source }) => source.isExclusive || source.origin?.kind === "store");
      return {
        path,
        isStored: stored.length > 0,
        isOfMachine: stored.some(({ source }) => !source.isExclusive),
        stores: members.map(({ source: { origin } }) => origin?.kind === "store" ? origin.store : undefined),
      };
    });
  }

  /** Checks files below `top` for the user of the call, without a trace in the audit log. */
  readCheck(top: string, call: RequestContext): ReadCheck {
    const guard = new Guard(this.#tree, this.#positions);
    return new ReadCheck(this.#tree, guard, (node) => this.server.getattr(node, undefined, call), top, call);
  }

  /** Where the whole tree of a server is shown. */
  placesOf(server: FileServer<object>): string[] {
    const isWhole = (member: Mount) => member.server === server && server.parent(member.root) === member.root;
    return [...this.#tree.root.mounted()].filter(({ members }) => members.some(isWhole)).map(({ path }) =>
      path
    );
  }

  /** Whether a server is mounted or bound somewhere. */
  uses(server: FileServer<object>): boolean {
    return this.#sources.has(server);
  }

  /** The node at an absolute path, without access checks. */
  walkPath(path: string, call: RequestContext): Promise<Node> {
    return this.#tree.walkPath(path, call);
  }

  /** The file at an absolute path, as `bind` takes it; undefined where nothing is mounted. */
  async backingAt(path: string, call: RequestContext): Promise<Backing | undefined> {
    return this.#tree.backings(await this.walkPath(path, call))[0];
  }

  /** Whether more than one directory is looked through for the names in it. */
  isUnion(node: Node): boolean {
    return this.#tree.backings(node).length > 1;
  }

  /** Whether it is a union, or has a mount point among its names. Its attributes then miss changes of its names. */
  hasMounts(node: Node): boolean {
    return this.isUnion(node) || Boolean(node.point?.children.size);
  }

  /** The members of a directory whose names the user may see. */
  listable(dir: Node, { user }: RequestContext): Backing[] {
    this.#sight.forget();
    return this.#tree.backings(dir).filter(({ mount, inner }) => this.#sight.lists(mount.node(inner), user));
  }

  /** Whether a written rule keeps the changes of that name from the user. */
  hidesChanges(dir: Node, name: string, { user }: RequestContext): boolean {
    return this.#sight.isDenied(dir, name, user);
  }

  /** The directory that has a file's name. In a union, that is one of the members. */
  holder(node: Node): Node {
    return this.#tree.holder(node);
  }

  /** The absolute path of a node, by the names that it has now. */
  path(node: Node): string {
    return this.#tree.path(node);
  }

  /** Throws EACCES where a written rule denies this for the node or, with `sibling`, for that name beside it. */
  checkRules(node: Node, action: Action, call: RequestContext, sibling?: string): void {
    this.#guard.checkRules(sibling === undefined ? node : this.#tree.holder(node), action, call, sibling);
  }

  /** Throws EACCES where the exports deny this; rules and permission bits are not looked at. */
  check(node: Node, action: Action, call: RequestContext): void {
    this.#guard.check(node, action, call);
  }

  /** Whether an export or a grant can open the node to other nodes. */
  isExportable(node: Node): boolean {
    return this.#tree.members(node).some((member) => this.#tree.exportable(member));
  }

  /** The rule by which the user may borrow the node, or EACCES. */
  checkBorrow(node: Node, isExclusive: boolean, call: RequestContext): MaybePromise<string> {
    return this.#guard.borrow(node, isExclusive, call);
  }

  /** Whether a name in a directory may lead to another mount than the one that the directory is of. */
  maySwitch(dir: Node, name: string): boolean {
    if (!dir.point) return false;
    const { backings, children } = dir.point;
    return children.has(name) || backings.length !== 1 || backings[0].mount.isExportable !== true;
  }

  /** Reports that the subtree at a path was restored to an earlier state. */
  async restored(path: string, call: RequestContext): Promise<void> {
    this.#sight.forget();
    if (!this.events.isWatched) return;
    this.events.invalidate({});
    // A restore removes the journal of a database.
    const node = await ignoreErrno(["ENOENT"], this.walkPath(path, call));
    const dir = node ? this.#tree.holder(node) : await this.walkPath(joinPath(path, ".."), call);
    const change: ChangeEvent = { event: "restore", path, user: call.user.name };
    this.events.tell(change, (reader) => this.#sight.lists(dir, reader) ? change : undefined);
  }

  /** Reports changes that no client of this node made, such as those from another replica. */
  async changed(changes: readonly ChangeEvent[], call: RequestContext): Promise<void> {
    this.#sight.forget();
    const directories = new Map<string, Node | undefined>();
    /** If the parent directory is gone too, only the owner sees the event. */
    const above = async (path: string) => {
      const name = path.slice(0, path.lastIndexOf("/")) || "/";
      if (!directories.has(name)) {
        directories.set(name, await this.walkPath(name, call).catch(() => undefined));
      }
      return directories.get(name);
    };
    for (const change of changes) {
      if (!this.events.isWatched) return;
      const { path, from, user } = change;
      const to = await above(path);
      const before = from === undefined ? undefined : await above(from);
      this.#invalidate(
        to,
        path,
        change.event === "create" || change.event === "rename" ? { isNew: true } : {},
      );
      if (from !== undefined) this.#invalidate(before, from, { isMoved: true });
      const sees = (dir: Node | undefined, at: string, reader: User) =>
        dir !== undefined && this.#sight.shows(dir, at.slice(at.lastIndexOf("/") + 1), reader);
      this.events.tell(change, (reader) => {
        if (from === undefined || sees(before, from, reader)) {
          if (sees(to, path, reader)) return change;
          return from === undefined ? undefined : { event: "remove", path: from, user };
        }
        return sees(to, path, reader) ? { event: "create", path, user } : undefined;
      });
    }
  }

  #invalidate(dir: Node | undefined, path: string, how: Invalidation): void {
    const name = path.slice(path.lastIndexOf("/") + 1);
    if (dir) this.events.invalidate({ dir: this.server.qid(dir).path, name, ...how });
    // The directory was moved meanwhile, and a mount would go on believing that it lacks the name.
    else if (how.isNew) this.events.invalidate({});
  }

  #letGo(gone: readonly Mount[]): void {
    const used = new Set(
      [...this.#tree.root.mounted()].flatMap(({ members }) => members.map(({ source }) => source)),
    );
    for (const { source, root } of gone) {
      source.server.drop?.(root);
      if (!used.has(source) && this.#sources.delete(source.server)) this.onUnused(source.server);
    }
  }

  async #add(
    shown: readonly Shown[],
    at: string,
    options: MountOptions,
    call: RequestContext,
  ): Promise<void> {
    const names = namesOf(at);
    const underlying = await this.#underlying(names, call);
    const point = this.#tree.root.descend(names);
    point.underlying ??= underlying;
    const order = options.order ?? "replace";
    const mounts = shown.map(({ source, root, bound, options }) => {
      const create = options.create ?? (order === "replace" ? undefined : false);
      const isExportable = bound ? bound.isExportable : options.isExportable ?? false;
      source.server.hold?.(root);
      return new Mount(
        source,
        root,
        point,
        options.label,
        call.user,
        create,
        isExportable,
        bound,
        options.skipAway,
      );
    });
    if (options.replaces) {
      const old = point.members.find(({ server }) => server === options.replaces);
      point.members = point.members.flatMap((member) => member === old ? mounts : [member]);
      // The old member may have been unmounted meanwhile.
      point.prune();
      this.#letGo(old ? [old] : mounts);
    } else if (order === "replace") {
      const before = point.members;
      point.members = mounts;
      this.#letGo(before);
    } else {
      // A union starts with what is there already.
      if (point.members.length === 0 && point.underlying) {
        const { mount: under, inner } = point.underlying;
        point.members = [
          new Mount(under.source, inner, point, at, under.addedBy, undefined, under.isExportable, under),
        ];
        under.server.hold?.(inner);
      }
      point.members = order === "before" ? [...mounts, ...point.members] : [...point.members, ...mounts];
    }
    this.#tell("mount", point, at, call);
  }

  #tell(event: "mount" | "unmount", point: Point, path: string, { user }: RequestContext): void {
    const change: ChangeEvent = { event, path, user: user.name };
    const dir = point.parent?.node ?? point.node;
    this.#positions.mountsChanged();
    this.remounted.emit(point.path);
    this.events.invalidate({});
    this.#sight.forget();
    this.events.tell(change, (reader) => this.#sight.lists(dir, reader) ? change : undefined);
  }

  /** The file at a path before anything is mounted on it, if there is one. */
  async #underlying(names: readonly string[], call: RequestContext): Promise<Backing | undefined> {
    try {
      return await this.backingAt("/" + names.join("/"), call);
    } catch {
      // A broken or absent server must not prevent a mount over it, and with that the node's start.
      return undefined;
    }
  }
}

function areEqual(some: readonly Mount[], others: readonly Mount[]): boolean {
  return some.length === others.length && some.every((mount, i) => mount.equals(others[i]));
}

/** A directory of a source that a mount or bind adds to the tree. */
interface Shown {
  readonly source: Source;
  readonly root: object;
  readonly bound?: Mount;
  readonly options: MountOptions;
}

/** How a bind shows one member of a union: new files go to the same member as there, and the same ones may be away. */
function optionsOfMember(member: Mount, options: MountOptions): MountOptions {
  const create = member === member.point.memberForNew ? options.create : false;
  return { ...options, create, skipAway: options.skipAway || member.skipsAway };
}
