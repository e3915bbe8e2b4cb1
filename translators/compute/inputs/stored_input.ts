import { createHash, type Hash, hash as hashOf } from "node:crypto";
import { ALL_READERS, readersOfMode } from "./readers.ts";
import {
  type Attr,
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  Qt,
  type RequestContext,
  S,
  then,
} from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { type HashJobs, PIECE_BYTES } from "./hash_jobs.ts";
import { isCoarse, mayLackChangeTime, racyMs, settleMs } from "../../../lib/time/racy_times.ts";
import { hashOfParts } from "../key.ts";
import { type Origin, type Peers, stampOf } from "../peers.ts";
import { type HashCache, usefulOrigin } from "./hash_cache.ts";
import { ioBuffer } from "../../../lib/io/io_buffer.ts";
import { turns } from "../../../lib/async/turns.ts";
import { type Input, SHORT_BYTES } from "./input.ts";
import { attempt, orElse } from "../../../lib/async/maybe_promise.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";
import { looksComputed } from "../../../9p/client_only.ts";

/** A tree's input above this size is known by its path, size and times: to hash it would be to read all of it. */
const HASHED_BYTES_MAX = 16 * 1024 * 1024;

/** Identifies a file's contents without reading them. */
export function identityOf(attr: Attr): string {
  return `${attr.qid.path}:${stampOf(attr)}`;
}

/** Only regular files are inputs, not streams or control files. EINVAL, or EISDIR. */
function checkRegular({ qid, mode, size }: Attr, path: string): void {
  if (qid.type & Qt.DIR) {
    throw new NineError("EISDIR", `${path} is a directory: name files, or a glob as ${path}/*`);
  }
  if ((mode & S.IFMT) !== S.IFREG || (qid.version === 0 && size === 0)) {
    throw new NineError(
      "EINVAL",
      `${path} is not a regular file: inputs must be stored or computed files`,
    );
  }
}

type Server = FileServer<object, unknown>;

/** How much may still be kept in memory of short inputs. */
export interface Pins {
  bytesLeft: number;
}

export interface StoredOptions {
  readonly server: Server;
  readonly node: object;
  readonly path: string;
  readonly known: HashCache;
  readonly jobs: HashJobs;
  /** Who reads; its signal ends slow reads. It must live as long as the input. */
  readonly call: RequestContext;
  /** Whether a long file may be read in order to hash it. */
  readonly start: boolean;
  /** The memory budget, which several inputs may share. */
  readonly pins: Pins;
  /** EFBIG for more than that. */
  readonly bytesMax?: number;
  /** For a tree translator: parts are read in any order, so only the file's times can show a change. */
  readonly seeks?: boolean;
  /** With this, contents that are on another node stay there until `fetch` is called. */
  readonly peers?: Peers;
}

/** Opens and hashes a stored file as the calling user. With `start` false, undefined if that means reading a long file. */
export function openStored(options: StoredOptions): MaybePromise<Input | undefined> {
  return new StoredInput(options).open();
}

class StoredInput implements Input {
  hash = "";
  isStamped = false;
  size = 0;
  version = 0;
  mtimeSec = 0;
  readers = ALL_READERS;
  origin: Origin | undefined;
  fetch: Input["fetch"];
  readonly #options: StoredOptions;
  #handle: unknown;
  #isOpen = false;
  #identity = "";
  #bytes: Uint8Array | undefined;
  /** The hash was made of the bytes that are kept. */
  #isPinned = false;
  /** The file had changed so recently that another change might not show in its times. */
  #isRacy = false;
  /** Any change of the file would show in its attributes. */
  #hasTellingTimes = false;
  /** Hash of the file up to the last byte read. It is made only where the file's times do not vouch for the bytes. */
  #hashRead: Hash | undefined;
  #readBytes = 0;
  #isInOrder = true;

  constructor(options: StoredOptions) {
    this.#options = options;
  }

  get path(): string {
    return this.#options.path;
  }

  get stamp(): string {
    return this.#identity.slice(this.#identity.indexOf(":") + 1);
  }

