import { canWrite, NineError, O } from "lux9";
import { arrivedText, Removals } from "../../lib/saves/mod.ts";
import type { Key } from "./history.ts";
import { OPEN_BYTES_MAX, OPENS_MAX, VALUE_BYTES_MAX } from "./limits.ts";
import { PRESENT, randomId, type Store } from "./store.ts";

/** Names a key in the present store or in a transaction. */
export interface KeyAddress {
  readonly view: number;
  readonly file: number;
  name: string;
}

/** A key that was created, and whose first value is still being written. */
export type NewKey = KeyAddress & Key;

/** The contents of one open file. A swap carries them over. */
export interface Contents {
  bytes: Uint8Array;
  /** After a failed write or fsync nothing is stored: the writer has been told, and the value may have a gap. */
  state: "stored" | "draft" | "failed";
  /**
   * The bytes from here on are added to the value that the key has by then. 9pfuse drops O_APPEND, so this is set for every file
   * that was not truncated, until a write changes an earlier byte.
   */
  appendedAt: number | undefined;
  /** It is among the `drafts` of its transaction. */
  isCounted?: boolean;
}

export interface OpenFile {
  /** Absent for a status file. */
  readonly key: KeyAddress | undefined;
  readonly flags: number;
  contents: Contents;
  /** Of a file that is open for writing, until its first write: who opened it, and when. */
  opening?: { readonly user: string; readonly atMs: number };
  /** Why its value was refused, and as much of that value as has arrived. */
  refusal?: { readonly thrown: unknown; readonly bytes: Uint8Array; readonly isPartial: boolean };
  /** The key has been open for writing elsewhere at the same time. */
  isShared?: boolean;
  /** Set if the key replaces one that was just removed. */
  replacement?: Disposable;
}

/** A truncation by name belongs to an open that came at most so long before it. */
const OPENING_MS = 5000;
const FAILED_KEYS_MAX = 16_384;
/** Each holds a value in memory. */
const REMOVALS_MAX = 32;
const EMPTY = new Uint8Array();

/** Each open file has its own copy of a value. Writes change the copy, which is stored whole at close or fsync. */
export class OpenFiles {
  readonly newKeys = new Set<NewKey>();
  readonly #files = new Set<OpenFile>();
  /** The keys whose last draft was discarded, by `idOf`. */
  readonly #failedKeys = new Set<string>();

  /** The present keys that were just removed, by name. */
  readonly #removals: Removals<Key & { readonly value: Uint8Array }>;

  constructor(readonly store: Store) {
    this.#removals = new Removals(REMOVALS_MAX, store.now);
  }

  find(view: number, name: string, user: string): Key | undefined {
    return this.store.view(view, user).find("name", name) ??
      [...this.newKeys].find((key) => key.view === view && key.name === name);
  }

  /** Follows a rename. A key that was replaced leads to its successor, so that it never seems to be missing. */
  locate({ view, file, name }: KeyAddress, user: string): Key | undefined {
    return this.store.view(view, user).find("file", file) ??
      [...this.newKeys].find((key) => key.view === view && key.file === file) ?? this.find(view, name, user);
  }

  anyOpen({ view, file }: KeyAddress): OpenFile | undefined {
    return this.#files.values().find(({ key }) => key?.view === view && key.file === file);
  }

  isNew(key: Key): key is NewKey {
    return this.newKeys.has(key as NewKey);
  }

