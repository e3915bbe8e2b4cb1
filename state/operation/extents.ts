import { NineError } from "../../os/mod.ts";
import type { Span } from "./logged.ts";

/** A piece of a file that is in the log. */
export interface Piece {
  readonly segment: number;
  /** The offset of the piece's first byte in the segment. */
  readonly position: number;
  /** The reason, if the piece cannot be read. */
  readonly lost?: string;
}

/** Where the bytes of a file come from. Each fills all of `into`. */
export interface ExtentSource {
  log(segment: number, position: number, into: Uint8Array): void;
  base(offset: number, into: Uint8Array): void;
}

interface Extent extends Piece {
  readonly start: number;
  end: number;
}

/** An overlay of a file: its last version, plus the writes and truncations since then. */
export class Extents {
  /** The file's size in bytes. */
  size: number;
  /** How many bytes of the last version are still visible. Unwritten ranges after that read as zeros. */
  baseEnd: number;
  /** The written ranges, sorted and disjoint. */
  readonly #written: Extent[] = [];

  /** `size` is the last version's size, and `spans` came after it. */
  constructor(size: number, spans: readonly Span[] = []) {
    this.size = this.baseEnd = size;
    for (const span of spans) {
      if (span.start === undefined) this.cut(span.end);
      else this.write(span.start, span.end, span);
    }
  }

  /** The written ranges that are still visible, in order. */
  get written(): readonly Readonly<Extent>[] {
    return this.#written;
  }

  write(start: number, end: number, { segment, position, lost }: Piece): void {
    if (start >= end) return;
    const added = { start, end, segment, position, lost };
    const last = this.#written.at(-1);
    if (last === undefined || last.end <= start) this.#written.push(added);
    else this.#insert(added);
    this.size = Math.max(this.size, end);
  }

  /** Truncates the file, or extends it with zeros. */
  cut(size: number): void {
    while (this.#written.length > 0 && this.#written.at(-1)!.start >= size) this.#written.pop();
    const last = this.#written.at(-1);
    if (last !== undefined && last.end > size) last.end = size;
    this.baseEnd = Math.min(this.baseEnd, size);
    this.size = size;
  }

  /** The place of a range of the file in the log. Undefined unless the range is contiguous there. */
  placeOf(offset: number, length: number): Piece | undefined {
    const first = this.#after(offset);
    const found = this.#written.at(first);
    if (found === undefined || found.start > offset) return undefined;
    const { segment } = found;
    const shift = found.position - found.start;
    let at = found.start;
    for (let i = first; at < offset + length; at = this.#written[i++].end) {
      const extent = this.#written.at(i);
      if (extent?.start !== at || extent.segment !== segment || extent.position !== at + shift) {
        return undefined;
      }
    }
    return { segment, position: offset + shift };
  }

  /** The first written offset at or after `offset`, or the file's size if there is none. */
  nextWritten(offset: number): number {
    return Math.max(offset, this.#written[this.#after(offset)]?.start ?? this.size);
  }

  /** Fills `into` from `offset` on, and returns the number of bytes read. */
  read(source: ExtentSource, offset: number, into: Uint8Array): number {
    const count = Math.max(0, Math.min(into.byteLength, this.size - offset));
    if (this.#written.length === 0 && offset + count <= this.baseEnd) {
      source.base(offset, count === into.byteLength ? into : into.subarray(0, count));
      return count;
    }
    const end = offset + count;
    let at = offset;
    for (let i = this.#after(offset); at < end; i++) {
      const extent = i < this.#written.length ? this.#written[i] : undefined;
      const gapEnd = Math.min(end, extent?.start ?? end);
      if (at < gapEnd) this.#readBase(source, at, into.subarray(at - offset, gapEnd - offset));
      at = Math.max(at, gapEnd);
      if (extent === undefined || at >= end) continue;
      const partEnd = Math.min(end, extent.end);
      if (extent.lost !== undefined) throw new NineError("EIO", extent.lost);
      const part = into.subarray(at - offset, partEnd - offset);
      source.log(extent.segment, extent.position + at - extent.start, part);
      at = partEnd;
    }
    return count;
  }

  #readBase(source: ExtentSource, at: number, into: Uint8Array): void {
    const stored = Math.max(0, Math.min(into.byteLength, this.baseEnd - at));
    if (stored > 0) source.base(at, into.subarray(0, stored));
    into.fill(0, stored);
  }

  #insert(added: Extent): void {
    const from = this.#after(added.start);
    let to = from;
    const pieces: Extent[] = [added];
    while (to < this.#written.length && this.#written[to].start < added.end) {
      const { start, end, position, ...same } = this.#written[to++];
      if (start < added.start) pieces.unshift({ ...same, start, end: added.start, position });
      if (end > added.end) {
        pieces.push({ ...same, start: added.end, end, position: position + added.end - start });
      }
    }
    this.#written.splice(from, to - from, ...pieces);
  }

  /** The index of the first extent that ends after `offset`. */
  #after(offset: number): number {
    let low = 0;
    let high = this.#written.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#written[middle].end <= offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
