import { canRead, canWrite, type MaybePromise, NineError, O, type RequestContext } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import type { ChangeTimes } from "./change_times.ts";
import { bytesOf, Document } from "./description.ts";
import type { Node, Nodes } from "./nodes.ts";
import { noRoom, OpenDocument } from "./open_document.ts";
import { NewDocument, TemporaryFile } from "./temporary_file.ts";
import { answeredIfCancelled } from "./cancelled.ts";

/** For all drafts and temporary files of a server. */
const UNSAVED_BYTES_MAX = 64 * 1024 * 1024;
/** A truncation by name belongs to an open that came at most so long before it. */
const OPENING_MS = 5000;

/** Opens the documents of one server, and hands their drafts to the server's code. */
export class Documents {
  readonly #writers = new Set<OpenDocument>();
  /** By slot: the end of the last step that has begun or waits. */
  readonly #turns = new Map<string, Promise<unknown>>();

  constructor(readonly nodes: Nodes, readonly times: ChangeTimes) {}

  /** Runs `step` after all earlier steps on these slots. A mount does not wait for a close, so the next request could overtake it. */
  inTurn<T>(slots: readonly string[], step: () => MaybePromise<T>): Promise<T> {
    const result = Promise.all(slots.map((slot) => this.#turns.get(slot))).then(step);
    const ended: Promise<void> = Promise.allSettled([result]).then(() => {
      for (const slot of slots) if (this.#turns.get(slot) === ended) this.#turns.delete(slot);
    });
    for (const slot of slots) this.#turns.set(slot, ended);
    return result;
  }

  /** Resolves when the changes to a file that have begun are over. */
  settled(node: Node): MaybePromise<unknown> {
    return this.#turns.size > 0 ? this.#turns.get(node.slot) : undefined;
  }

  writersOf({ slot }: Node): OpenDocument[] {
    return [...this.#writers].filter((file) => !file.isRemoved && file.node.slot === slot);
  }

  async open(node: Node, item: Document, flags: number, call: RequestContext): Promise<OpenDocument> {
    checkUser(item, node.path, call);
    if (canRead(flags) && !item.functions.read) throw new NineError("EACCES", `${node.path} is write-only`);
    const isCut = canWrite(flags) && (flags & O.TRUNC) !== 0;
    const bytes = isCut ? new Uint8Array() : await contentsOf(item, node.path, call);
    const timeSec = isCut ? Math.floor(Date.now() / 1000) : this.times.of(node.path, bytes);
    const file = new OpenDocument(node, flags, call.user.name, bytes, timeSec);
    if (!canWrite(flags)) return file;
    if (bytes.length > Math.max(this.#roomBytes, 0)) throw noRoom(node.path);
    if (isCut) file.truncate(0, 0);
    this.#writers.add(file);
    return file;
  }

  write(file: OpenDocument, offset: number, data: Uint8Array): MaybePromise<number> {
    const write = (bytes: Uint8Array) => {
      if (bytes.length > 0) file.write(offset, bytes, this.#roomBytes);
      return bytes.length;
    };
    if (!this.settled(file.node)) return write(data);
    const copy = data.slice();
    return this.inTurn([file.node.slot], () => write(copy));
  }

  /**
   * For O_TRUNC, 9pfuse and v9fs open a file and then truncate it by name. That goes into the opener's draft, so the server does
   * not see an empty document first. Several may be opening the file at once, and none of them keeps the old tail.
   */
  truncate(node: Node, file: OpenDocument | undefined, size: number, call: RequestContext): Promise<void> {
    return this.inTurn([node.slot], async () => {
      if (file && canWrite(file.flags)) return file.truncate(size, this.#roomBytes);
      const openers = this.writersOf(node).filter((one) =>
        one.openedAtMs !== undefined && one.user === call.user.name
      );
      const last = openers.at(-1);
      if (last && size === 0 && performance.now() - last.openedAtMs! < OPENING_MS) last.truncate(0, 0);
      else {
        const own = await this.open(node, await this.#present(node, call), O.WRONLY, call);
        this.#writers.delete(own);
        own.truncate(size, this.#roomBytes);
        await this.save(own, call);
      }
      for (const { draft } of openers) {
        if (draft.appendedAt === undefined) draft.bytes = draft.bytes.slice(0, size);
      }
    });
  }

  sync(file: OpenDocument, call: RequestContext): Promise<void> {
    return this.inTurn([file.node.slot], () => this.save(file, call));
  }

  /** A draft whose connection has ended may be incomplete, and is discarded. */
  async close(file: OpenDocument, call: RequestContext): Promise<void> {
    if (!canWrite(file.flags)) return;
    const { node } = file;
    await this.inTurn([node.slot], async () => {
      try {
        if (!call.dropped) await this.save(file, call);
      } finally {
        this.#writers.delete(file);
        const hasFailed = file.draft.state !== "saved" && !file.isRemoved;
        if (hasFailed) this.nodes.noteFailedSave(node);
        const bytes = this.nodes.unsaved.get(node.slot)?.bytes;
        // A temporary file that never got its contents would pass for a backup.
        const isUseless = !bytes || hasFailed && bytes.length === 0;
        if (isUseless && this.writersOf(node).length === 0) this.nodes.dropUnsaved(node.slot);
      }
    });
  }

  /** Saves a draft that has changed. The caller has the file's turn. */
  async save(file: OpenDocument, call: RequestContext): Promise<void> {
    const { node, draft } = file;
    file.checkNotBroken();
    if (draft.state === "saved" || file.isRemoved) return;
    if (file.refusal) throw file.refusal.thrown;
    try {
      const item = await this.#present(node, call);
      const bytes = draft.appendedAt === undefined
        ? draft.bytes
        : concatenate([await contentsOf(item, node.path, call), draft.bytes.subarray(draft.appendedAt)]);
      await answeredIfCancelled(this.store(item, node, bytes, call), node.path, call);
    } catch (thrown) {
      file.refusal = { thrown };
      this.nodes.noteFailedSave(node);
      throw thrown;
    }
    draft.state = "saved";
    this.nodes.failedSaves.delete(node.id);
    if (file.flags & O.APPEND) draft.appendedAt = draft.bytes.length;
  }

  /** Gives a document its whole new contents. */
  async store(item: Document, { path, slot }: Node, bytes: Uint8Array, call: RequestContext): Promise<void> {
    const { functions } = item;
    checkUser(item, path, call);
    if (item instanceof TemporaryFile) this.nodes.temporaryStore?.put(slot, { ...item.unsaved, bytes });
    try {
      if (functions.write) await functions.write(textOf(bytes, path), call);
      else await functions.writeBytes!(bytes.slice(), call);
    } finally {
      this.nodes.listings.invalidate();
    }
  }

  async #present(node: Node, call: RequestContext): Promise<Document> {
    const item = await this.nodes.present(node, "use", call);
    if (item instanceof Document) return item;
    throw new NineError("ESTALE", `${node.path} is no longer a document, so it was not saved`);
  }

  get #roomBytes(): number {
    let room = UNSAVED_BYTES_MAX;
    for (const { draft } of this.#writers) room -= draft.bytes.length;
    for (const { bytes } of this.nodes.unsaved.values()) room -= bytes?.length ?? 0;
    return room;
  }
}

/** A copy of a document's contents. */
export async function contentsOf(item: Document, path: string, call: RequestContext): Promise<Uint8Array> {
  if (item instanceof NewDocument || !item.functions.read) return new Uint8Array();
  return bytesOf(await item.functions.read(call), path);
}

/** A temporary file may hold the text of a document that only its maker can read. */
export function checkUser(item: unknown, path: string, { user }: RequestContext): void {
  if (item instanceof TemporaryFile && item.unsaved.user !== user.name) {
    throw new NineError("EACCES", `${path} is a temporary file of another user`);
  }
}

function textOf(bytes: Uint8Array, path: string): string {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new NineError("EILSEQ", `The text written to ${path} is not UTF-8`);
  }
}
