import {
  type Attr,
  type MaybePromise,
  NineError,
  pathOfText,
  plainAttr,
  type Qid,
  Qt,
  type RequestContext,
  S,
} from "../../9p/mod.ts";
import type { WantedServer } from "../../node/config/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { untrusted } from "./untrusted.ts";
import type { Server, ServiceContext } from "../../node/service/declaration.ts";
import { isUnscopedOwner } from "../../node/users/mod.ts";

export interface ServerTreeOptions {
  readonly name: string;
  readonly owned: ServiceContext["owned"];
  entry(): WantedServer;
  hangMs(): number;
  isServing(): boolean;
  isStarting(): boolean;
  whenServing(signal: AbortSignal): MaybePromise<void>;
  onHung(reason: string): void;
}

/** How long the attributes of the root may take. A listing of the folder above waits for them. */
const ROOT_WAIT_MS = 1000;
/** A lookup that is unanswered for so many times `hangMs` shows a hang, even if the server answers other requests. */
const LOOKUP_HANGS = 3;
/** Entries of a listing whose attributes are asked for together. */
const LOOKED_UP_MAX = 128;

/**
 * The files of a hosted server as the namespace mounts them. The root exists without a process. Every other request waits
 * until the server runs, and starts it if it rests.
 */
export class ServerTree {
  readonly server: Server;
  readonly #inner: Server;
  readonly #options: ServerTreeOptions;
  readonly #root = {};
  readonly #rootPath: number;
  #innerRoot: object | undefined;
  #rootAttr: Attr | undefined;
  /** Requests under way and open files. */
  #uses = 0;
  #usedAtMs = performance.now();
  /** Requests that no server may take long over, the oldest first. Opens, reads and writes may wait without end. */
  readonly #lookups = new Set<{ readonly verb: string; readonly sinceMs: number }>();
  #lookupTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(remote: Server, options: ServerTreeOptions) {
    this.#inner = untrusted(remote, options.entry);
    this.#options = options;
    this.#rootPath = pathOfText(`the root of ${options.name}`);
    this.server = this.#serve();
  }

  /** How long it has had no request and no open file. */
  get idleMs(): number {
    return this.#uses > 0 ? 0 : performance.now() - this.#usedAtMs;
  }

  close(): void {
    clearTimeout(this.#lookupTimer);
  }

  #serve(): Server {
    const inner = this.#inner as Required<Server>;
    const root = this.#root;
    const own = (node: object) => node === root ? this.#innerRoot! : node;
    const on = this.#on.bind(this);
    return {
      attach: () => root,
      qid: (node) => node === root ? this.#rootQid() : inner.qid(node),
      name: (node) => node === root ? "/" : inner.name(node),
      parent: (node) => node === root || inner.parent(node) === this.#innerRoot ? root : inner.parent(node),
      hold: (node) => node === root ? undefined : inner.hold(node),
      drop: (node) => node === root ? undefined : inner.drop(node),
      walk: (dir, name, call) => on(call, () => inner.walk(own(dir), name, call), "walk"),
      getattr: (node, handle, call) =>
        node === root
          ? this.#getRootAttr(call)
          : on(call, () => inner.getattr(node, handle, call), "getattr"),
      setattr: (node, change, handle, call) => on(call, () => inner.setattr(own(node), change, handle, call)),
      open: (node, flags, call) =>
        on(call, async () => this.#opened(await inner.open(own(node), flags, call))),
      create: (dir, name, what, flags, call) =>
        on(call, async () => this.#opened(await inner.create(own(dir), name, what, flags, call))),
      make: (dir, name, what, call) => on(call, () => inner.make(own(dir), name, what, call)),
      close: async (node, handle, call) => {
        try {
          await inner.close(own(node), handle, call);
        } finally {
          this.#done();
        }
      },
      read: (node, handle, offset, into, call) => {
        // `into` and `data` die when these functions return.
        const place = this.#options.isServing() ? into : new Uint8Array(into.byteLength);
        return on(call, () => inner.read(own(node), handle, offset, place, call) as Promise<Uint8Array>);
      },
      write: (node, handle, offset, data, call) => {
        const bytes = this.#options.isServing() ? data : data.slice();
        return on(call, () => inner.write(own(node), handle, offset, bytes, call));
      },
      list: (dir, handle, cookie, max, withAttr, call) =>
        on(call, async () => {
          const entries = await inner.list(own(dir), handle, cookie, max, withAttr, call);
          if (!withAttr) return entries;
          // All at once: the caller would ask for one after the other, with two round trips each.
          return await Promise.all(
            entries.slice(0, Math.min(max, LOOKED_UP_MAX)).map(async (entry) => {
              try {
                entry.attr ??= await inner.getattr(
                  await inner.walk(own(dir), entry.name, call),
                  undefined,
                  call,
                );
              } catch {
                // The caller asks again, and knows what a failure means.
              }
              return entry;
            }),
          );
        }, "listing"),
      fsync: (node, handle, dataOnly, call) => on(call, () => inner.fsync(own(node), handle, dataOnly, call)),
      // Only this node reaches the server, so the node keeps the locks. They then outlast a restart.
      remove: (node, call) => on(call, () => inner.remove(own(node), call)),
      rename: (node, dir, name, noReplace, call) =>
        on(call, () => inner.rename(own(node), own(dir), name, noReplace, call)),
      link: (node, dir, name, call) => on(call, () => inner.link(own(node), own(dir), name, call)),
      readlink: (node, call) => on(call, () => inner.readlink(own(node), call), "readlink"),
      statfs: (node, call) => on(call, () => inner.statfs(own(node), call), "statfs"),
      getxattr: (node, name, call) => on(call, () => inner.getxattr(own(node), name, call), "getxattr"),
      listxattr: (node, call) => on(call, () => inner.listxattr(own(node), call), "listxattr"),
      setxattr: (node, name, value, flags, call) =>
        on(call, () => inner.setxattr(own(node), name, value, flags, call)),
    };
  }

  /** Runs a request once the server serves; at once if it does. `lookup` names a request that must not take long. */
  async #on<T>(call: RequestContext, request: () => MaybePromise<T>, lookup?: string): Promise<T> {
    this.#uses++;
    let unwatch: (() => void) | undefined;
    try {
      if (!this.#options.isServing()) await this.#untilServing(call);
      if (this.#innerRoot === undefined) {
        unwatch = this.#watch("getattr");
        this.#innerRoot = await this.#inner.attach("", call);
        unwatch();
      }
      if (lookup) unwatch = this.#watch(lookup);
      return await request();
    } finally {
      unwatch?.();
      this.#done();
    }
  }

  /** The reason of a failed start may quote an exception, which only the owner may see. */
  async #untilServing({ signal, user }: RequestContext): Promise<void> {
    try {
      await this.#options.whenServing(signal);
    } catch (thrown) {
      if (signal.aborted || isUnscopedOwner(user)) throw thrown;
      const { name } = this.#options;
      throw new NineError(
        "ENOTCONN",
        `The server ${name} is not running: lux9 status tells the node's owner why`,
      );
    }
  }

  #opened<T>(result: T): T {
    this.#uses++;
    return result;
  }

  #done(): void {
    if (--this.#uses === 0) this.#usedAtMs = performance.now();
  }

  #watch(verb: string): () => void {
    const lookup = { verb, sinceMs: performance.now() };
    this.#lookups.add(lookup);
    if (this.#lookupTimer === undefined) this.#checkLookups();
    return () => this.#lookups.delete(lookup);
  }

  #checkLookups(): void {
    this.#lookupTimer = undefined;
    const [oldest] = this.#lookups;
    if (oldest === undefined) return;
    const limitMs = LOOKUP_HANGS * this.#options.hangMs();
    let leftMs = oldest.sinceMs + limitMs - performance.now();
    if (leftMs <= 0) {
      // The request is sent again to the next instance, a few times.
      if (this.#options.isServing()) this.#options.onHung(`hung: a ${oldest.verb} took ${limitMs / 1000} s`);
      leftMs = limitMs;
    }
    this.#lookupTimer = setTimeout(() => this.#checkLookups(), leftMs);
  }

  #rootQid(): Qid {
    const version = this.#innerRoot === undefined ? 0 : this.#inner.qid(this.#innerRoot).version;
    return { type: Qt.DIR, version, path: this.#rootPath };
  }

  /** The last known attributes, if the server rests or is slow. Only the owner gets by without any: the guard judges others by them. */
  async #getRootAttr(call: RequestContext): Promise<Attr> {
    const { isServing, isStarting, owned } = this.#options;
    const mustAsk = this.#rootAttr === undefined && call.user.standing !== "owner";
    if (mustAsk || isServing() || isStarting()) {
      // The request may outlive the call.
      const own = { user: call.user, signal: mustAsk ? call.signal : new AbortController().signal };
      const asking = this.#on(own, async () => {
        this.#rootAttr = await this.#inner.getattr(this.#innerRoot!, undefined, own);
      }, "getattr");
      await (mustAsk ? asking : within(ROOT_WAIT_MS, asking.catch(() => {})));
    }
    const attr = this.#rootAttr ?? plainAttr(this.#rootQid(), 0o755, owned.uid, owned.gid);
    return { ...attr, qid: this.#rootQid(), mode: S.IFDIR | attr.mode & 0o7777 };
  }
}
