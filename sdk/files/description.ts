import { checkNewName, type MaybePromise, NineError, type RequestContext } from "../../9p/mod.ts";

/** Text is served as UTF-8. */
export type Contents = string | Uint8Array;

/** A file as functions. Leave out those that it lacks: its permission bits follow from that. */
export interface FileFunctions {
  /** The whole contents. It is called once for each open file, at its first read. */
  read?(call: RequestContext): MaybePromise<Contents>;
  /** In place of `read`, for an endless file: each reader waits for the next piece. `call.signal` is aborted at its close. */
  stream?(call: RequestContext): AsyncIterable<Contents>;
  /** Takes one write of at most 32 KiB as a message. If it throws, the write fails. For a value, use `document`. */
  write?(text: string, call: RequestContext): MaybePromise<unknown>;
  /** In place of `write`, for binary data or any size. It learns of no truncation or close. `data` may be kept. */
  writeBytes?(data: Uint8Array, offset: number, call: RequestContext): MaybePromise<unknown>;
  /** The stream or `read` has an end, as an export has. A swap then never starts it again: its reader gets the rest, or EIO. */
  readonly isFinite?: boolean;
  /** Permission bits. Default: everybody may read, and the node's owner may write. */
  readonly mode?: number;
  /** False hides the file from listings, so that `grep -r` does not wait for a stream. */
  readonly isListed?: boolean;
}

/**
 * Fixed contents, a function that returns the contents, a file's functions, a document, or a folder. The function has no
 * parameter, or TypeScript could not infer those of `write`.
 */
export type Item = Contents | (() => MaybePromise<Contents>) | FileFunctions | Document | Items | Folder;

/** A folder's items by name. */
export interface Items {
  readonly [name: string]: Item;
}

/** A file whose length is known without calling the server's code. */
export class FixedFile implements FileFunctions {
  constructor(readonly contents: Contents) {}

  read(): Contents {
    return this.contents;
  }
}

/** The functions of a `document`. It needs one of `write` and `writeBytes`. */
export interface DocumentFunctions extends Pick<FileFunctions, "mode" | "isListed"> {
  /** The whole contents. It is also called to learn the file's size, so it must change nothing. */
  read?(call: RequestContext): MaybePromise<Contents>;
  /** Takes the whole new text, of at most 16 MiB. If it throws, the writer's close or fsync fails. */
  write?(text: string, call: RequestContext): MaybePromise<unknown>;
  /** In place of `write`, for binary contents. `data` may be kept. */
  writeBytes?(data: Uint8Array, call: RequestContext): MaybePromise<unknown>;
}

export class Document {
  constructor(readonly functions: DocumentFunctions) {}
}

/**
 * A file that holds a value. It gets its whole new contents when a writer closes or syncs it, so `>`, `>>`, `sed -i` and
 * editors work on it.
 *
 * @example A setting
 * ```ts
 * import assert from "node:assert/strict";
 * import { connect, document, files } from "lux9";
 *
 * let motd = "Welcome\n";
 * const server = files({ motd: document({ read: () => motd, write: (text) => motd = text }) });
 *
 * await using tree = await connect(server);
 * await tree.writeFile("/motd", "Closed\nuntil Monday\n");
 * assert.equal(motd, "Closed\nuntil Monday\n");
 * ```
 */
export function document(functions: DocumentFunctions): Document {
  checkKeys("document", functions, ["read", "write", "writeBytes", "mode", "isListed"]);
  if (!functions.write === !functions.writeBytes) {
    throw invalid("A document needs exactly one of write and writeBytes");
  }
  return new Document(functions);
}

/** The optional functions of a `folder`. Each may throw a `NineError` to refuse. */
export interface FolderFunctions {
  /** Looks up one name without a call of `list`. It may also know names that are not listed. */
  find?(name: string, call: RequestContext): MaybePromise<Item | undefined>;
  /**
   * Returns the document for a new name, or undefined to refuse the name. It may be called several times, and should store
   * nothing: the document's `write` gets the first contents.
   */
  create?(name: string, call: RequestContext): MaybePromise<Document | undefined>;
  remove?(name: string, call: RequestContext): MaybePromise<unknown>;
  /** Renames within this folder, and replaces any item named `to`. Default: writes the document `to`, and removes `from`. */
  rename?(from: string, to: string, call: RequestContext): MaybePromise<unknown>;
}

export class Folder {
  readonly list: (call: RequestContext) => MaybePromise<Items>;
  readonly find: FolderFunctions["find"];
  /** Set if listing needs no call of the server's code. */
  readonly fixedItems: Items | undefined;