  open(): MaybePromise<this | undefined> {
    const { server, node, call } = this.#options;
    server.hold?.(node);
    return orElse(
      () =>
        then(server.open?.(node, O.RDONLY, call), (handle) => {
          this.#handle = handle;
          this.#isOpen = true;
          return then(this.#look(), (attr) => this.#settled(attr));
        }),
      () => this.#isOpen ? this.close() : server.drop?.(node),
    );
  }

  /** Waits until a long file that has just changed is no longer racy, so that its hash can be cached. */
  #settled(attr: Attr): MaybePromise<this | undefined> {
    const { start, seeks } = this.#options;
    // With whole seconds the wait is long, so only a tree waits: it has nothing but the times to go by.
    const isWorthWaiting = start && (seeks || attr.size > SHORT_BYTES && !isCoarse(attr));
    const waitMs = isWorthWaiting ? settleMs(attr) : 0;
    if (waitMs === 0) return this.#examine(attr);
    return pause(waitMs + 1).then(() => this.#look()).then((attr) => this.#examine(attr));
  }

  #hasRacyTimes(attr: Attr): boolean {
    return (this.#options.seeks ? settleMs(attr) : racyMs(attr)) > 0;
  }

  #examine(attr: Attr): MaybePromise<this | undefined> {
    const { server, node, path, known, start, seeks, peers, bytesMax = Infinity } = this.#options;
    checkRegular(attr, path);
    if (!server.read) throw new NineError("EOPNOTSUPP", `${path} cannot be read`);
    if (attr.size > bytesMax) {
      throw new NineError("EFBIG", `${path} has ${attr.size} bytes; the limit is ${bytesMax}`);
    }
    this.size = attr.size;
    this.version = attr.qid.version;
    this.mtimeSec = attr.mtimeSec;
    this.readers = readersOfMode(attr.mode);
    this.#identity = identityOf(attr);
    this.#hasTellingTimes = !isCoarse(attr) && racyMs(attr) === 0;
    const origin = this.origin = usefulOrigin(peers, node, attr);
    if (seeks && attr.size > HASHED_BYTES_MAX) {
      this.#isRacy = this.#hasRacyTimes(attr);
      this.isStamped = true;
      this.hash = createHash("sha256").update(`lux9 stamp ${this.#identity} ${path}`).digest("hex");
      return this;
    }
    const isReadAgain = start && !origin && mayLackChangeTime(attr) && !looksComputed(attr);
    const hash = (isReadAgain ? undefined : known.get(this.#identity)) ??
      (origin && known.load(origin, this.size));
    if (hash !== undefined) {
      // The result may be cached too, and then the file is never read.
      this.hash = hash;
      this.#save();
      return this;
    }
    this.#isRacy = this.#hasRacyTimes(attr);
    if (!origin?.isAbsent()) return this.#hashContents(start);
    this.isStamped = true;
    this.hash = hashOfParts(["lux9 origin", origin.id]);
    let fetching: Promise<unknown> | undefined;
    this.fetch = () =>
      fetching ??= Promise.try(() => this.#hashContents(true)).then(() => {
        this.isStamped = false;
        this.fetch = undefined;
      });
    return this;
  }

  #save(): void {
    const { known, call } = this.#options;
    if (this.origin) known.save(this.origin, this.size, this.hash, call.user.name);
  }

