import {
  type Attr,
  type Entry,
  Errno,
  errnoOf,
  type FileServer,
  type Invalidation,
  NineError,
  O,
  Qt,
  type RequestContext,
  type U64,
} from "../../../9p/mod.ts";
import {
  isRefusal,
  parseWatchRequest,
  WatchClient,
  type WatchedFile,
  WATCHES_MAX,
  type WatchReport,
} from "../../../9p/watches/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { namesIn, namesOf, type Namespace } from "../../../namespace/mod.ts";

type Server = FileServer<object>;
type Node = Parameters<Namespace["path"]>[0];

/** The trees of other nodes. */
export interface RemoteTrees {
  readonly remotes: ReadonlyMap<Server, unknown>;
  /** Makes the cache of such a tree ask before it answers again. */
  outdateCache(remote: Server): void;
}

interface Watch {
  readonly id: number;
  readonly path: string;
  /** Set while this node has the directory, which is held so that inotify goes on watching it. */
  node?: Node;
  /** The qid.paths of its members that the reader may list. */
  members: readonly U64[];
  /** The `nameKey` of each of them, by which its removal is reported. */
  names: readonly string[];
  /** Set while another node has it. */
  relay?: WatchClient;
  /** The names that are still to be reported; undefined if the whole directory is. */
  changes: Map<string, { isNew: boolean; isKnown: boolean }> | undefined;
}

/** Changes are gathered for this long, so that a long write does not cost a report for each block. */
const GATHER_MS = 20;
/** Beyond this many unreported names, a directory is listed again instead. */
const CHANGES_MAX = 65_536;
const PAGE_ENTRIES = 256;
/** Another node's directories that are looked up at a time. */
const WORKERS_MAX = 8;

/**
 * Serves one open `/log/watch`. Names and attributes are read with the reader's rights when they are reported, so the reader
 * learns nothing that it could not ask for. A watch on another node's directory is passed on to that node.
 */
export class DirectoryWatches {
  readonly #watches = new Map<number, Watch>();
  /** By each of a watch's `members` and `names`. */
  readonly #byKey = new Map<U64 | string, Set<Watch>>();
  readonly #relays = new Map<Server, WatchClient>();
  readonly #due = new Set<Watch>();
  readonly #busy = new Set<number>();
  readonly #closing = new AbortController();
  readonly #call: RequestContext;
  readonly #unlisten: () => void;
  #changeCount = 0;
  #workers = 0;

  /** `send` resolves when the reader has room for more. */
  constructor(
    readonly namespace: Namespace,
    readonly trees: RemoteTrees,
    { user, session }: RequestContext,
    readonly send: (reports: readonly WatchReport[]) => Promise<void>,
  ) {
    this.#call = { user, session, signal: this.#closing.signal };
    this.#unlisten = namespace.events.listenForCache((change, origin) => this.#changed(change, origin));
  }

  /** Takes lines with a `WatchRequest` each. */
  write(data: Uint8Array): void {
    const requests = new TextDecoder().decode(data).split("\n").filter(Boolean).map(parseWatchRequest);
    for (const { id, path } of requests) {
      this.#end(this.#watches.get(id));
      if (path === undefined) continue;
      if (this.#watches.size >= WATCHES_MAX) {
        throw new NineError("ENOSPC", `One reader may watch ${WATCHES_MAX} directories: end some watches`);
      }
      const watch: Watch = { id, path, members: [], names: [], changes: undefined };
      this.#watches.set(id, watch);
      this.#schedule(watch);
    }
  }

  close(): void {
    this.#closing.abort();
    for (const watch of this.#watches.values()) this.#end(watch);
    this.#unlisten();
  }

  /** Whether the reader is a mount, which hears of this node's changes by invalidations. */
  get #readsInvalidations(): boolean {
    const { session } = this.#call;
    return session !== undefined && this.namespace.events.isCaching(session);
  }

