import {
  type Attr,
  files,
  type Folder,
  NineError,
  plainAttr,
  READS_XATTR,
  S,
  type SwappableServer,
} from "lux9";
import { SYNC_FILE, URL_XATTR } from "../../../lib/io/sync_frames.ts";
import { Session, type SyncServer } from "../sync/mod.ts";
import type { Editor } from "./editor.ts";

/**
 * Serves the tree, and adds the parts that `files` cannot describe: a stream in both directions, private folders, and sizes and
 * times that come from the catalog, so that `ls -l` loads no document.
 */
export function fileServer(tree: Folder, editor: Editor, sync: SyncServer): SwappableServer {
  const inner = files(tree) as Required<SwappableServer>;
  const isRoot = (node: unknown) => inner.parent(node) === node;
  const isAtTop = (node: unknown, name = inner.name(node)) =>
    !isRoot(node) && isRoot(inner.parent(node)) && inner.name(node) === name;
  const isInEdit = (node: unknown) => isAtTop(inner.parent(node), "edit");
  const idOf = (node: unknown) => isAtTop(node) || isInEdit(node) ? editor.idOf(inner.name(node)) : undefined;
  const utf8 = new TextEncoder();

  return {
    ...inner,
    async getattr(node, handle, call): Promise<Attr> {
      const id = await idOf(node);
      if (!id) {
        const attr = await inner.getattr(node, handle, call);
        return { ...attr, mode: attr.mode & ~0o077 };
      }
      const { size, editSize, timeMs } = await editor.documents.summary(id);
      // For an open file in `edit`, this has the size of its draft.
      const known = await inner.getattr(handle ? node : inner.parent(node), handle, call);
      const mode = S.IFREG | (isInEdit(node) ? 0o600 : 0o400);
      const attr = plainAttr(inner.qid(node), mode, known.uid, known.gid, Math.floor(timeMs / 1000));
      attr.size = !isInEdit(node) ? size : handle ? known.size : editSize;
      attr.blocks = Math.ceil(attr.size / 512);
      attr.mtimeNsec = attr.ctimeNsec = timeMs % 1000 * 1e6;
      return attr;
    },
    list: async (...given) => (await inner.list(...given)).map((entry) => ({ ...entry, attr: undefined })),
    async setattr(node, change, handle, call) {
      // Programs give a temporary file the mode and owner of the file that it is to replace.
      const isScratch = isInEdit(node) && !await idOf(node);
      await inner.setattr(node, isScratch ? { size: change.size } : change, handle, call);
    },
    create(dir, name, creation, flags, call) {
      editor.noteCreation(name, creation.mode);
      return inner.create(dir, name, creation, flags, call);
    },
    async getxattr(node, name, call) {
      if (name === READS_XATTR && isAtTop(node, SYNC_FILE)) return utf8.encode("stream");
      const id = name === URL_XATTR && await idOf(node);
      return id ? utf8.encode(`automerge:${id}`) : inner.getxattr(node, name, call);
    },
    open(node, flags, call) {
      if (!isAtTop(node, SYNC_FILE)) return inner.open(node, flags, call);
      // Its writer answers the questions about rights, so no policy may hand it out.
      if (call.user.standing === "owner") return sync.connect();
      throw new NineError(
        "EACCES",
        "Applications connect with a link from lux9 share-link create --automerge",
      );
    },
    read: (node, handle, offset, into, call) =>
      handle instanceof Session
        ? handle.pipe.read(into.length, call.signal)
        : inner.read(node, handle, offset, into, call),
    write(node, handle, offset, data, call) {
      if (!(handle instanceof Session)) return inner.write(node, handle, offset, data, call);
      handle.write(data);
      return data.length;
    },
    close: (node, handle, call) => handle instanceof Session ? handle.end() : inner.close(node, handle, call),
    // A connection does not outlive a swap. Its client connects again.
    saveHandle: (node, handle) => handle instanceof Session || inner.saveHandle(node, handle),
    restoreHandle: (node, handle, saved) =>
      handle instanceof Session ? handle.end() : inner.restoreHandle(node, handle, saved),
  };
}
