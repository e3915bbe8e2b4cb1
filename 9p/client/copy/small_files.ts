/** A fast path for small files: each is opened relative to a held directory and copied in one piece. */
import { S } from "../../qid.ts";
import type { Change } from "../../server/file_server.ts";
import type { CopyAttr, CopySide } from "./side.ts";

/** Bytes of the buffer that such a file goes through. */
const BUFFER_BYTES = 32 * 1024;

/** A directory of one side, held until it is disposed of. */
export interface Folder extends AsyncDisposable {
  /**
   * The attributes of what has the name. Where `isSmall` holds of them, it is also read into `into`, by one request for a
   * byte more than its size, and `count` is how many came.
   */
  read(name: string, into: Uint8Array, signal?: AbortSignal): Promise<{ attr: CopyAttr; count?: number }>;
  /** Makes a regular file with these bytes, and then changes it. False where it could not be made. */
  write(name: string, file: SmallFile, signal?: AbortSignal): Promise<boolean>;
}

export interface SmallFile {
  /** Permission bits until `change`. */
  readonly mode: number;
  readonly bytes: Uint8Array;
  readonly change: Change;
}

type OpenFolder = (path: string, signal?: AbortSignal) => Promise<Folder>;

/** Not a member of the side, or a wrapper made by `{ ...side }` would be bypassed. */
const openers = new WeakMap<CopySide, OpenFolder>();

/** Registers a side's fast path, and returns the side. */
export function withFolders(open: OpenFolder, side: CopySide): CopySide {
  openers.set(side, open);
  return side;
}

/** Without a size or a version, only reading to the end tells what a file holds. */
export function isSmall({ mode, size, version, isSparse }: CopyAttr): boolean {
  return (mode & S.IFMT) === S.IFREG && size > 0 && size < BUFFER_BYTES && version !== 0 && !isSparse;
}

/** The directories and buffers of one copy. */
export class SmallFiles {
  readonly #buffers: Uint8Array[] = [];

  constructor(readonly from: CopySide, readonly to: CopySide, readonly signal: AbortSignal | undefined) {}

  /** Holds a directory of each side. Undefined where a side has no fast path, or its directory cannot be opened. */
  async open(source: string, target: string): Promise<FolderPair | undefined> {
    const openSource = openers.get(this.from);
    const openTarget = openers.get(this.to);
    if (!openSource || !openTarget) return undefined;
    const [from, to] = await Promise.all(
      [openSource(source, this.signal), openTarget(target, this.signal)].map((one) => one.catch(nothing)),
    );
    if (from && to) return new FolderPair(from, to, this.#buffers, this.signal);
    await (from ?? to)?.[Symbol.asyncDispose]();
    return undefined;
  }
}

export class FolderPair implements AsyncDisposable {
  constructor(
    readonly from: Folder,
    readonly to: Folder,
    readonly buffers: Uint8Array[],
    readonly signal: AbortSignal | undefined,
  ) {}

  /**
   * Copies a small file with the attributes that `kept` gives. Any other file, a conflict, or a failure
   * before the copy is created is left to the caller's slow path, which handles and reports it. Undefined if
   * even the attributes are unknown.
   */
  async copy(
    name: string,
    kept: (attr: CopyAttr) => Omit<SmallFile, "bytes">,
  ): Promise<{ attr: CopyAttr; isCopied: boolean } | undefined> {
    const buffer = this.buffers.pop() ?? new Uint8Array(BUFFER_BYTES);
    try {
      // The ordinary copy takes over, and reports a lasting error.
      const found = await this.from.read(name, buffer, this.signal).catch(nothing);
      if (!found) return undefined;
      const { attr, count } = found;
      if (count !== attr.size) return { attr, isCopied: false };
      const { mode, change } = kept(attr);
      const file = { mode, change, bytes: buffer.subarray(0, count) };
      return { attr, isCopied: await this.to.write(name, file, this.signal) };
    } finally {
      this.buffers.push(buffer);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.from[Symbol.asyncDispose]();
    await this.to[Symbol.asyncDispose]();
  }
}

const nothing = () => undefined;
