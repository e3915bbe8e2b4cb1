import { BULK_XATTR, type Reader, RemoteFile, Writer } from "../../../9p/client_only.ts";
import { NineError } from "../../../os/mod.ts";
import type { Attributes, Bulk, Listed, NewEntry } from "./bulk.ts";
import { checkPath } from "./paths.ts";
import {
  beginMessage,
  checkRead,
  FRAME_BYTES,
  frameReader,
  GREETING,
  Kind,
  readFailure,
  readPage,
  takeFrame,
  writeEntry,
} from "./wire.ts";

/** Bytes not yet sent, and requests not yet answered, from which `room` makes the caller wait. */
const UNSENT_BYTES_MAX = 4 * FRAME_BYTES;
const UNANSWERED_MAX = 4096;
/** Pages of a listing that are asked for ahead. */
const PAGES_AHEAD = 3;

interface Asked {
  readonly read: (from: Reader) => unknown;
  readonly resolve: (result: never) => void;
  readonly reject: (thrown: unknown) => void;
}

/**
 * A `Bulk` on a directory of a node, as the directory's user. Undefined if the server offers none: it is another
 * server, or the session belongs to a peer or a token.
 */
export async function openBulk(dir: RemoteFile): Promise<RemoteBulk | undefined> {
  const { client } = dir;
  if (client.dialect !== "9P2000.L" || !dir.isDirectory) return undefined;
  const newfid = client.fids.take();
  const walked = await client.rpc("Txattrwalk", { fid: dir.fid, newfid, name: BULK_XATTR }).catch(() => {});
  if (!walked) {
    client.fids.give(newfid);
    return undefined;
  }
  const stream = new RemoteFile(client, newfid, dir.qid);
  // A stored attribute of that name has a size, or else nothing to read.
  const first = walked.size === 0 && await stream.readBytes(0, GREETING.length + 1).catch(() => {});
  if (first && new TextDecoder().decode(first.subarray(0, -1)) === GREETING) {
    return new RemoteBulk(stream, first.at(-1) === 1);
  }
  stream.letGo();
}

class RemoteBulk implements Bulk {
  readonly #out = new Writer(2 * FRAME_BYTES);
  readonly #unsent: Uint8Array[] = [];
  #unsentBytes = 0;
  #asked: Asked[] = [];
  /** The index in `#asked` of the next answer's request. */
  #answered = 0;
  #isSending = false;
  #isReceiving = false;
  readonly #frames = frameReader();
  #room: PromiseWithResolvers<void> | undefined;
  #failure: { readonly thrown: unknown } | undefined;

  /** `isImmediate` is false where each step waits, as for another machine: many 9P requests at once are faster there. */
  constructor(readonly stream: RemoteFile, readonly isImmediate: boolean) {}

  create(path: string, entry: NewEntry): Promise<void> {
    return this.#ask(Kind.create, path, nothing, entry);
  }

  change(path: string, { mode, atime, mtime }: Attributes): Promise<void> {
    return this.#ask(Kind.change, path, nothing, { mode, atime, mtime });
  }

  removeTree(path: string): Promise<boolean> {
    return this.#ask(Kind.removeTree, path, (from) => from.u8() === 1);
  }

  async *list(path: string): AsyncGenerator<Listed[]> {
    await this.#ask(Kind.list, path, nothing);
    const ahead: Promise<Listed[]>[] = [];
    for (;;) {
      while (ahead.length < PAGES_AHEAD) {
        ahead.push(this.#ask(Kind.next, "", readPage));
        ahead.at(-1)!.catch(() => {});
      }
      const page = await ahead.shift()!;
      if (page.length === 0) return;
      yield page;
    }
  }

  room(): Promise<void> | undefined {
    return this.#hasRoom ? undefined : (this.#room ??= Promise.withResolvers()).promise;
  }

  /** Calls that have no answer yet fail with EINTR, and may or may not have taken effect. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#fail(new NineError("EINTR", "The bulk stream was closed"));
    await this.stream.close();
  }

  get #hasRoom(): boolean {
    return this.#failure !== undefined ||
      this.#unsentBytes < UNSENT_BYTES_MAX && this.#asked.length - this.#answered < UNANSWERED_MAX;
  }

  #ask<T>(kind: number, path: string, read: (from: Reader) => T, entry?: NewEntry): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      if (this.#failure) throw this.#failure.thrown;
      checkPath(path);
      const out = this.#out;
      const start = out.length;
      try {
        beginMessage(out);
        out.u8(kind);
        out.string(path);
        if (entry) writeEntry(out, entry);
      } catch (thrown) {
        out.cancel(start);
        throw thrown;
      }
      this.#asked.push({ read, resolve, reject });
      if (out.length >= FRAME_BYTES) this.#endFrame();
      if (!this.#isSending) this.#send().catch(this.#fail);
      if (!this.#isReceiving) this.#receive().catch(this.#fail);
    });
  }

  #endFrame(): void {
    this.#unsentBytes += this.#out.length;
    this.#unsent.push(takeFrame(this.#out));
  }

  /** Requests gather while a write is under way. */
  async #send(): Promise<void> {
    this.#isSending = true;
    // Lets the caller add the other requests of its loop.
    await undefined;
    while (!this.#failure && (this.#unsent.length > 0 || this.#out.length > 0)) {
      if (this.#unsent.length === 0) this.#endFrame();
      const frame = this.#unsent.shift()!;
      for (let at = 0; at < frame.byteLength;) at += await this.stream.write(0, frame.subarray(at));
      this.#unsentBytes -= frame.byteLength;
      this.#madeRoom();
    }
    this.#isSending = false;
  }

  async #receive(): Promise<void> {
    this.#isReceiving = true;
    while (this.#answered < this.#asked.length) {
      const piece = await this.stream.readBytes(0, 4 * FRAME_BYTES);
      if (piece.byteLength === 0) throw new NineError("EIO", "The node has ended the bulk stream");
      for (const from of this.#frames.add(piece)) while (from.left > 0) this.#answer(from);
      this.#asked = this.#asked.slice(this.#answered);
      this.#answered = 0;
      this.#madeRoom();
    }
    this.#isReceiving = false;
  }

  #answer(from: Reader): void {
    const asked = this.#asked[this.#answered];
    if (!asked) throw new NineError("EPROTO", "An answer without a request in a bulk stream");
    const failure = readFailure(from);
    const result = failure ?? asked.read(from);
    checkRead(from);
    this.#answered++;
    if (failure) asked.reject(failure);
    else asked.resolve(result as never);
  }

  #madeRoom(): void {
    if (!this.#hasRoom) return;
    this.#room?.resolve();
    this.#room = undefined;
  }

  readonly #fail = (thrown: unknown): void => {
    this.#failure ??= { thrown };
    for (const { reject } of this.#asked.splice(0).slice(this.#answered)) reject(this.#failure.thrown);
    this.#answered = 0;
    this.#madeRoom();
  };
}

function nothing(): void {}
