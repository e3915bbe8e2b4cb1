import { NineError, O } from "../../9p/mod.ts";
import { Document } from "./description.ts";
import type { Node } from "./nodes.ts";

const DOCUMENT_BYTES_MAX = 16 * 1024 * 1024;

/** The contents of one open document. A swap carries them over. */
export interface Draft {
  bytes: Uint8Array;
  /** `broken`: a write has failed, so the contents have a gap and are never saved. */
  state: "saved" | "changed" | "broken";
  /** With O_APPEND: the bytes from here on are added to the contents that the document has when they are saved. */
  appendedAt: number | undefined;
}

/** One open document of `files`. It has its own copy of the contents, which writes change. */
export class OpenDocument {
  draft: Draft;
  /** When it was opened. Undefined from its first write on. */
  openedAtMs: number | undefined = performance.now();
  /** The error of the last save. It is reported again until the draft changes, so the same contents never arrive twice. */
  refusal: { readonly thrown: unknown } | undefined;
  /** A client has removed the file. As on a disk, later writes go nowhere. */
  isRemoved = false;

  constructor(
    readonly node: Node,
    readonly flags: number,
    readonly user: string,
    bytes: Uint8Array,
    readonly timeSec: number,
  ) {
    this.draft = { bytes, state: "saved", appendedAt: flags & O.APPEND ? bytes.length : undefined };
  }

  read(offset: number, into: Uint8Array): number {
    const part = this.draft.bytes.subarray(offset, offset + into.length);
    into.set(part);
    return part.length;
  }

  /** `roomBytes` is how much the draft may grow. */
  write(offset: number, data: Uint8Array, roomBytes: number): void {
    const { length } = this.draft.bytes;
    const at = this.flags & O.APPEND ? length : offset;
    this.openedAtMs = undefined;
    // 9pfuse appends at a length that it has cached, and the server may have shortened the text since.
    if (at > length && this.node.item instanceof Document && this.node.item.functions.write) {
      this.draft.state = "broken";
      throw new NineError(
        "EINVAL",
        `A write at byte ${at} would leave a gap in ${this.node.path}, which has ${length}: try again in a second`,
      );
    }
    this.#resize(Math.max(length, at + data.length), roomBytes);
    this.draft.bytes.set(data, at);
  }

  truncate(size: number, roomBytes: number): void {
    this.#resize(size, roomBytes);
    this.draft.appendedAt = undefined;
  }

  /** For a swap. The next version must not get contents that this one has refused. */
  save(): Draft {
    return this.refusal ? { ...this.draft, state: "broken" } : this.draft;
  }

  /** Takes the previous version's draft, or the contents that a reader had if the file was no document then. */
  restore(saved: unknown): void {
    const draft = saved instanceof Uint8Array ? { ...this.draft, bytes: saved } : saved as Draft | null;
    // A copy, since the saved bytes share their buffer with other state.
    if (draft?.bytes instanceof Uint8Array) this.draft = { ...draft, bytes: new Uint8Array(draft.bytes) };
    if (this.draft.state !== "saved") this.openedAtMs = undefined;
  }

  checkNotBroken(): void {
    if (this.draft.state !== "broken") return;
    throw new NineError("EIO", `A write to ${this.node.path} has failed, so it was not saved: open it again`);
  }

  #resize(size: number, roomBytes: number): void {
    const { draft, node } = this;
    const { bytes } = draft;
    this.checkNotBroken();
    draft.state = "broken";
    if (size > DOCUMENT_BYTES_MAX) {
      throw new NineError(
        "EFBIG",
        `${node.path} would have ${size} bytes; the limit is ${DOCUMENT_BYTES_MAX}`,
      );
    }
    if (size - bytes.length > Math.max(roomBytes, 0)) throw noRoom(node.path);
    if (size <= bytes.buffer.byteLength) {
      draft.bytes = new Uint8Array(bytes.buffer, 0, size).fill(0, bytes.length);
    } else {
      // Doubling keeps many small writes from copying the contents each time.
      draft.bytes = new Uint8Array(new ArrayBuffer(Math.min(2 * size, DOCUMENT_BYTES_MAX)), 0, size);
      draft.bytes.set(bytes);
    }
    if (size < bytes.length) draft.bytes = draft.bytes.slice();
    draft.state = "changed";
    this.refusal = undefined;
  }
}

export function noRoom(path: string): NineError {
  return new NineError(
    "ENOSPC",
    `The server has no room for ${path} beside its other unsaved files: close files, or remove temporary ones`,
  );
}
