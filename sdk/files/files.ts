import { Buffer } from "node:buffer";
import {
  type Attr,
  type Call,
  checkNewName,
  type Entry,
  type FileServer,
  type Later,
  MESSAGES_XATTR,
  NineError,
  pathOfText,
  plainAttr,
  type Qid,
  Qt,
  READS_XATTR,
  S,
  then,
} from "../../9p/mod.ts";
import type { SwappableServer } from "./swappable_server.ts";
import {
  checkItems,
  type FileFunctions,
  FixedFile,
  Folder,
  folder,
  type Item,
  type Items,
  spellOut,
} from "./description.ts";
import { ChangeTimes } from "./change_times.ts";
import { OpenFile } from "./open_file.ts";

/** The user and group of all files. A server's process shows this name to the node as the node's owner. */
export const OWNER = "owner";

interface Node {
  readonly name: string;
  readonly parent: Node | undefined;
  /** From the server's root, whose path is empty. */
  readonly path: string;
  /** Made from the path, so that it is the same after a restart or a swap. */
  readonly qid: Qid;
  item: FileFunctions | Folder;
  holders: number;
}

/** An open folder keeps its entries, so that a listing in several requests is of one moment. */
interface Listing {
  entries?: Entry[];
}

/**
 * A file server from functions.
 *
 * ```ts
 * let name = "world";
 * export default files({
 *   greeting: () => `Hello, ${name}\n`,
 *   name: { write: (text) => name = text.trim() },
 * });
 * ```
 */
export function files(items: Items | Folder): FileServer {
  if (!(items instanceof Folder)) checkItems(items, "");
  const root = newNode(undefined, "/", items instanceof Folder ? items : folder(items));
  const held = new Map<Qid["path"], Node>();
  const times = new ChangeTimes();

  function nodeOf(dir: Node, name: string, item: Item): Node {
    const node = newNode(dir, name, item);
    const known = held.get(node.qid.path);
    return known ? Object.assign(known, { item: node.item }) : node;
  }

  /** Looks the node up again: a client may hold it for long, as a shell holds its working directory. */
  function present(node: Node, call: Call): Later<Node["item"]> {
    const { parent, name, path } = node;
    if (!parent) return node.item;
    return then(then(present(parent, call), (dir) => find(dir as Folder, name, call)), (given) => {
      const item = given === undefined ? undefined : spellOut(given, path);
      if (item && item instanceof Folder === node.item instanceof Folder) return node.item = item;
      throw new NineError("ENOENT", `${path} is gone`);
    });
  }

  function getattr(node: Node, handle?: OpenFile | Listing): Attr {
    const item = handle instanceof OpenFile ? handle.file : node.item;
    if (!(item instanceof FixedFile)) return plainAttr(node.qid, modeOf(node), OWNER, OWNER);
    const size = Buffer.byteLength(item.contents);
    const attr = plainAttr(node.qid, modeOf(node), OWNER, OWNER, times.of(node.path, item.contents));
    return { ...attr, size, blocks: Math.ceil(size / 512) };
  }

  const server: SwappableServer<Node, OpenFile | Listing> = {
    attach(aname) {
      if (aname === "" || aname === "/") return root;
      throw new NineError("ENOENT", `No tree ${JSON.stringify(aname)} is exported`);
    },
    qid: (node) => node.qid,
    name: (node) => node.name,
    parent: (node) => node.parent ?? root,
    walk: (dir, name, call) =>
      then(then(present(dir, call), (item) => find(item as Folder, name, call)), (item) => {
        if (item === undefined) throw new NineError("ENOENT", `No ${name} in ${dir.path || "/"}`);
        return nodeOf(dir, name, item);
      }),
    hold(node) {
      if (node.holders++ === 0) held.set(node.qid.path, node);
    },
    drop(node) {
      if (--node.holders === 0) held.delete(node.qid.path);
    },
    getattr,
    /** Shells truncate before they write, and touch sets times: neither means anything here. */
    setattr(node, { mode, uid, gid }) {
      if ((mode ?? uid ?? gid) !== undefined) {
        throw new NineError("EPERM", `The mode and owner of ${node.path || "/"} are fixed`);
      }
    },
    open: (node, flags, call) =>
      node.item instanceof Folder
        ? {}
        : then(present(node, call), (item) => new OpenFile(item as FileFunctions, node.path, flags, call)),
    close: (_node, handle) => handle instanceof OpenFile ? handle.close() : undefined,
    read: (_node, handle, offset, into, call) => (handle as OpenFile).read(offset, into, call),
    write: (_node, handle, offset, data, call) => (handle as OpenFile).write(offset, data, call),
    list(dir, handle, cookie, max, _withAttr, call) {
      const listing = handle as Listing;
      const from = Number(cookie);
      const all = from > 0 && listing.entries ||
        then(present(dir, call), () => entriesOf(dir, getattr, call));
      return then(all, (entries) => (listing.entries = entries).slice(from, from + max));
    },
    getxattr({ item }, name) {
      if (name === MESSAGES_XATTR && "write" in item && item.write) return new Uint8Array();
      if (item instanceof Folder || name !== READS_XATTR) {
        throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
      }
      const isTwoWay = item.write || item.writeBytes;
      return new TextEncoder().encode(!item.stream ? "finite" : isTwoWay ? "stream" : "waiting");
    },
    saveHandle: (_node, handle) =>
      handle instanceof OpenFile ? handle.stream?.save() ?? handle.bytes : handle.entries,
    restoreHandle(_node, handle, saved) {
      if (handle instanceof OpenFile) handle.restore(saved);
      else handle.entries = Array.isArray(saved) ? saved : undefined;
    },
  };
  return server as FileServer;
}

function newNode(parent: Node | undefined, name: string, given: Item): Node {
  const path = parent ? `${parent.path}/${name}` : "";
  const item = spellOut(given, path);
  const isFolder = item instanceof Folder;
  const qid = {
    type: isFolder ? Qt.DIR : Qt.FILE,
    version: 0,
    path: pathOfText(isFolder ? `${path}/` : path),
  };
  return { name, parent, path, qid, item, holders: 0 };
}

function find(dir: Folder, name: string, call: Call): Later<Item | undefined> {
  if (dir.find) return dir.find(name, call);
  return then(dir.list(call), (items) => Object.hasOwn(items, name) ? items[name] : undefined);
}

function entriesOf(dir: Node, attrOf: (node: Node) => Attr, call: Call): Later<Entry[]> {
  return then((dir.item as Folder).list(call), (items) =>
    Object.entries(items)
      .map(([name, item]) => (checkNewName(name), newNode(dir, name, item)))
      .filter(({ item }) => item instanceof Folder || item.isListed !== false)
      .map((node, i) => ({
        name: node.name,
        qid: node.qid,
        cookie: i + 1,
        mode: modeOf(node),
        attr: attrOf(node),
      })));
}

function modeOf({ item }: Node): number {
  if (item instanceof Folder) return S.IFDIR | 0o555;
  const bits = (item.read || item.stream ? 0o444 : 0) | (item.write || item.writeBytes ? 0o200 : 0);
  return S.IFREG | (item.mode ?? bits) & 0o777;
}
