import { canWrite, type Created, NineError, O, type RequestContext } from "../../9p/mod.ts";
import { Document, Folder } from "./description.ts";
import { checkUser, contentsOf, type Documents } from "./documents.ts";
import { newDocument, type Node, type Nodes, slotOf } from "./nodes.ts";
import { noRoom, type OpenDocument } from "./open_document.ts";
import {
  isVimSwapFile,
  looksLikeWord,
  looksTemporary,
  NewDocument,
  TemporaryFile,
  VIM_PROBE,
  withoutSuffix,
} from "./temporary_file.ts";

const UNSAVED_FILES_MAX = 1024;

/** Creates, removes and renames the files of one server. */
export class FolderChanges {
  constructor(readonly nodes: Nodes, readonly documents: Documents) {}

  create(
    dir: Node,
    name: string,
    mode: number,
    flags: number,
    call: RequestContext,
  ): Promise<Created<Node, OpenDocument>> {
    const { nodes, documents } = this;
    return this.#change(dir, [name], call, async (folder) => {
      if (await nodes.child(dir, name, "use", call)) throw exists(dir, name);
      if (nodes.unsaved.size >= UNSAVED_FILES_MAX) throw noRoom(`${dir.path}/${name}`);
      const item = await newFile(nodes, dir, folder, name, mode, call);
      const node = nodes.intern(dir, name, item);
      nodes.failedSaves.delete(node.id);
      // An appender must not replace the lines that another has saved meanwhile.
      const handle = await documents.open(node, item, flags & ~O.TRUNC, call);
      if (item instanceof TemporaryFile) nodes.unsaved.set(node.slot, item.unsaved);
      else if (!canWrite(flags)) await documents.store(item, node, new Uint8Array(), call);
      else {
        nodes.unsaved.set(node.slot, { folder: dir.id, name, user: call.user.name });
        handle.draft.state = "changed";
      }
      return { node, handle };
    });
  }

  remove(node: Node, call: RequestContext): Promise<void> {
    const { nodes, documents } = this;
    return this.#change(parentOf(node), [node.name], call, async ({ functions }) => {
      const item = await nodes.present(node, "use", call);
      if (!(item instanceof TemporaryFile || item instanceof NewDocument)) {
        if (!functions.remove) throw new NineError("EPERM", `${node.path} cannot be removed`);
        if (item instanceof Folder) await this.#checkEmpty(node, call);
        await functions.remove(node.name, call);
      }
      nodes.dropUnsaved(node.slot);
      for (const file of documents.writersOf(node)) file.isRemoved = true;
    });
  }

  rename(node: Node, dir: Node, name: string, noReplace: boolean, call: RequestContext): Promise<void> {
    const { nodes, documents } = this;
    return this.#change(parentOf(node), [node.name, name], call, async (folder) => {
      if (dir.id !== node.parent!.id) {
        throw new NineError("EXDEV", `${node.path} moves to another folder only by copying`);
      }
      if (name === node.name) return;
      const target = await nodes.child(dir, name, "use", call);
      if (target && noReplace) throw exists(dir, name);
      // The program may have closed the file already: a mount sends the close later.
      for (const file of documents.writersOf(node)) {
        if (file.user === call.user.name) await documents.save(file, call);
      }
      if (nodes.failedSaves.has(node.id) && (target || node.item instanceof TemporaryFile)) {
        throw new NineError(
          "EIO",
          `The last save of ${node.path} failed, so it cannot replace ${name}: write it again`,
        );
      }
      const item = await nodes.present(node, "use", call);
      checkUser(item, node.path, call);
      if (target && target.item instanceof Folder !== item instanceof Folder) {
        throw new NineError(
          item instanceof Folder ? "ENOTDIR" : "EISDIR",
          `${node.path} cannot replace ${target.path}: only one is a folder`,
        );
      }
      if (target?.item instanceof Folder) await this.#checkEmpty(target, call);
      if (folder.functions.rename && !(item instanceof TemporaryFile)) {
        await folder.functions.rename(node.name, name, call);
        nodes.dropUnsaved(slotOf(dir, name));
      } else {
        await this.#moveContents(
          node,
          folder,
          target ?? nodes.intern(dir, name, await newFile(nodes, dir, folder, name, 0o666, call)),
          call,
        );
      }
      nodes.dropUnsaved(node.slot);
      nodes.move(node, name);
    });
  }

  /** Renames by writing one document and removing the other. */
  async #moveContents(
    { item, name, path }: Node,
    { functions }: Folder,
    target: Node,
    call: RequestContext,
  ): Promise<void> {
    const into = target.item;
    if (!(into instanceof Document)) {
      throw new NineError("EPERM", `${target.path} is not a document, so no file can replace it`);
    }
    const isTemporary = item instanceof TemporaryFile;
    // A temporary file must never be the only copy of a document.
    const mayLeave = isTemporary || functions.remove && !(into instanceof TemporaryFile);
    if (!(item instanceof Document) || !item.functions.read || !mayLeave) {
      throw new NineError("EPERM", `${path} cannot be renamed to ${target.name}`);
    }
    await this.documents.store(into, target, await contentsOf(item, path, call), call);
    if (into instanceof TemporaryFile) this.nodes.unsaved.set(target.slot, into.unsaved);
    if (!isTemporary) await functions.remove!(name, call);
  }

  async #checkEmpty(dir: Node, call: RequestContext): Promise<void> {
    const items = await (dir.item as Folder).list(call);
    if (Object.keys(items).length > 0) throw new NineError("ENOTEMPTY", `${dir.path} is not empty`);
  }

  #change<T>(
    dir: Node,
    names: string[],
    call: RequestContext,
    change: (folder: Folder) => Promise<T>,
  ): Promise<T> {
    const { nodes, documents } = this;
    return documents.inTurn(names.map((name) => slotOf(dir, name)), async () => {
      const folder = await nodes.present(dir, "use", call) as Folder;
      if (!nodes.isEditable(dir)) {
        throw new NineError("EROFS", "No file can be created, removed or renamed in this folder");
      }
      return await change(folder).finally(nodes.listings.invalidate);
    });
  }
}