  #changed({ file, dir, name, isNew = false }: Invalidation, origin: object | undefined): void {
    if ((file ?? dir) === undefined) {
      for (const watch of this.#watches.values()) this.#listAgain(watch);
    }
    if (dir === undefined || name === undefined) return;
    for (const watch of this.#byKey.get(nameKey(dir, name)) ?? []) this.#schedule(watch);
    for (const watch of this.#byKey.get(dir) ?? []) {
      if (this.#changeCount >= CHANGES_MAX) this.#listAgain(watch);
      if (!watch.changes) continue;
      const isKnown = origin !== undefined && origin === this.#call.session || this.#readsInvalidations;
      const before = watch.changes.get(name);
      if (!before) this.#changeCount++;
      watch.changes.set(name, {
        isNew: isNew && !isKnown || before?.isNew === true,
        isKnown: isKnown && before?.isKnown !== false,
      });
      this.#schedule(watch);
    }
  }

  #listAgain(watch: Watch): void {
    this.#takeChanges(watch, undefined);
    this.#schedule(watch);
  }

  #takeChanges(watch: Watch, next: Watch["changes"]): Watch["changes"] {
    const { changes } = watch;
    this.#changeCount -= changes?.size ?? 0;
    watch.changes = next;
    return changes;
  }

  #schedule(watch: Watch): void {
    this.#due.add(watch);
    if (this.#workers < WORKERS_MAX) this.#work();
  }

