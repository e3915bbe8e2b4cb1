import type { FileInfo } from "../base/api.ts";
import { BASE, isWithin, join } from "../base/paths.ts";

export interface Pin {
  readonly path: string;
  /** When the whole folder was last copied. */
  readonly copiedAt?: string;
  readonly files?: number;
  readonly bytes?: number;
  /** Files that are listed without their contents. */
  readonly missing?: number;
  readonly trouble?: string;
  /** The node's description of the built-in translators that its pipelines would run. */
  readonly translators?: { readonly name: string }[];
}

/** A file or folder as the page shows it offline: the node's version, with this browser's edits. */
export interface Copy extends FileInfo {
  readonly blob?: Blob;
}

/** A change that the node does not have yet. Edits are sent in the order of their keys. */
export type Edit =
  & { readonly key?: number; readonly path: string; readonly trouble?: string }
  & (
    | {
      readonly kind: "write";
      readonly blob: Blob;
      readonly modified: string;
      readonly base?: Copy;
      readonly id: string;
    }
    | { readonly kind: "mkdir" }
    | { readonly kind: "move"; readonly to: string }
    | { readonly kind: "remove"; readonly base: Copy }
  );

/** Tells the person that an edit had another result than they saw. */
export interface Notice {
  readonly key?: number;
  readonly path: string;
  readonly text: string;
}

export const FILE_BYTES_MAX = 32_000_000;
const REOPENS_MAX = 50;
const REOPEN_MS = 200;
const TABLES = ["pins", "copies", "edits", "notices"] as const;
export type Tables = Record<typeof TABLES[number], IDBObjectStore>;

/** One user's pinned folders and edits, in IndexedDB. */
export class Store {
  readonly user: string;
  readonly name: string;
  readonly #onEvicted?: () => void;
  #database: Promise<IDBDatabase>;

  /** `onEvicted` is called when the browser has deleted the database. The store then goes on with an empty one. */
  constructor(user: string, onEvicted?: () => void) {
    this.user = user;
    this.name = `lux9-pinned${BASE} ${user}`;
    this.#onEvicted = onEvicted;
    this.#database = this.#open();
  }

  pins = (): Promise<Pin[]> => this.#read("pins", (table) => table.getAll());
  edits = (): Promise<Edit[]> => this.#read("edits", (table) => table.getAll());
  editAfter = (key: number): Promise<Edit | undefined> =>
    this.#read("edits", (table) => table.get(IDBKeyRange.lowerBound(key, true)));
  notices = (): Promise<Notice[]> => this.#read("notices", (table) => table.getAll());
  copy = (path: string): Promise<Copy | undefined> => this.#read("copies", (table) => table.get(path));
  copiesBelow = (path: string): Promise<Copy[]> => this.#read("copies", (table) => table.getAll(below(path)));

  /** One transaction, which other tabs see whole or not at all. `act` may await only its tables' requests. */
  async change<T>(
    act: (tables: Tables) => T | Promise<T>,
    durability: IDBTransactionDurability = "strict",
  ): Promise<T> {
    const transaction = (await this.#database).transaction(TABLES, "readwrite", { durability });
    const failure = new Promise<Error | undefined>((done) => {
      transaction.oncomplete = () => done(undefined);
      transaction.onabort = () =>
        done(
          new Error(
            `The browser did not store it (${transaction.error?.name}): free some space, or unpin a folder`,
          ),
        );
    });
    let result: T;
    try {
      result = await act(
        Object.fromEntries(TABLES.map((name) => [name, transaction.objectStore(name)])) as Tables,
      );
    } catch (thrown) {
      if (!transaction.error) transaction.abort();
      throw thrown;
    }
    return await failure.then((error) => error ? Promise.reject(error) : result);
  }

  async #open(): Promise<IDBDatabase> {
    const opening = indexedDB.open(this.name, 1);
    opening.onupgradeneeded = () => {
      for (const name of ["pins", "copies"]) opening.result.createObjectStore(name, { keyPath: "path" });
      for (const name of ["edits", "notices"]) {
        opening.result.createObjectStore(name, { keyPath: "key", autoIncrement: true });
      }
    };
    const database = await resultOf(opening);
    // This event comes only when the browser has closed the database by force.
    database.onclose = () => {
      this.#database = this.#reopen();
      this.#onEvicted?.();
    };
    return database;
  }

  /** The browser aborts an open until it has finished deleting. */
  async #reopen(): Promise<IDBDatabase> {
    for (let tries = 1;; tries++) {
      try {
        return await this.#open();
      } catch (thrown) {
        if (tries === REOPENS_MAX) throw thrown;
        await new Promise((wake) => setTimeout(wake, REOPEN_MS));
      }
    }
  }

  async #read<T>(name: keyof Tables, ask: (table: IDBObjectStore) => IDBRequest<T>): Promise<T> {
    return await resultOf(ask((await this.#database).transaction(name).objectStore(name)));
  }
}

export function resultOf<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

/** The keys of all paths below a folder: "0" is the character after "/". */
export function below(folder: string): IDBKeyRange {
  const start = join(folder, "");
  return IDBKeyRange.bound(start, `${start.slice(0, -1)}0`, true, true);
}

export const pathsOf = (edit: Edit): string[] => edit.kind === "move" ? [edit.path, edit.to] : [edit.path];

/** Whether an edit is at, above or below a path. */
export const touches = (edit: Edit, path: string): boolean =>
  pathsOf(edit).some((one) => isWithin(one, path) || isWithin(path, one));
