import {
  type Attr,
  canWrite,
  type Context,
  type Entry,
  MESSAGES_XATTR,
  NineError,
  plainAttr,
  type Qid,
  Qt,
  quoteWord,
  READS_XATTR,
  S,
  type SwappableServer,
} from "lux9";
import type { Queues, Status } from "./queues.ts";
import { type Position, Reader } from "./reader.ts";
import type { Priority, Queue } from "./store.ts";

/** The kinds of nodes and their modes. A read consumes, so only the owner may read messages unless a policy allows more. */
const MODES = {
  "root": S.IFDIR | 0o755,
  "queue": S.IFDIR | 0o755,
  "send": S.IFREG | 0o644,
  "send-high": S.IFREG | 0o644,
  "send-low": S.IFREG | 0o644,
  "receive": S.IFREG | 0o400,
  "drain": S.IFREG | 0o400,
  "next": S.IFREG | 0o400,
  "ctl": S.IFREG | 0o644,
  "status": S.IFREG | 0o444,
  "status.json": S.IFREG | 0o444,
  "dead": S.IFDIR | 0o700,
  "message": S.IFREG | 0o400,
};
type Kind = keyof typeof MODES;
const KINDS = Object.keys(MODES) as Kind[];

const IN_ROOT: readonly Kind[] = ["status", "status.json"];
const IN_QUEUE: readonly Kind[] = ["ctl", "dead", "send", "send-high", "send-low", ...IN_ROOT];
/** Their reads wait and consume, so `grep -r` and `cp -a` must not find them. */
const UNLISTED = ["receive", "drain", "next"] as const;
const SENDS: Partial<Record<Kind, Priority>> = { "send-high": "high", "send": "normal", "send-low": "low" };
/** Open files that hold bytes: a message or a status. */
const OPENS_MAX = 1024;

interface Node {
  readonly kind: Kind;
  readonly name: string;
  /** Of its queue or dead message; 0 in the root. */
  readonly id: number;
  readonly parent?: Node;
}
type Handle = Reader | { bytes: Uint8Array } | undefined;

const ROOT: Node = { kind: "root", name: "/", id: 0 };
const utf8 = new TextEncoder();

