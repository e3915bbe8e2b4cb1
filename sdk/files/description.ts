import { type Call, checkNewName, type Later, NineError } from "../../9p/mod.ts";

/** Text is served as UTF-8. */
export type Contents = string | Uint8Array;

/** A file as functions. Leave out those that it lacks: its permission bits follow from that. */
export interface FileFunctions {
  /** The whole contents. It is called once for each open file, at its first read. */
  read?(call: Call): Later<Contents>;
  /** In place of `read`, for an endless file: each reader waits for the next piece. `call.signal` is aborted at its close. */
  stream?(call: Call): AsyncIterable<Contents>;
  /** Takes the text of one write, of at most 32 KiB. If it throws, the write fails. */
  write?(text: string, call: Call): Later<unknown>;
  /** In place of `write`, for binary data or any size. `data` may be kept. */
  writeBytes?(data: Uint8Array, offset: number, call: Call): Later<unknown>;
  /** Permission bits. Default: everybody may read, and the node's owner may write. */
  readonly mode?: number;
  /** False hides the file from listings, so that `grep -r` does not wait for a stream. */
  readonly isListed?: boolean;
}

/**
 * Fixed contents, a function that returns the contents, a file's functions, or a folder. The function has no parameter, or
 * TypeScript could not infer those of `write`.
 */
export type Item = Contents | (() => Later<Contents>) | FileFunctions | Items | Folder;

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

export class Folder {
  constructor(
    readonly list: (call: Call) => Later<Items>,
    readonly find?: (name: string, call: Call) => Later<Item | undefined>,
  ) {}
}

/**
 * A folder whose items change. `list` is called for each listing. A name is looked up by `find`, which may also know names
 * that are not listed, or else by `list`.
 */
export function folder(list: Items | Folder["list"], find?: Folder["find"]): Folder {
  return new Folder(typeof list === "function" ? list : () => list, find);
}

const FUNCTIONS = ["read", "stream", "write", "writeBytes"] as const;
const KEYS: readonly string[] = [...FUNCTIONS, "mode", "isListed"];

/** Turns the short forms of an item into one of the two full ones. Throws for anything else. */
export function spellOut(item: Item, path: string): FileFunctions | Folder {
  if (item instanceof Folder) return item;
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
