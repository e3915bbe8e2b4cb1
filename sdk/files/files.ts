import { Buffer } from "node:buffer";
import {
  type Attr,
  type Change,
  DURABLE_XATTR,
  type Entry,
  type FileServer,
  type MaybePromise,
  MESSAGES_XATTR,
  NineError,
  plainAttr,
  READS_XATTR,
  type RequestContext,
  S,
  then,
} from "../../9p/mod.ts";
import { always } from "../../lib/async/maybe_promise.ts";
import type { SwappableServer } from "./swappable_server.ts";
import {
  checkItems,
  type Contents,
  Document,
  type FileFunctions,
  FixedFile,
  Folder,
  folder,
  type Items,
} from "./description.ts";
import { ChangeTimes } from "./change_times.ts";
import { contentsOf, Documents } from "./documents.ts";
import { FolderChanges } from "./folder_changes.ts";
import { type Node, Nodes } from "./nodes.ts";
import { type Draft, OpenDocument } from "./open_document.ts";
import { OpenFile } from "./open_file.ts";
import { NewDocument, TemporaryFile, VIM_PROBE } from "./temporary_file.ts";
import { UNSAVED } from "./unsaved_files.ts";
import { answeredIfCancelled } from "./cancelled.ts";
import type { SavedStream } from "./stream_reader.ts";

/** The user and group of all files. A server's process shows this name to the node as the node's owner. */
export const OWNER = "owner";

/** An open folder keeps its entries, so that a listing in several requests is of one moment. */
interface Listing {
  entries?: Entry[];
}

type Handle = OpenFile | OpenDocument | Listing;

/**
 * A file server from functions. A server's module exports it as its default.
 *
 * @example A computed file, and a file that takes commands
 * ```ts
 * import assert from "node:assert/strict";
 * import { connect, files } from "lux9";
 *
 * let total = 0;
 * const server = files({
 *   total: () => `${total}\n`,
 *   add: { write: (text) => total += Number(text) },
 * });
 *
 * await using tree = await connect(server);
 * await tree.writeFile("/add", "5\n");
 * assert.equal(await tree.readText("/total"), "5\n");
 * ```
 */