/** The document for a new name: the server's own if it takes the name, and otherwise a temporary file. */
async function newFile(
  nodes: Nodes,
  dir: Node,
  folder: Folder,
  name: string,
  mode: number,
  call: RequestContext,
): Promise<Document> {
  const isTemporary = looksTemporary(name, mode) ||
    await isNamedAfterDocument(nodes, dir, folder, name, call);
  // Without `remove`, an editor's files would stay in the server for ever.
  const isOffered = folder.functions.remove ? !isVimSwapFile(name) : !isTemporary && name !== VIM_PROBE;
  const made = isOffered ? await newDocument(folder, name, call) : undefined;
  if (made) return made;
  if (isTemporary && !looksLikeWord(name)) {
    return new TemporaryFile({ folder: dir.id, name, user: call.user.name, bytes: new Uint8Array() });
  }
  throw new NineError(
    // If mkstemp(3) has drawn such a name by chance, EEXIST makes it draw another.
    isTemporary ? "EEXIST" : "EPERM",
    `The server takes no new file named ${JSON.stringify(name)} in this folder`,
  );
}

/** True for `a.md.tmp` if the folder has or takes `a.md`, and for `a.tmp` or `.a.md.71.tmp` if it lists `a.md`. */
async function isNamedAfterDocument(
  nodes: Nodes,
  dir: Node,
  folder: Folder,
  name: string,
  call: RequestContext,
): Promise<boolean> {
  const target = withoutSuffix(name);
  if (target === name || /^\.*$/.test(target)) return false;
  const stemOf = (name: string) => /[^.]+/.exec(name)?.[0];
  return await nodes.child(dir, target, "use", call) !== undefined ||
    Object.keys(await folder.list(call)).some((other) => stemOf(other) === stemOf(target)) ||
    await newDocument(folder, target, call) !== undefined;
}

function parentOf({ parent }: Node): Node {
  if (parent) return parent;
  throw new NineError("EBUSY", "The server's root cannot be removed or renamed");
}

function exists(dir: Node, name: string): NineError {
  return new NineError("EEXIST", `${dir.path}/${name} already exists`);
}
