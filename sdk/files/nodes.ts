import {
  checkNewName,
  type MaybePromise,
  NineError,
  pathOfText,
  type Qid,
  Qt,
  reasonOf,
  type RequestContext,
  then,
} from "../../9p/mod.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { Document, Folder, type FullItem, type Item, spellOut } from "./description.ts";
import { type Purpose, RecentListings } from "./recent_listings.ts";
import { NewDocument, TemporaryFile, type UnsavedFile } from "./temporary_file.ts";
import { STORE_NAME, type TemporaryStore } from "./temporary_store.ts";

const REMEMBERED_MAX = 16_384;

/** A file or folder of `files` that a client has looked up. */
export class Node {
  readonly qid: Qid;
  holders = 0;

  /** `id` is the node's path before any rename, so its qid is the same after a restart or a swap. */
  constructor(
    readonly parent: Node | undefined,
    public name: string,
    readonly id: string,
    public item: FullItem,
  ) {
    const isFolder = item instanceof Folder;
    this.qid = { type: isFolder ? Qt.DIR : Qt.FILE, version: 0, path: pathOfText(isFolder ? `${id}/` : id) };
  }

  /** From the server's root, whose path is empty. */
  get path(): string {
    return this.parent ? `${this.parent.path}/${this.name}` : "";
  }

  get slot(): string {
    return this.parent ? slotOf(this.parent, this.name) : "";
  }
}

/** Identifies a name in a folder, whichever file has that name. */
export function slotOf(dir: Node, name: string): string {
  return `${dir.id}/${name}`;
}

/** Looks up and lists the nodes of one server. */
export class Nodes {
  readonly root: Node;
  readonly listings = new RecentListings();
  /** By slot. */
  unsaved = new Map<string, UnsavedFile>();
  /** Absent for a server without a state folder, as in a test. */
  temporaryStore: TemporaryStore | undefined;
  /** The ids that differ from their slots. Clients expect a file to keep its qid through a rename. */
  movedIds = new Map<string, string>();
  /** The ids of files whose last save failed. Their writers may not know, since 9pfuse and shells ignore an error of close. */
  failedSaves = new Set<string>();
  readonly #held = new Map<Qid["path"], Node>();
  /** The ids of folders in which a document was seen. */
  readonly #withDocuments = new Set<string>();
  readonly #reportedPaths = new Set<string>();

  constructor(root: Folder) {
    this.root = new Node(undefined, "/", "", root);
  }

  hold(node: Node): void {
    if (node.holders++ === 0) this.#held.set(node.qid.path, node);
  }

  drop(node: Node): void {
    if (--node.holders === 0) this.#held.delete(node.qid.path);
  }

  noteFailedSave({ id }: Node): void {
    evictOldest(this.failedSaves, REMEMBERED_MAX);
    this.failedSaves.add(id);
  }

  dropUnsaved(slot: string): void {
    if (this.unsaved.get(slot)?.bytes) this.temporaryStore?.remove(slot);
    this.unsaved.delete(slot);
  }

  /** Whether clients may make files in a folder, if only temporary ones. */
  isEditable({ id, item }: Node): boolean {
    return item instanceof Folder && (item.isEditable || this.#withDocuments.has(id));
  }

  child(dir: Node, name: string, purpose: Purpose, call: RequestContext): MaybePromise<Node | undefined> {
    return then(
      this.#find(dir, name, purpose, call),
      (item) => item === undefined ? undefined : this.intern(dir, name, item),
    );
  }

  /** The node of an item: the one that clients hold, if there is one. */
  intern(dir: Node, name: string, item: Item): Node {
    const node = this.#newNode(dir, name, item);
    const known = this.#held.get(node.qid.path);
    return known?.name === name ? Object.assign(known, { item: node.item }) : node;
  }

  /** Looks the node up again: a client may hold it for long, as a shell holds its working directory. */
  present(node: Node, purpose: Purpose, call: RequestContext): MaybePromise<FullItem> {
    const { parent, name, path } = node;
    if (!parent) return node.item;
    return then(this.#find(parent, name, purpose, call), (given) => {
      const item = given === undefined ? undefined : spellOut(given, path);
      if (item && item instanceof Folder === node.item instanceof Folder) return node.item = item;
      throw new NineError("ENOENT", `${path} is gone`);
    });
  }

  /** All nodes in a folder. An item that cannot be a file is left out, and reported in the server's log. */
  children(dir: Node, call: RequestContext): MaybePromise<Node[]> {
    const listed = then(
      this.present(dir, "list", call),
      (item) => this.listings.list(dir.id, item as Folder, call),
    );
    return then(listed, (items) => {
      const entries = Object.entries(items).filter(([name]) => name !== STORE_NAME);
      for (const file of this.unsaved.values()) {
        const isShown = file.bytes && file.folder === dir.id && file.user === call.user.name;
        if (isShown && !Object.hasOwn(items, file.name)) entries.push([file.name, new TemporaryFile(file)]);
      }
      return entries.flatMap(([name, item]) => {
        try {
          checkNewName(name);
          if (!name.isWellFormed()) throw new NineError("EILSEQ", "The name has half of a surrogate pair");
          return this.#newNode(dir, name, item);
        } catch (thrown) {
          this.#report(dir, name.slice(0, 300), thrown);
          return [];
        }
      });
    });
  }

  /** Gives a node another name in its folder. The next file with its old name gets another qid. */
  move(node: Node, name: string): void {
    evictOldest(this.movedIds, REMEMBERED_MAX);
    this.movedIds.set(node.slot, crypto.randomUUID());
    node.name = name;
    this.movedIds.delete(node.slot);
    this.movedIds.set(node.slot, node.id);
  }

  #find(dir: Node, name: string, purpose: Purpose, call: RequestContext): MaybePromise<Item | undefined> {
    if (name === STORE_NAME) return undefined;
    return then(this.present(dir, purpose, call), (item) => {
      const folder = item as Folder;
      const file = this.unsaved.size > 0 ? this.unsaved.get(slotOf(dir, name)) : undefined;
      if (file?.bytes) return new TemporaryFile(file);
      const found = this.listings.find(dir.id, folder, name, purpose, call);
      return file
        ? then(found, (stored): MaybePromise<Item | undefined> => stored ?? newDocument(folder, name, call))
        : found;
    });
  }

  #newNode(dir: Node, name: string, given: Item): Node {
    const slot = slotOf(dir, name);
    if (given instanceof Document) {
      evictOldest(this.#withDocuments, REMEMBERED_MAX);
      this.#withDocuments.add(dir.id);
    }
    return new Node(dir, name, this.movedIds.get(slot) ?? slot, spellOut(given, `${dir.path}/${name}`));
  }

  #report(dir: Node, name: string, thrown: unknown): void {
    const path = `${dir.path}/${name}`;
    if (this.#reportedPaths.has(path)) return;
    evictOldest(this.#reportedPaths, REMEMBERED_MAX);
    this.#reportedPaths.add(path);
    console.error(
      `The listing of ${dir.path || "/"} leaves out ${JSON.stringify(name)}: ${reasonOf(thrown)}`,
    );
  }
}

/** Asks a folder's `create`. Undefined if the folder takes no file of that name. */
export async function newDocument(
  folder: Folder,
  name: string,
  call: RequestContext,
): Promise<NewDocument | undefined> {
  const made = await folder.functions.create?.(name, call);
  if (made === undefined) return undefined;
  if (made instanceof Document) return new NewDocument(made.functions);
  throw new TypeError(
    `create(${JSON.stringify(name)}) must return document({ … }), or undefined to refuse the name`,
  );
}