export function files(items: Items | Folder): FileServer {
  if (!(items instanceof Folder)) checkItems(items, "");
  const nodes = new Nodes(items instanceof Folder ? items : folder(items));
  const times = new ChangeTimes();
  const documents = new Documents(nodes, times);
  const changes = new FolderChanges(nodes, documents);

  function modeOf(node: Node): number {
    const { item } = node;
    if (item instanceof Folder) return S.IFDIR | (nodes.isEditable(node) ? 0o755 : 0o555);
    // If its probe gets another mode than it asked for, vim saves in place, and a refused text leaves the document as it was.
    if (item instanceof NewDocument && node.name === VIM_PROBE) return S.IFREG | 0o700;
    const file = functionsOf(item);
    const bits = (file.read || file.stream ? 0o444 : 0) | (file.write || file.writeBytes ? 0o200 : 0);
    return S.IFREG | (file.mode ?? bits) & 0o777;
  }

  function attrOf(node: Node, contents?: Contents, timeSec?: number): Attr {
    if (contents === undefined) return plainAttr(node.qid, modeOf(node), OWNER, OWNER);
    const size = Buffer.byteLength(contents);
    const attr = plainAttr(node.qid, modeOf(node), OWNER, OWNER, timeSec ?? times.of(node.path, contents));
    return { ...attr, size, blocks: Math.ceil(size / 512) };
  }

  /** 9pfuse appends at the length that it was told, so a document needs its true length. */
  async function measure(node: Node, call: RequestContext): Promise<Attr> {
    try {
      const item = await nodes.present(node, "stat", call);
      return attrOf(node, item instanceof Document ? await contentsOf(item, node.path, call) : undefined);
    } catch {
      // An open reports the error. A document that cannot be read can still be listed, replaced and removed.
      return attrOf(node);
    }
  }

  /** Editors and `cp -p` set the mode and owner of the file that they write, and would fail if that were refused. */
  function isPartOfSave(
    node: Node,
    { mode, uid = OWNER, gid = OWNER }: Change,
    { user }: RequestContext,
  ): boolean {
    if (!(node.item instanceof Document)) return false;
    if (node.item instanceof TemporaryFile || documents.writersOf(node).length > 0) return true;
    const keepsOwner = (uid === OWNER || uid === user.name) && (gid === OWNER || user.groups.has(gid));
    return keepsOwner && (mode === undefined || mode === (modeOf(node) & 0o7777));
  }

  function entriesOf(children: Node[]): Entry[] {
    return children
      .filter(({ item }) => item instanceof Folder || functionsOf(item).isListed !== false)
      .map((node, i) => ({
        name: node.name,
        qid: node.qid,
        cookie: i + 1,
        mode: modeOf(node),
        attr: node.item instanceof Document ? undefined : attrOf(node, fixedContents(node.item)),
      }));
  }

  const server: SwappableServer<Node, Handle> = {
    attach(aname) {
      if (aname === "" || aname === "/") return nodes.root;
      throw new NineError("ENOENT", `No tree ${JSON.stringify(aname)} is exported`);
    },
    qid: (node) => node.qid,
    name: (node) => node.name,
    parent: (node) => node.parent ?? node,
    walk: (dir, name, call) =>
      then(nodes.child(dir, name, "stat", call), (node) => {
        if (node === undefined) throw new NineError("ENOENT", `No ${name} in ${dir.path || "/"}`);
        return node;
      }),
    hold: (node) => nodes.hold(node),
    drop: (node) => nodes.drop(node),
    getattr(node, handle, call) {
      if (handle instanceof OpenDocument) return attrOf(node, handle.draft.bytes, handle.timeSec);
      const item = handle instanceof OpenFile ? handle.file : node.item;
      return item instanceof Document ? measure(node, call) : attrOf(node, fixedContents(item));
    },
    /** Times are ignored, and so is the truncation that a shell sends before a message. */
    setattr(node, change, handle, call) {
      const { mode, uid, gid, size } = change;
      if ((mode ?? uid ?? gid) !== undefined && !isPartOfSave(node, change, call)) {
        throw new NineError("EPERM", `The mode and owner of ${node.path || "/"} are fixed`);
      }
      if (size === undefined || !(node.item instanceof Document)) return;
      return documents.truncate(node, handle instanceof OpenDocument ? handle : undefined, size, call);
    },
    open(node, flags, call) {
      if (node.item instanceof Folder) return {};
      const present = then(documents.settled(node), () => nodes.present(node, "use", call));
      return then(
        present,
        (item): MaybePromise<Handle> =>
          item instanceof Document
            ? documents.open(node, item, flags, call)
            : new OpenFile(item as FileFunctions, node.path, flags, call),
      );
    },
    create: (dir, name, { mode }, flags, call) => changes.create(dir, name, mode, flags, call),
    remove: (node, call) => answeredIfCancelled(changes.remove(node, call), node.path, call),
    rename: (node, dir, name, noReplace, call) =>
      answeredIfCancelled(changes.rename(node, dir, name, noReplace, call), node.path, call),
    fsync: (_node, handle, _dataOnly, call) =>
      handle instanceof OpenDocument ? documents.sync(handle, call) : undefined,
    close(_node, handle, call) {
      if (handle instanceof OpenDocument) return documents.close(handle, call);
      if (handle instanceof OpenFile) handle.close();
    },
    read: (_node, handle, offset, into, call) => (handle as OpenFile | OpenDocument).read(offset, into, call),
    write: (_node, handle, offset, data, call) =>
      handle instanceof OpenDocument
        ? documents.write(handle, offset, data)
        : always(() => (handle as OpenFile).write(offset, data, call), nodes.listings.invalidate),
    list(dir, handle, cookie, max, _withAttr, call) {
      const listing = handle as Listing;
      const from = Number(cookie);
      const all = from > 0 && listing.entries || then(nodes.children(dir, call), entriesOf);
      return then(all, (entries) => (listing.entries = entries).slice(from, from + max));
    },
    getxattr(node, name) {
      const { item } = node;
      // A mount then makes close(2) wait for the save, and report its error.
      if (name === DURABLE_XATTR && nodes.isEditable(node)) return new Uint8Array();
      if (name === MESSAGES_XATTR && "write" in item && item.write) return new Uint8Array();
      if (item instanceof Folder || name !== READS_XATTR) {
        throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
      }
      if (item instanceof Document || !item.stream) return new TextEncoder().encode("finite");
      return new TextEncoder().encode(item.write || item.writeBytes ? "stream" : "waiting");
    },
    saveHandle(_node, handle) {
      if (handle instanceof OpenDocument) return handle.save();
      return handle instanceof OpenFile ? handle.stream?.save() ?? handle.bytes : handle.entries;
    },
    restoreHandle(node, handle, saved) {
      if (handle instanceof OpenDocument && (saved as SavedStream | null)?.pieces) {
        throw new NineError(
          "EBUSY",
          `${node.path} is being read, and is no stream in this version: close it first`,
        );
      }
      if (handle instanceof OpenDocument) return handle.restore(saved);
      const draft = saved as Partial<Draft> | null;
      if (draft?.state === "changed" || draft?.state === "broken") {
        throw new NineError(
          "EBUSY",
          `${node.path} is being written, and is no document in this version: close it first`,
        );
      }
      if (handle instanceof OpenFile) handle.restore(draft?.state === "saved" ? draft.bytes : saved);
      else handle.entries = Array.isArray(saved) ? saved : undefined;
    },
  };
  return Object.assign(server as FileServer, { [UNSAVED]: nodes });
}

function functionsOf(
  item: FileFunctions | Document,
): Omit<FileFunctions, "writeBytes"> & { writeBytes?: unknown } {
  return item instanceof Document ? item.functions : item;
}

function fixedContents(item: unknown): Contents | undefined {
  return item instanceof FixedFile ? item.contents : undefined;
}
