import type { Lent, Whence } from "../../9p/mod.ts";
import { Extents, type ExtentSource, type Logged, type Span } from "../../state/operation/mod.ts";
import type { StoredContent, VolumeStore } from "./store.ts";
import { NO_SPOOL } from "../../state/ingest/mod.ts";

/** A file that is still being written gets a version after this many bytes or changes. */
const VERSION_BYTES = 256 * 1024 * 1024;
const VERSION_CHANGES = 65_536;
/** Below this size, copying is cheaper than lending. */
const LENT_BYTES_MIN = 32 * 1024;

/**
 * A regular file's contents: its last stored version, overlaid with later writes that are read from the log.
 * To *settle* a file is to store those writes as a new version.
 *
 * For example, after a write of bytes 10 to 19, a read of bytes 0 to 29 takes the middle ten from the log,
 * and the others from the version's chunks. So a write never has to wait for chunking and hashing.
 */
export class Contents {
  readonly ino: number;
  #changes: Span[] = [];
  #extents: Extents;
  /** The settled version, opened on first use. A version without content has none. */
  #base: StoredContent | undefined;
  /** The settled version's descriptor. Undefined if it must be reloaded from the index. */
  #content: Uint8Array | null | undefined;
  /** The writes since a version was last requested. */
  #bytesSince = 0;
  #changesSince = 0;

  constructor(ino: number, content: Uint8Array | null, size: number) {
    this.ino = ino;
    this.#content = content;
    this.#extents = new Extents(size);
  }

  get size(): number {
    return this.#extents.size;
  }

  /** The number of unsettled changes. */
  get changes(): number {
    return this.#changes.length;
  }

  /** The bytes that those changes wrote, at most the file's size. */
  get changedBytes(): number {
    return Math.min(this.size, this.#changes.reduce((sum, { start, end }) => sum + end - (start ?? end), 0));
  }

  /** Overlays a logged write of the bytes from `start` up to `end`. `lost` says why they are unreadable. */
  write({ number, segment, position }: Logged, start: number, end: number, lost?: string): void {
    this.#changes.push({ number, start, end, segment, position, lost });
    this.#bytesSince += end - start;
    this.#changesSince++;
    this.#extents.write(start, end, { segment, position, lost });
  }

  /** Overlays a logged change of the file's size. */
  cut({ number, segment, position }: Logged, size: number): void {
    this.#changes.push({ number, start: undefined, end: size, segment, position });
    this.#changesSince++;
    this.#extents.cut(size);
  }

  /** Overlays a logged change of either kind. */
  add(span: Span): void {
    if (span.start === undefined) this.cut(span, span.end);
    else this.write(span, span.start, span.end, span.lost);
  }

  /** Whether it has changes for which no version was requested yet. */
  get isBeingWritten(): boolean {
    return this.#changesSince > 0;
  }

  /** Whether a thin folder has sent chunks that are in no version yet. */
  get isInThinFolder(): boolean {
    return this.#changes[1]?.segment === NO_SPOOL;
  }

  /** Whether it was truncated to nothing, so that the next version needs no byte of the settled one. */
  get isRewritten(): boolean {
    return this.#extents.baseEnd === 0;
  }

  get isVersionDue(): boolean {
    return this.#bytesSince > VERSION_BYTES || this.#changesSince > VERSION_CHANGES;
  }

  /** Call when a version was requested. The Worker makes it later. */
  versionAsked(): void {
    this.#bytesSince = this.#changesSince = 0;
  }

  /** Call when the changes up to operation `number` are settled, and so may leave the log. */
  settled(number: number): void {
    this.#changes = this.#changes.filter((change) => change.number > number);
    this.#content = undefined;
    this.#base = undefined;
  }

  /** Marks the data of operation `number` as unreadable. */
  lose(number: number, reason: string): void {
    this.#changes = this.#changes.map((change) =>
      change.number === number ? { ...change, lost: reason } : change
    );
    // Force a reload, which rebuilds the overlay in order.
    this.#content = undefined;
    this.#base = undefined;
  }

  /** Replaces the contents with another version, and discards all unsettled writes. */
  replace(content: Uint8Array | null, size: number): void {
    this.#changes = [];
    this.versionAsked();
    this.#content = content;
    this.#base = undefined;
    this.#extents = new Extents(size);
  }

  /** Fills `into` from `offset` on, and returns the number of bytes read. */
  read(store: VolumeStore, offset: number, into: Uint8Array): number {
    // Most files that are read have no unsettled writes.
    if (this.#base !== undefined && this.#changes.length === 0) return this.#base.read(offset, into);
    if (this.#content === undefined) this.#reload(store);
    return this.#extents.read(this.#source(store), offset, into);
  }

  /** lseek(2); undefined for ENXIO. */
  seek(store: VolumeStore, whence: Whence, offset: number): number | undefined {
    const content = this.settledContent(store);
    const { size, baseEnd, written } = this.#extents;
    if (offset >= size) return undefined;
    const inBase = (at: number): number => {
      if (content === null || at >= baseEnd) return whence === "hole" ? at : size;
      const found = (this.#base ??= store.openContent(content)).seek(whence, at);
      return found < baseEnd ? found : whence === "hole" ? baseEnd : size;
    };
    let at = inBase(offset);
    if (whence === "data") {
      at = Math.min(at, Math.max(offset, written.find(({ end }) => end > offset)?.start ?? size));
      return at < size ? at : undefined;
    }
    for (const { start, end } of written) if (start <= at && at < end) at = inBase(end);
    return at;
  }

  /** The descriptor of the settled version, or null if there is none. */
  settledContent(store: VolumeStore): Uint8Array | null {
    if (this.#content === undefined) this.#reload(store);
    return this.#content!;
  }

  /** Lends the bytes from mapped memory, if they are mapped and large enough to be worth it. */
  lend(offset: number, length: number): Lent | undefined {
    const bytes = Math.min(length, this.size - offset);
    const base = this.#base;
    if (bytes < LENT_BYTES_MIN || base === undefined || this.#changes.length > 0) return undefined;
    const spans = base.spans(offset, bytes);
    return spans && { spans, bytes, copy: (from, into) => void base.read(offset + from, into) };
  }

  #source(store: VolumeStore): ExtentSource {
    return {
      log: (segment, position, into) => store.readLogged(segment, position, into),
      base: (offset, into) => {
        if (this.#content === null) {
          into.fill(0);
          return;
        }
        this.#base ??= store.openContent(this.#content!);
        this.#base.read(offset, into);
      },
    };
  }

  /** Reloads the settled version from the index, and overlays the later changes. */
  #reload(store: VolumeStore): void {
    const row = store.index.node(this.ino);
    this.#content = row?.content ?? null;
    this.#extents = new Extents(row?.size ?? 0, this.#changes);
  }
}
