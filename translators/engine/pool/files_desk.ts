/** The main isolate's side of remote_files.ts: the trees that one run was given, and what it holds in them. */
import {
  canWrite,
  checkNewName,
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  type RequestContext,
  then,
} from "../../../9p/mod.ts";
import { always, recover } from "../../../lib/async/maybe_promise.ts";
import { DATA_BYTES_MAX, type FileOp, LIST_MAX, type NodeCard } from "../protocol/remote_files.ts";
import type { Preopen } from "../run.ts";
import type { RunOrder } from "../protocol/messages.ts";

/** Nodes that a run has walked to and does not hold: the oldest is forgotten. */
const PASSING_MAX = 4096;
const HELD_MAX = 65_536;
const HANDLES_MAX = 4096;

interface KnownNode {
  readonly id: number;
  readonly tree: PreopenedTree;
  readonly node: unknown;
  held: number;
}

interface PreopenedTree {
  // deno-lint-ignore no-explicit-any -- a file server's nodes and handles are its own.
  readonly server: FileServer<any, any>;
  readonly call: RequestContext;
  readonly writable: boolean;
  readonly ids: Map<unknown, KnownNode>;
}

interface Handle {
  readonly node: KnownNode;
  readonly handle: unknown;
}

export interface Reply {
  value?: unknown;
  raw?: Uint8Array;
}

export class FilesDesk {
  readonly #nodes = new Map<number, KnownNode>();
  readonly #handles = new Map<number, Handle>();
  /** Ids in the order of their last walk. */
  readonly #passing = new Set<number>();
  #lastId = 0;
  #lastHandle = 0;
  /** One chunk, for servers that answer at once. */
  #scratch: Uint8Array | undefined;

  /** The roots, in the order of the preopens, and which of them are of one server. */
  admit(preopens: readonly Preopen[]): RunOrder["preopens"] {
    const servers: unknown[] = [];
    return preopens.map(({ server, root, writable, call, guestPath }) => {
      if (!servers.includes(server)) servers.push(server);
      // A tree of its own for each preopen: rights belong to the way by which a file was reached.
      const known = this.#intern({ server, call, writable, ids: new Map() }, root);
      this.#hold(known);
      return { card: cardOf(known), guestPath, writable, server: servers.indexOf(server) };
    });
  }

