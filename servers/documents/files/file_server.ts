import {
  type Attr,
  canWrite,
  type Created,
  files,
  type Folder,
  NineError,
  plainAttr,
  READS_XATTR,
  type RequestContext,
  S,
  type SwappableServer,
} from "lux9";
import { within } from "../../../lib/async/pause.ts";
import { SYNC_FILE, URL_XATTR } from "../../../lib/io/sync_frames.ts";
import { Session, type SyncServer } from "../sync/mod.ts";
import type { Editor } from "./editor.ts";

/** So long a reader waits for the close of a new document, which 9pfuse sends after the writer has gone on. */
const CLOSING_MS = 1000;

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
  const idOf = (node: unknown) =>
    isAtTop(node)
      ? editor.idForReader(inner.name(node))
      : isInEdit(node)
      ? editor.idOf(inner.name(node))
      : undefined;
  /** The open files that replace a removed document. Each is disposed of at its close. */
  const replacements = new Map<unknown, { readonly name: string; readonly ending: Disposable }>();
  /** The creations in `edit` that are under way, by name. Until one ends, its file would read as empty. */
  const creating = new Map<string, Promise<unknown>>();
  /** The new files in `edit` that are still open, by their handles. */
  const unsaved = new Map<unknown, { readonly name: string; readonly closed: PromiseWithResolvers<void> }>();
  const utf8 = new TextEncoder();

  /** Creates the file that replaces a removed document. */
  async function replace(
    hold: Disposable,
    name: string,
    user: string,
    create: () => Promise<Created<unknown, unknown>>,
  ): Promise<Created<unknown, unknown>> {
    using stack = new DisposableStack();
    stack.use(hold);
    const created = await create();
    // If this fails, the save tries again.
    stack.use(await editor.continueMove(name, user).catch(() => undefined));
    replacements.set(created.handle, { name, ending: stack.move() });
    return created;
  }

  async function openFile(node: unknown, flags: number, call: RequestContext): Promise<unknown> {
    const name = inner.name(node);
    const handle = await inner.open(node, flags, call);
    if (isInEdit(node) && !canWrite(flags) && (await inner.getattr(node, handle, call)).size === 0) {
      // No document is empty, so this may be the file that another program has just created in place of one.
      await inner.close(node, handle, call);
      await creating.get(name);
      const isReplaced = [...replacements.values()].some((one) => one.name === name);
      if (isReplaced && !await editor.idOf(name)) {
        throw new NineError("ENOENT", `${name} is being replaced: try again`);
      }
      return await inner.open(node, flags, call);
    }
    // The first read takes the version. It happens here, so that fstat gives the size of that version.
    if (isAtTop(node) && await idOf(node)) await inner.read(node, handle, 0, new Uint8Array(1), call);
    return handle;
  }

  return {
    ...inner,
    async walk(dir, name, call) {
      const open = isRoot(dir) && unsaved.values().find((one) => one.name === name);
      if (open) await within(CLOSING_MS, open.closed.promise);
      return await inner.walk(dir, name, call);
    },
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
      // An open file has one version, whatever the document has become since.
      const opened = handle && !isInEdit(node)
        ? inner.saveHandle(node, handle) as Uint8Array | undefined
        : undefined;
      attr.size = !isInEdit(node) ? opened?.length ?? size : handle ? known.size : editSize;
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
    async create(dir, name, creation, flags, call) {
      const hold = isAtTop(dir, "edit")
        ? editor.noteCreation(name, creation.mode, call.user.name)
        : undefined;
      if (!hold) {
        const made = await inner.create(dir, name, creation, flags, call);
        unsaved.set(made.handle, { name, closed: Promise.withResolvers() });
        return made;
      }
      const created = replace(
        hold,
        name,
        call.user.name,
        async () => await inner.create(dir, name, creation, flags, call),
      );
      const ended: Promise<unknown> = created.catch(() => {}).finally(() => {
        if (creating.get(name) === ended) creating.delete(name);
      });
      creating.set(name, ended);
      return await created;
    },
    async remove(node, call) {
      if (isInEdit(node)) await creating.get(inner.name(node));
      await inner.remove(node, call);
    },
    async getxattr(node, name, call) {
      if (name === READS_XATTR && isAtTop(node, SYNC_FILE)) return utf8.encode("stream");
      const id = name === URL_XATTR && await idOf(node);
      return id ? utf8.encode(`automerge:${id}`) : inner.getxattr(node, name, call);
    },
    open(node, flags, call) {
      if (!isAtTop(node, SYNC_FILE)) return openFile(node, flags, call);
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
    async close(node, handle, call) {
      if (handle instanceof Session) return await handle.end();
      using _ending = replacements.get(handle)?.ending;
      replacements.delete(handle);
      try {
        await inner.close(node, handle, call);
      } finally {
        unsaved.get(handle)?.closed.resolve();
        unsaved.delete(handle);
      }
    },
    // A connection does not outlive a swap. Its client connects again.
    saveHandle: (node, handle) => handle instanceof Session || inner.saveHandle(node, handle),
    restoreHandle: (node, handle, saved) =>
      handle instanceof Session ? handle.end() : inner.restoreHandle(node, handle, saved),
  };
}