  #hashContents(start: boolean): MaybePromise<this | undefined> {
    if (this.size > SHORT_BYTES) {
      if (start) return this.#hashOfAll().then((hash) => this.#learn(hash));
      this.close();
      return undefined;
    }
    return then(this.#readWhole(), (bytes) => {
      const { pins } = this.#options;
      const hash = hashOf("sha256", bytes);
      // An input that does not fit is read again by the run.
      if (bytes.byteLength > pins.bytesLeft) return this.#learn(hash);
      pins.bytesLeft -= bytes.byteLength;
      this.#bytes = bytes;
      this.#isPinned = true;
      this.hash = hash;
      // The run is handed over first.
      queueMicrotask(() => this.#leave());
      return this;
    });
  }

  /** Nothing more is read of it, and a run may have thousands of inputs. */
  async #leave(): Promise<void> {
    if (!this.#isOpen) return;
    try {
      const learnt = this.#learn(this.hash);
      if (learnt instanceof Promise) await learnt;
    } catch {
      // It is read again the next time.
    } finally {
      this.close();
    }
  }

  /** Caches the hash, unless the file may have changed while it was read. */
  #learn(hash: string): MaybePromise<this> {
    this.hash = hash;
    if (this.#isRacy) return this;
    return then(this.#look(), (after) => {
      if (identityOf(after) !== this.#identity) return this;
      this.#options.known.set(this.#identity, hash);
      this.#save();
      return this;
    });
  }

  whole(): MaybePromise<Uint8Array | undefined> {
    if (this.#bytes || this.size > SHORT_BYTES || this.#options.seeks) return this.#bytes;
    return then(this.#readWhole(), (bytes) => this.#bytes = bytes);
  }

  read(offset: number, into: Uint8Array): MaybePromise<number> {
    const wanted = into.subarray(0, Math.max(0, this.size - offset));
    if (this.#bytes) return readBytes(this.#bytes, offset, wanted);
    if (this.#options.seeks) return this.#readAt(offset, wanted);
    return then(
      this.#readAt(offset, wanted),
      (count) => then(this.#seen(offset, wanted.subarray(0, count)), () => count),
    );
  }

  /** Once the file has changed, it hashes the bytes that the run reads: a second reading might find other ones. */
  #seen(offset: number, bytes: Uint8Array): MaybePromise<void> {
    if (bytes.byteLength === 0) return;
    // A run that restarts after losing its Worker reads from the start again.
    if (offset === 0) {
      this.#hashRead = undefined;
      this.#readBytes = 0;
      this.#isInOrder = true;
    }
    if (offset !== this.#readBytes) this.#isInOrder = false;
    const add = (hash: Hash | undefined) => {
      this.#hashRead = hash?.update(bytes);
      this.#readBytes += bytes.byteLength;
    };
    if (this.#hashRead || !this.#isInOrder || this.#isSurelyUnchanged()) return add(this.#hashRead);
    // The bytes so far were the right ones. Read again, they complete the hash that shows whether the rest is.
    const hash = createHash("sha256");
    return offset === 0 ? add(hash) : this.#hashRange(hash, 0, offset).then(add);
  }

  /** A server that does not answer at once would take longer for each look than the hash does. */
  #isSurelyUnchanged(): boolean {
    if (!this.#hasTellingTimes) return false;
    const attr = this.#look();
    if (!(attr instanceof Promise)) return identityOf(attr) === this.#identity;
    attr.catch(() => {/* The hash decides. */});
    return this.#hasTellingTimes = false;
  }

  /** It may be called while the run goes on reading. */
  verify(): MaybePromise<void> {
    if (this.#isPinned) return;
    if (this.#bytes) return this.#compare(hashOf("sha256", this.#bytes));
    const isInOrder = this.#isInOrder && !this.#options.seeks;
    const readBytes = this.#readBytes;
    const hash = this.#hashRead?.copy();
    // The file was unchanged after each read.
    if (isInOrder && !hash && readBytes > 0) return;
    if (isInOrder && hash && readBytes === this.size) return this.#compare(hash.digest("hex"));
    return then(this.#look(), (attr): MaybePromise<void> => {
      if (identityOf(attr) === this.#identity && !this.#isRacy) return;
      if (!isInOrder) return this.#compare("");
      // The run read a prefix: hash the rest to check it.
      return this.#hashRange(hash ?? createHash("sha256"), readBytes, this.size)
        .then((whole) => this.#compare(whole.digest("hex")));
    });
  }

  isCurrent(call: RequestContext): MaybePromise<boolean> {
    const { server, node } = this.#options;
    const isSame = (now: Attr) => !this.#isRacy && now.nlink > 0 && identityOf(now) === this.#identity;
    return attempt(() => server.getattr(node, undefined, call), isSame, () => false);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    const { server, node, call } = this.#options;
    const closed = server.close?.(node, this.#handle, call);
    // Nothing was written, so a failed close loses nothing.
    if (closed instanceof Promise) closed.catch(() => {});
    server.drop?.(node);
  }

  #compare(hash: string): void {
    if (hash === this.hash) return;
    throw new NineError("ESTALE", `${this.path} changed while it was read: read the result again`);
  }

  #look(): MaybePromise<Attr> {
    const { server, node, call } = this.#options;
    return server.getattr(node, this.#handle, call);
  }

  #readAt(offset: number, into: Uint8Array): MaybePromise<number> {
    const { server, node, call } = this.#options;
    const count = server.read!(node, this.#handle, offset, into, call);
    if (typeof count === "number") return count;
    return count.then((bytes) => {
      into.set(bytes);
      return bytes.byteLength;
    });
  }

  #readWhole(): MaybePromise<Uint8Array> {
    const bytes = new Uint8Array(this.size);
    // Mostly all of it comes at once.
    const first = this.size > 0 ? this.#readAt(0, bytes) : 0;
    return first === this.size ? bytes : this.#readRest(bytes, first);
  }

  async #readRest(bytes: Uint8Array, first: MaybePromise<number>): Promise<Uint8Array> {
    let coming = first;
    for (let at = 0;;) {
      const count = await coming;
      if (count === 0) throw this.#shorter(at);
      at += count;
      if (at >= bytes.byteLength) return bytes;
      coming = this.#readAt(at, bytes.subarray(at));
    }
  }

  #hashOfAll(): Promise<string> {
    const { jobs, call } = this.#options;
    const file = {
      size: this.size,
      read: this.#readAt.bind(this),
      shorter: this.#shorter.bind(this),
    };
    return jobs.hash(this.#identity, this.#isRacy, file, call.signal);
  }

  async #hashRange(hash: Hash, start: number, end: number): Promise<Hash> {
    const { call } = this.#options;
    const piece = ioBuffer(Math.min(PIECE_BYTES, this.size));
    for (let at = start; at < end;) {
      await turns.next();
      call.signal.throwIfAborted();
      const count = await this.#readAt(at, piece.subarray(0, end - at));
      if (count === 0) throw this.#shorter(at);
      hash.update(piece.subarray(0, count));
      at += count;
    }
    return hash;
  }

  #shorter(at: number): NineError {
    return new NineError(
      "ESTALE",
      `${this.path} was truncated while it was read: ${at} bytes of ${this.size}. Read the result again`,
    );
  }
}