  /** Closes and drops everything, ignoring errors. */
  close(): void {
    // The run has ended, so no guest is left to hear of a failure.
    for (const handle of [...this.#handles.keys()]) recover(() => this.#close(handle), () => {});
    for (const known of this.#nodes.values()) recover(() => known.tree.server.drop?.(known.node), () => {});
    this.#nodes.clear();
    this.#passing.clear();
  }

  answer(ask: FileOp): MaybePromise<Reply> {
    const known = this.#node(ask.node);
    const { node, tree } = known;
    const { server, call } = tree;
    switch (ask.op) {
      case "hold":
        this.#hold(known);
        return {};
      case "drop":
        this.#drop(known);
        return {};
      case "walk":
        checkNewName(ask.name);
        return then(server.walk(node, ask.name, call), (child) => this.#card(tree, child));
      case "getattr":
        return asValue(server.getattr(node, this.#handle(known, ask.handle), call));
      case "setattr":
        this.#mayWrite(tree);
        need(server, "setattr", "cannot change attributes");
        return done(server.setattr(node, ask.change, this.#handle(known, ask.handle), call));
      case "open":
        if (canWrite(ask.flags) || ask.flags & O.TRUNC) this.#mayWrite(tree);
        this.#mayOpen();
        return then(
          server.open?.(node, ask.flags, call),
          (handle) => ({ value: this.#newHandle(known, handle) }),
        );
      case "create":
        this.#mayWrite(tree);
        this.#mayOpen();
        checkNewName(ask.name);
        need(server, "create", "cannot make files");
        return then(
          server.create(node, ask.name, ask.what, ask.flags, call),
          (created) => {
            const made = this.#intern(tree, created.node);
            return { value: { ...cardOf(made), handle: this.#newHandle(made, created.handle) } };
          },
        );
      case "make":
        this.#mayWrite(tree);
        checkNewName(ask.name);
        need(server, "make", "cannot make directories");
        return then(server.make(node, ask.name, ask.what, call), (made) => this.#card(tree, made));
      case "close":
        return done(this.#close(ask.handle));
      case "read":
        return this.#read(known, ask.handle, ask.offset, Math.min(ask.count, DATA_BYTES_MAX));
      case "write": {
        this.#mayWrite(tree);
        const handle = this.#handle(known, ask.handle);
        need(server, "write", "cannot write data");
        return asValue(server.write(node, handle, ask.offset, ask.data, call));
      }
      case "list": {
        const handle = this.#handle(known, ask.handle);
        const max = Math.min(ask.max, LIST_MAX);
        need(server, "list", "cannot list directories");
        return then(
          server.list(node, handle, ask.cookie, max, ask.withAttr, call),
          (entries) => ({ value: entries.slice(0, LIST_MAX) }),
        );
      }
      case "fsync":
        return done(server.fsync?.(node, this.#handle(known, ask.handle), ask.dataOnly, call));
      case "remove":
        this.#mayWrite(tree);
        need(server, "remove", "cannot remove files");
        return done(server.remove(node, call));
      case "rename": {
        this.#mayWrite(tree);
        checkNewName(ask.name);
        const dir = this.#sameTree(known, ask.dir);
        need(server, "rename", "cannot rename files");
        return done(server.rename(node, dir, ask.name, ask.noReplace, call));
      }
      case "link": {
        this.#mayWrite(tree);
        checkNewName(ask.name);
        need(server, "link", "cannot make links");
        return done(server.link(node, this.#sameTree(known, ask.dir), ask.name, call));
      }
      case "readlink":
        need(server, "readlink", "has no links");
        return asValue(server.readlink(node, call));
      case "statfs":
        need(server, "statfs", "cannot report its free space");
        return asValue(server.statfs(node, call));
    }
  }

  #read(known: KnownNode, handle: number, offset: number, count: number): MaybePromise<Reply> {
    const { server, call } = known.tree;
    this.#scratch ??= new Uint8Array(DATA_BYTES_MAX);
    const into = this.#scratch.subarray(0, count);
    need(server, "read", "has no data");
    const read = server.read(known.node, this.#handle(known, handle), offset, into, call);
    return typeof read === "number" ? { raw: into.subarray(0, read) } : read.then((raw) => ({ raw }));
  }

  #mayWrite(tree: PreopenedTree): void {
    if (!tree.writable) throw new NineError("EROFS", "The directory was granted for reading only");
  }

  #mayOpen(): void {
    if (this.#handles.size < HANDLES_MAX) return;
    throw new NineError("EMFILE", `A run has ${HANDLES_MAX} files open, which is the limit`);
  }

  #sameTree(known: KnownNode, dir: number): unknown {
    const other = this.#node(dir);
    if (other.tree.server !== known.tree.server) {
      throw new NineError("EXDEV", "The two directories are on different servers");
    }
    this.#mayWrite(other.tree);
    return other.node;
  }

  #node(id: number): KnownNode {
    const known = this.#nodes.get(id);
    if (known === undefined) throw new NineError("ESTALE", `The run has released node ${id}`);
    return known;
  }

  #card(tree: PreopenedTree, node: unknown): Reply {
    return { value: cardOf(this.#intern(tree, node)) };
  }

  /** The node's number; it is held for the run as long as the number is known. */
  #intern(tree: PreopenedTree, node: unknown): KnownNode {
    let known = tree.ids.get(node);
    if (known === undefined) {
      if (this.#nodes.size >= HELD_MAX) {
        throw new NineError("ENFILE", `A run holds ${HELD_MAX} files, which is the limit`);
      }
      known = { id: ++this.#lastId, tree, node, held: 0 };
      tree.ids.set(node, known);
      this.#nodes.set(known.id, known);
      tree.server.hold?.(node);
    }
    if (known.held === 0) {
      this.#passing.delete(known.id);
      this.#passing.add(known.id);
      if (this.#passing.size > PASSING_MAX) this.#forgetOldest();
    }
    return known;
  }

  #forgetOldest(): void {
    const [id] = this.#passing;
    this.#passing.delete(id);
    this.#forget(this.#nodes.get(id)!);
  }

  #forget(known: KnownNode): void {
    this.#nodes.delete(known.id);
    known.tree.ids.delete(known.node);
    known.tree.server.drop?.(known.node);
  }

  #hold(known: KnownNode): void {
    known.held++;
    this.#passing.delete(known.id);
  }

  #drop(known: KnownNode): void {
    if (known.held > 0 && --known.held === 0) this.#forget(known);
  }

  #newHandle(node: KnownNode, handle: unknown): number {
    this.#handles.set(++this.#lastHandle, { node, handle });
    // Open files keep their node, whatever becomes of the number of the node.
    node.tree.server.hold?.(node.node);
    return this.#lastHandle;
  }

  #handle(known: KnownNode, id: number | undefined): unknown {
    if (id === undefined) return undefined;
    const open = this.#handles.get(id);
    if (open?.node !== known) {
      throw new NineError("EBADF", `The run has no open file ${id} of node ${known.id}`);
    }
    return open.handle;
  }

  #close(id: number): MaybePromise<void> {
    const open = this.#handles.get(id);
    if (open === undefined) throw new NineError("EBADF", `The run has no open file ${id}`);
    this.#handles.delete(id);
    const { server, call } = open.node.tree;
    const { node } = open.node;
    return always(() => server.close?.(node, open.handle, call), () => server.drop?.(node));
  }
}

function cardOf({ id, tree, node }: KnownNode): NodeCard {
  return { node: id, qid: tree.server.qid(node), name: tree.server.name(node) };
}

function need<K extends keyof PreopenedTree["server"]>(
  server: PreopenedTree["server"],
  method: K,
  what: string,
): asserts server is PreopenedTree["server"] & Required<Pick<PreopenedTree["server"], K>> {
  if (server[method] === undefined) throw new NineError("EOPNOTSUPP", `The file server ${what}`);
}

function asValue(value: MaybePromise<unknown>): MaybePromise<Reply> {
  return then(value, (value) => ({ value }));
}

function done(value: MaybePromise<void>): MaybePromise<Reply> {
  return then(value, () => ({}));
}