export function queueFiles(queues: Queues, owner: Context["owner"]): SwappableServer<Node, Handle> {
  const { store } = queues;
  let opens = 0;

  function child(dir: Node, name: string): Node | undefined {
    if (dir.kind === "dead") {
      const id = Number(name);
      return /^[1-9]\d{0,14}$/.test(name) && store.dead(dir.id, id - 1, 1)[0] === id
        ? messageNode(dir, id)
        : undefined;
    }
    if (dir.kind === "queue") store.queue(dir.id);
    const kind = (dir === ROOT ? IN_ROOT : [...IN_QUEUE, ...UNLISTED]).find((kind) => kind === name);
    if (kind) return fixedNode(dir, kind);
    const queue = dir === ROOT ? store.find(name) : undefined;
    return queue && queueNode(queue);
  }

  function getattr(node: Node): Attr {
    if (node.id !== 0 && node.kind !== "message") store.queue(node.id);
    const size = node.kind === "message" ? store.body(node.id).length : 0;
    const attr = plainAttr(qid(node), MODES[node.kind], owner.name, owner.group);
    // Programs take a size without blocks for a hole, and find(1) takes a link count of 2 for a leaf.
    return { ...attr, size, blocks: Math.ceil(size / 512), nlink: 1 };
  }

  function open({ kind, id }: Node): Handle {
    if (kind === "receive" || kind === "drain" || kind === "next") return new Reader(queues, id, kind);
    if (kind === "message") return { bytes: store.body(id) };
    if (kind !== "status" && kind !== "status.json") return undefined;
    const all = (id === 0 ? store.queues() : [store.queue(id)]).map((queue) => queues.status(queue));
    const text = kind === "status" ? all.map(statusLine).join("") : `${JSON.stringify(id ? all[0] : all)}\n`;
    return { bytes: utf8.encode(text) };
  }

  function command(queue: number, data: Uint8Array): void {
    const line = new TextDecoder().decode(data).trim();
    if (line === "retry") queues.retryDead(queue);
    else if (line === "purge") queues.purge(queue);
    else {
      throw new NineError(
        "EINVAL",
        `${JSON.stringify(line.slice(0, 100))} is no command: write retry or purge`,
      );
    }
  }

  return {
    attach: () => ROOT,
    qid,
    name: (node) => node.name,
    parent: (node) => node.parent ?? node,
    walk(dir, name) {
      const node = child(dir, name);
      if (!node) throw new NineError("ENOENT", `There is no ${JSON.stringify(name)} in ${dir.name}`);
      return node;
    },
    list(dir, _handle, cookie, max) {
      const after = Number(cookie);
      if (dir.kind === "dead") {
        return store.dead(dir.id, after, max).map((id) => entry(messageNode(dir, id), id));
      }
      const fixed = dir === ROOT ? IN_ROOT : IN_QUEUE;
      const made = dir === ROOT ? store.queues(after - fixed.length) : [];
      return [
        ...fixed.map((kind, i) => entry(fixedNode(dir, kind), i + 1)).slice(after),
        ...made.map((queue) => entry(queueNode(queue), fixed.length + queue.id)),
      ];
    },
    getattr,
    // A shell's > truncates first, and cp -p sets times: neither means anything here.
    setattr(_node, { mode, uid, gid }) {
      if ((mode ?? uid ?? gid) === undefined) return;
      throw new NineError("EPERM", "Modes and owners are fixed here: write a policy");
    },
    getxattr({ kind }, name) {
      if (name === MESSAGES_XATTR && (SENDS[kind] || kind === "ctl")) return new Uint8Array();
      // Never "waiting": a mount would read ahead, and so acknowledge messages that no program has handled.
      if (name === READS_XATTR && IN_ROOT.includes(kind)) return utf8.encode("finite");
      if (name === READS_XATTR && (kind === "next" || kind === "drain")) return utf8.encode("queue");
      if (name === READS_XATTR && kind === "receive") return utf8.encode("endless-queue");
      throw new NineError("ENODATA", `There is no attribute ${JSON.stringify(name)}`);
    },

    make(dir, name, { mode }) {
      if (child(dir, name)) throw new NineError("EEXIST", `${JSON.stringify(name)} already exists`);
      if (dir !== ROOT || (mode & S.IFMT) !== S.IFDIR) throw noFiles();
      return queueNode(store.create(name));
    },
    create(dir, name) {
      throw child(dir, name) ? new NineError("EEXIST", `${JSON.stringify(name)} already exists`) : noFiles();
    },
    remove({ kind, id, name, parent }) {
      if (kind === "queue") queues.remove(id);
      else if (kind === "message") child(parent!, name) && store.delete(id);
      // The files of a queue go with it, so that rm -r works.
      else if (id === 0) throw new NineError("EPERM", `${name} cannot be removed`);
    },

    open(node, flags) {
      if (canWrite(flags) && !(MODES[node.kind] & 0o200)) {
        throw new NineError("EACCES", `${node.name} is read-only: write messages to send`);
      }
      const handle = open(node);
      if (handle && opens >= OPENS_MAX) {
        throw new NineError("EMFILE", `${opens} files are open for reading, which is the limit: close some`);
      }
      if (handle) opens++;
      return handle;
    },
    close(_node, handle, { dropped }) {
      if (handle) opens--;
      if (handle instanceof Reader) handle.close(!dropped);
    },
    read(_node, handle, offset, into, call) {
      const { length } = into;
      if (!handle || length === 0) return 0;
      const rest = handle instanceof Reader
        ? handle.read(offset, call.signal)
        : handle.bytes.subarray(offset);
      if (rest instanceof Promise) return rest.then((bytes) => bytes.subarray(0, length));
      into.set(rest.subarray(0, length));
      return Math.min(rest.length, length);
    },
    write({ kind, id }, _handle, _offset, body) {
      const { length } = body;
      const priority = SENDS[kind];
      if (length > 0 && priority) return queues.send({ queue: id, priority, body }).then(() => length);
      if (length > 0) command(id, body);
      return length;
    },
    saveHandle: (_node, handle) => handle instanceof Reader ? handle.position : handle?.bytes,
    restoreHandle(_node, handle, saved) {
      if (handle instanceof Reader) handle.restore(saved as Position);
      else if (handle) handle.bytes = saved as Uint8Array;
    },
  };
}

function qid({ kind, id }: Node): Qid {
  const path = id * KINDS.length + KINDS.indexOf(kind);
  // After a crash a client opens an append-only file with a version again, but repeats no write whose answer was lost.
  if (SENDS[kind]) return { type: Qt.APPEND, version: 1, path };
  return { type: MODES[kind] & S.IFDIR ? Qt.DIR : Qt.FILE, version: kind === "message" ? 1 : 0, path };
}

function queueNode({ id, name }: Queue): Node {
  return { kind: "queue", name, id, parent: ROOT };
}

function fixedNode(parent: Node, kind: Kind): Node {
  return { kind, name: kind, id: parent.id, parent };
}

function messageNode(parent: Node, id: number): Node {
  return { kind: "message", name: `${id}`, id, parent };
}

function entry(node: Node, cookie: number): Entry {
  return { name: node.name, qid: qid(node), mode: MODES[node.kind], cookie };
}

function statusLine({ name, ready, held, dead, bytes, waiting }: Status): string {
  const shown = /\p{C}/u.test(name) ? JSON.stringify(name) : quoteWord(name);
  return `${shown} ready ${ready} held ${held} dead ${dead} bytes ${bytes} waiting ${waiting}\n`;
}

function noFiles(): NineError {
  return new NineError("EPERM", "Only queues can be made here: mkdir NAME, then write to NAME/send");
}