  constructor(list: Items | Folder["list"], readonly functions: FolderFunctions) {
    this.list = typeof list === "function" ? list : () => list;
    this.fixedItems = typeof list === "function" ? undefined : list;
    this.find = functions.find?.bind(functions);
  }

  /** Whether it is known to take changes without a call of `list`. */
  get isEditable(): boolean {
    const { create, remove, rename } = this.functions;
    return Boolean(create || remove || rename) ||
      this.fixedItems !== undefined && hasDocument(this.fixedItems);
  }
}

/**
 * A folder whose items change. `list` is called for each listing, and for lookups unless there is a `find`. The second
 * argument is the folder's functions, or `find` alone.
 *
 * @example Notes that clients create, rename and remove
 * ```ts
 * import assert from "node:assert/strict";
 * import { connect, document, files, folder } from "lux9";
 *
 * const texts = new Map<string, string>();
 * const note = (name: string) => document({ read: () => texts.get(name)!, write: (text) => texts.set(name, text) });
 * const notes = folder(() => Object.fromEntries(texts.keys().map((name) => [name, note(name)])), {
 *   create: note,
 *   remove: (name) => texts.delete(name),
 * });
 *
 * await using tree = await connect(files({ notes }));
 * await tree.writeFile("/notes/todo", "milk\n");
 * await tree.rename("/notes/todo", "/notes/done");
 * assert.deepEqual([...texts], [["done", "milk\n"]]);
 * ```
 */
export function folder(list: Items | Folder["list"], functions?: FolderFunctions | Folder["find"]): Folder {
  if (!functions || typeof functions === "function") return new Folder(list, { find: functions });
  checkKeys("folder", functions, ["find", "create", "remove", "rename"]);
  return new Folder(list, functions);
}

const withDocument = new WeakMap<Items, boolean>();

/** Each stat of a folder asks, so the answer is kept. Getters are not called. */
function hasDocument(items: Items): boolean {
  return withDocument.getOrInsertComputed(
    items,
    () =>
      Object.values(Object.getOwnPropertyDescriptors(items)).some(({ value }) => value instanceof Document),
  );
}

function checkKeys(kind: string, functions: object, known: readonly string[]): void {
  const other = Object.keys(functions).find((key) => !known.includes(key));
  if (other !== undefined) throw invalid(`A ${kind} has no ${other}: it takes ${known.join(", ")}`);
}

/** An item without its short forms. */
export type FullItem = FileFunctions | Document | Folder;

const FUNCTIONS = ["read", "stream", "write", "writeBytes"] as const;
const KEYS: readonly string[] = [...FUNCTIONS, "mode", "isListed", "isFinite"];

/** Turns the short forms of an item into a full one. Throws for anything else. */
export function spellOut(item: Item, path: string): FullItem {
  if (item instanceof Folder || item instanceof Document) return item;
  if (typeof item === "function") return { read: item };
  if (typeof item === "string" || item instanceof Uint8Array) return new FixedFile(item);
  if (
    typeof item !== "object" || item === null || Array.isArray(item) || item instanceof Map ||
    item instanceof Promise
  ) {
    throw invalid(`${path} is ${kindOf(item)}: give a string, bytes, a function, an object, or folder(…)`);
  }
  const file = item as FileFunctions;
  if (!FUNCTIONS.some((key) => typeof file[key] === "function")) return folder(item as Items);
  const other = Object.keys(item).find((key) => !KEYS.includes(key));
  if (other !== undefined) {
    throw invalid(`${path} has a file's functions, and also ${other}: for a folder, write folder({ … })`);
  }
  if (file.read && file.stream || file.write && file.writeBytes) {
    throw invalid(`${path} may have only one of read and stream, and one of write and writeBytes`);
  }
  return file;
}

/** Checks the fixed part of a tree, so that a mistake stops the start of a server instead of a later request. */
export function checkItems(items: Items, path: string): void {
  for (const [name, item] of Object.entries(items)) {
    checkNewName(name);
    const isFixedFolder = spellOut(item, `${path}/${name}`) instanceof Folder && !(item instanceof Folder);
    if (isFixedFolder) checkItems(item as Items, `${path}/${name}`);
  }
}

export function bytesOf(contents: Contents, path: string): Uint8Array {
  if (typeof contents === "string") return new TextEncoder().encode(contents);
  // A copy: the server may change its array while a reader is half way through.
  if (contents instanceof Uint8Array) return new Uint8Array(contents);
  throw new TypeError(`The function of ${path} gave ${kindOf(contents)}: give a string or a Uint8Array`);
}

function kindOf(value: unknown): string {
  return value === null || value === undefined
    ? String(value)
    : `a value of type ${value.constructor?.name ?? "Object"}`;
}

function invalid(message: string): NineError {
  return new NineError("EINVAL", message);
}