  /** The reports of one watch keep their order, so only one worker has it at a time. */
  async #work(): Promise<void> {
    this.#workers++;
    await pause(GATHER_MS, this.#closing.signal);
    const slice = new Slice();
    for (let watch; (watch = this.#due.values().find(({ id }) => !this.#busy.has(id)));) {
      this.#due.delete(watch);
      this.#busy.add(watch.id);
      try {
        await this.#report(watch);
      } catch (thrown) {
        if (this.#end(watch)) {
          await this.send([{ id: watch.id, kind: "ended", isRefused: isRefusal(thrown) }]);
        }
      }
      if (this.#due.has(watch)) await pause(GATHER_MS, this.#closing.signal);
      this.#busy.delete(watch.id);
      await slice.yieldIfDue();
    }
    this.#workers--;
  }

  /** Looks the path up anew each time: the directory may have been moved to where the reader has no rights. */
  async #report(watch: Watch): Promise<void> {
    const { namespace } = this;
    const { server, events } = namespace;
    let node = await server.attach("", this.#call);
    for (const name of namesOf(watch.path)) node = await server.walk(node, name, this.#call);
    if (this.#watches.get(watch.id) !== watch) return;
    const backings = server.qid(node).type & Qt.DIR ? namespace.listable(node, this.#call) : [];
    if (backings.length === 0) throw new NineError("EACCES", `${watch.path} cannot be listed`);
    const changes = this.#takeChanges(watch, new Map());
    const [{ mount, inner }] = backings;
    if (backings.length === 1 && this.trees.remotes.has(mount.server)) {
      if (!mount.server.hasGlobalQids) throw new NineError("ENOENT", "Only a node reports changes");
      const relay = this.#relayTo(mount.server);
      if (watch.relay !== relay) this.#detach(watch);
      watch.relay = relay;
      return relay.watch(watch.id, `/${namesIn(mount.server, inner).join("/")}`);
    }
    const members = backings.map(({ mount, inner }) => mount.source.path(mount.server.qid(inner).path));
    if (changes && watch.node === node && members.join() === watch.members.join()) {
      return await this.#reportChanges(watch.id, node, changes);
    }
    const names = backings.map(({ mount: { source, server }, inner }) =>
      nameKey(source.path(server.qid(server.parent(inner)).path), server.name(inner))
    );
    this.#attach(watch, node, members, names);
    for (const { mount, inner } of backings) {
      for (const dir of [inner, mount.server.parent(inner)]) await mount.source.watch?.(dir, events.watcher!);
    }
    await this.#list(watch.id, node);
  }

  async #reportChanges(id: number, dir: Node, changes: NonNullable<Watch["changes"]>): Promise<void> {
    const { server } = this.namespace;
    const slice = new Slice();
    for (const [name, how] of changes) {
      if (isMountPoint(dir, name) || this.namespace.hidesChanges(dir, name, this.#call)) continue;
      let found: WatchedFile | undefined;
      try {
        const node = await server.walk(dir, name, this.#call);
        found = watchedFile(await server.getattr(node, undefined, this.#call));
      } catch (thrown) {
        if (errnoOf(thrown) === Errno.EACCES) continue;
        if (errnoOf(thrown) !== Errno.ENOENT && errnoOf(thrown) !== Errno.ESTALE) throw thrown;
      }
      await this.send([{ id, kind: "change", name, found, ...how }]);
      await slice.yieldIfDue();
    }
  }

  async #list(id: number, dir: Node): Promise<void> {
    const { server } = this.namespace;
    const handle = await server.open!(dir, O.RDONLY, this.#call);
    const slice = new Slice();
    try {
      for (let cookie: Entry["cookie"] = 0;;) {
        this.#closing.signal.throwIfAborted();
        const entries: Entry[] = await server.list!(dir, handle, cookie, PAGE_ENTRIES, true, this.#call);
        if (entries.length === 0) break;
        cookie = entries.at(-1)!.cookie;
        const reports: WatchReport[] = [];
        for (const { name, attr } of entries) {
          if (attr && await this.#shows(dir, name)) reports.push(entryReport(id, name, attr));
        }
        await this.send(reports);
        await slice.yieldIfDue();
      }
    } finally {
      await server.close?.(dir, handle, this.#call);
    }
    await this.send([{ id, kind: "listed" }]);
  }

  /** The listing of a union also has the names of members that are not exported. */
  async #shows(dir: Node, name: string): Promise<boolean> {
    const { namespace } = this;
    if (isMountPoint(dir, name) || namespace.hidesChanges(dir, name, this.#call)) return false;
    if (!namespace.isUnion(dir)) return true;
    try {
      namespace.check(await namespace.server.walk(dir, name, this.#call), "walk", this.#call);
      return true;
    } catch {
      // A check that fails, for whatever reason, allows nothing.
      return false;
    }
  }

  #relayTo(remote: Server): WatchClient {
    return this.#relays.getOrInsertComputed(
      remote,
      () =>
        new WatchClient(remote, this.#call.user, (reports) => {
          // A program that gets an event must find the change, also if the lease's revocation is still on its way.
          this.trees.outdateCache(remote);
          for (const { id, kind } of reports) if (kind === "ended") this.#end(this.#watches.get(id));
          // To the other node, all clients of this one are the reader itself.
          const isMount = this.#readsInvalidations;
          return this.send(
            reports.map((one) => one.kind !== "change" || isMount ? one : { ...one, isKnown: false }),
          );
        }),
    );
  }

  #attach(watch: Watch, node: Node, members: readonly U64[], names: readonly string[]): void {
    this.namespace.server.hold?.(node);
    this.#detach(watch);
    watch.node = node;
    watch.members = members;
    watch.names = names;
    for (const key of [...members, ...names]) this.#byKey.getOrInsert(key, new Set()).add(watch);
  }

  #detach(watch: Watch): void {
    for (const key of [...watch.members, ...watch.names]) {
      const others = this.#byKey.get(key);
      others?.delete(watch);
      if (others?.size === 0) this.#byKey.delete(key);
    }
    if (watch.node) this.namespace.server.drop?.(watch.node);
    watch.relay?.unwatch(watch.id);
    watch.members = watch.names = [];
    watch.node = watch.relay = undefined;
  }

  /** Returns whether the watch was in force. */
  #end(watch: Watch | undefined): boolean {
    if (!watch || this.#watches.get(watch.id) !== watch) return false;
    this.#watches.delete(watch.id);
    this.#due.delete(watch);
    this.#takeChanges(watch, undefined);
    this.#detach(watch);
    return true;
  }
}

function nameKey(dir: U64, name: string): string {
  return `${dir}/${name}`;
}

/** What is mounted there may be hidden from the reader, and hides the changes below it. */
function isMountPoint(dir: Node, name: string): boolean {
  return Boolean(dir.point?.children.get(name)?.members.length);
}

function watchedFile({ qid, size, mode, mtimeSec, mtimeNsec, ctimeSec, ctimeNsec }: Attr): WatchedFile {
  const isDirectory = (qid.type & Qt.DIR) !== 0;
  const facts = [size, mode, mtimeSec, mtimeNsec, ctimeSec, ctimeNsec];
  const stamp = isDirectory ? "" : facts.map((number) => number.toString(36)).join(" ");
  return { file: Number(qid.path), isDirectory, stamp };
}

function entryReport(id: number, name: string, attr: Attr): WatchReport {
  const ageMs = (sec: number, nsec: number) => Math.floor(Date.now() - sec * 1000 - nsec / 1e6);
  return {
    id,
    kind: "entry",
    name,
    found: watchedFile(attr),
    changedMsAgo: ageMs(attr.ctimeSec, attr.ctimeNsec),
    bornMsAgo: ageMs(attr.btimeSec, attr.btimeNsec),
  };
}