  hasDraft(view: number): boolean {
    return [...this.#files].some(({ key, contents }) => key?.view === view && contents.state !== "stored");
  }

  /** The caller opens the key next. */
  create(view: number, name: string, flags: number, user: string): KeyAddress {
    const key = { view, name, file: randomId(), size: 0, timeMs: this.store.now() };
    this.#checkRoom(1, 0);
    if (canWrite(flags)) this.newKeys.add(key);
    else this.store.view(view, user).update([{ ...key, value: EMPTY }], { user, action: "write" });
    return key;
  }

  open(address: KeyAddress, flags: number, user: string): OpenFile {
    const key = this.locate(address, user);
    if (!key || this.isNew(key) && !canWrite(flags)) {
      throw new NineError("ENOENT", `The key ${JSON.stringify(address.name)} has no value`);
    }
    const isCut = canWrite(flags) && (flags & O.TRUNC) !== 0;
    const bytes = isCut || this.isNew(key) ? EMPTY : this.store.view(address.view, user).value(key.name);
    const state = isCut || this.isNew(key) ? "draft" : "stored";
    const appendedAt = canWrite(flags) && !isCut ? bytes.length : undefined;
    const opening = canWrite(flags) ? { user, atMs: this.store.now() } : undefined;
    const file = this.#add({ key: address, flags, contents: { bytes, state, appendedAt }, opening });
    if (address.view === PRESENT && this.isNew(key)) file.replacement = this.#removals.hold(key.name, user);
    for (const other of canWrite(flags) ? this.#otherWriters(file) : []) {
      other.isShared = file.isShared = true;
    }
    return file;
  }

  /** Runs a change that takes a key from its name, and remembers its value in case a refused one is written there next. */
  takeAway(view: number, key: Key, user: string, change: () => void): void {
    const value = view === PRESENT ? this.store.view(view, user).value(key.name) : undefined;
    change();
    if (value) this.#removals.note(key.name, user, { ...key, value });
  }

  /** Stores the value again that a key had before this user removed it, because the file's new value was not stored. */
  bringBack({ key: address }: OpenFile, user: string): void {
    if (address?.view !== PRESENT) return;
    const { name } = address;
    const old = this.#removals.find(name, user);
    const view = this.store.view(PRESENT, user);
    if (!old || view.find("name", name)) return;
    // The old key may live on under the name of an editor's backup.
    view.update([{ name, file: randomId(), value: old.value }], { user, action: "write" });
    this.#removals.forget(name);
  }

  openText(text: string | Uint8Array): OpenFile {
    const contents = {
      bytes: typeof text === "string" ? new TextEncoder().encode(text) : text,
      state: "stored",
      appendedAt: undefined,
    } as const;
    return this.#add({ key: undefined, flags: O.RDONLY, contents });
  }

  write(file: OpenFile, offset: number, data: Uint8Array, user: string): void {
    const { contents, flags } = file;
    file.opening = undefined;
    // The kernel's length counts the other writers' appends, which this copy lacks. They must not become a hole.
    const isPastOthers = file.isShared && contents.appendedAt !== undefined && offset > contents.bytes.length;
    const at = flags & O.APPEND || isPastOthers ? contents.bytes.length : offset;
    if (at < (contents.appendedAt ?? 0)) contents.appendedAt = undefined;
    try {
      this.#resize(file, Math.max(contents.bytes.length, at + data.length), user);
    } catch (thrown) {
      file.refusal ??= {
        thrown,
        bytes: arrivedText(contents.bytes, at, data),
        isPartial: true,
      };
      throw thrown;
    }
    contents.bytes.set(data, at);
  }

  truncate(file: OpenFile, size: number, user: string): void {
    this.#resize(file, size, user);
    file.contents.appendedAt = undefined;
  }

  /**
   * For O_TRUNC, 9pfuse and v9fs open a key and then truncate it by name. That goes into the opener's draft, so the value still
   * changes whole. Several may be opening it at once, so none of them keeps the old tail.
   */
  truncateKey(address: KeyAddress, size: number, user: string): void {
    const openers = [...this.#files].filter(({ key, opening }) =>
      key?.view === address.view && key.file === address.file && opening?.user === user
    );
    const last = openers.at(-1);
    if (last && size === 0 && this.store.now() - last.opening!.atMs < OPENING_MS) {
      this.truncate(last, size, user);
    } else {
      const own = this.open(address, O.WRONLY, user);
      try {
        this.truncate(own, size, user);
        this.sync(own, user);
      } finally {
        this.close(own);
      }
    }
    for (const { contents, flags } of openers) {
      if (!(flags & O.APPEND)) contents.appendedAt = undefined;
      if (contents.appendedAt === undefined) contents.bytes = contents.bytes.slice(0, size);
    }
  }

  /** Stores the draft. As on a disk, writes to a key that was removed meanwhile go nowhere. */
  sync(file: OpenFile, user: string): void {
    const { key: address, flags, contents } = file;
    if (!address || contents.state === "stored") return;
    if (contents.state === "failed") throw failed();
    contents.state = "failed";
    const key = this.locate(address, user);
    if (key) {
      const view = this.store.view(address.view, user);
      const { bytes, appendedAt } = contents;
      const isWhole = appendedAt === undefined || this.isNew(key);
      const value = isWhole ? bytes : joined(view.value(key.name), bytes.subarray(appendedAt));
      try {
        view.update([{ ...key, value }], { user, action: "write" });
      } catch (thrown) {
        file.refusal = { thrown, bytes: value, isPartial: false };
        throw thrown;
      }
      // A file that was written from its start may be a whole value too, as with two `>` of a new key.
      for (const other of appendedAt === undefined ? this.#otherWriters(file) : []) {
        if (other.contents.appendedAt === 0 && !(other.flags & O.APPEND)) {
          other.contents.appendedAt = undefined;
        }
      }
      if (address.view === PRESENT) this.#removals.forget(key.name);
      this.newKeys.delete(key as NewKey);
      this.#failedKeys.delete(idOf(address.view, key.file));
    }
    if (contents.isCounted) this.store.countDraft(address.view, -1);
    contents.isCounted = false;
    contents.state = "stored";
    if (flags & O.APPEND || contents.appendedAt !== undefined) contents.appendedAt = contents.bytes.length;
  }

  /** Throws if the last write to a key that is about to replace another has failed. 9pfuse and shells ignore an error of close. */
  prepareToReplace(view: number, key: Key, user: string): void {
    const files = [...this.#files].filter((one) => one.key?.view === view && one.key.file === key.file);
    // A mount may send the close after the rename. A new key can wait for it, as it replaces nothing until it is stored.
    for (const file of files) if (!this.isNew(key) || file.contents.state === "failed") this.sync(file, user);
    if (!this.#failedKeys.has(idOf(view, key.file))) return;
    throw new NineError(
      "EIO",
      `The last write to ${
        JSON.stringify(key.name)
      } failed, so it cannot replace another key: write it again`,
    );
  }

  /** Discards the draft, if there still is one. */
  close(file: OpenFile): void {
    this.#files.delete(file);
    file.replacement?.[Symbol.dispose]();
    if (file.key && file.contents.state !== "stored") {
      const [oldest] = this.#failedKeys.add(idOf(file.key.view, file.key.file));
      if (this.#failedKeys.size > FAILED_KEYS_MAX) this.#failedKeys.delete(oldest);
    }
    const open = [...this.#files];
    for (const key of this.newKeys) {
      if (key.file === file.key?.file && !open.some((one) => one.key?.file === key.file)) {
        this.newKeys.delete(key);
      }
    }
  }

  #otherWriters(file: OpenFile): OpenFile[] {
    const { view, file: id } = file.key!;
    return [...this.#files].filter((one) =>
      one !== file && canWrite(one.flags) && one.key?.view === view && one.key.file === id
    );
  }

  #add(file: OpenFile): OpenFile {
    this.#checkRoom(1, file.contents.bytes.length);
    this.#files.add(file);
    return file;
  }

  #resize({ key: address, contents }: OpenFile, size: number, user: string): void {
    if (contents.state === "failed") throw failed();
    contents.state = "failed";
    if (address && address.view !== PRESENT && !contents.isCounted) {
      this.store.countDraft(address.view, 1);
      contents.isCounted = true;
    }
    checkSize(size);
    // Storing checks the limits too, but shells do not see an error of close.
    const key = address?.view === PRESENT && this.locate(address, user);
    if (key) this.store.history.checkValue(key.name, size);
    this.#checkRoom(0, size - contents.bytes.length);
    if (size !== contents.bytes.length) contents.bytes = resized(contents.bytes, size);
    contents.state = "draft";
  }

  #checkRoom(files: number, bytes: number): void {
    for (const { contents } of this.#files) bytes += contents.bytes.length;
    if (this.#files.size + files <= OPENS_MAX && bytes <= OPEN_BYTES_MAX) return;
    throw new NineError(
      "ENOBUFS",
      `${this.#files.size + files} open files would hold ${bytes} bytes; ` +
        `the limits are ${OPENS_MAX} and ${OPEN_BYTES_MAX}: close some`,
    );
  }
}

function idOf(view: number, file: number): string {
  return `${view}/${file}`;
}

function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  const both = resized(first, first.length + second.length);
  both.set(second, first.length);
  return both;
}

function resized(bytes: Uint8Array, size: number): Uint8Array {
  checkSize(size);
  const copy = new Uint8Array(size);
  copy.set(bytes.subarray(0, size));
  return copy;
}

function checkSize(size: number): void {
  if (size <= VALUE_BYTES_MAX) return;
  throw new NineError("EFBIG", `A value of ${size} bytes or more; the limit is ${VALUE_BYTES_MAX}`);
}

function failed(): NineError {
  return new NineError("EIO", "A write to this open file has failed, so the key is unchanged: open it again");
}
