import { type Attr, type FileServer, O, type RequestContext } from "../../9p/mod.ts";
import type { Inode } from "./inodes.ts";
import { UNINTERRUPTED } from "./kernel/request.ts";
import type { ReadAhead } from "./read_ahead.ts";
import type { WaitingReads } from "./waiting_reads.ts";
import type { NewContents } from "./lag/new_contents.ts";

/** A file that the kernel has open. */
export class OpenFile {
  /** Whether reads and writes bypass the page cache. */
  isDirect = false;
  /** Whether a read returns what there is at the moment, as from a pipe. */
  isStream = false;
  /** The length at open, which holds while `inode.writes` is as it was then. */
  end: { readonly offset: number; readonly writes: number } | undefined;
  /** Whether the next close(2) has to make writes durable, or the next one by the process of `opener`. */
  syncsAtClose: boolean | "opener" = false;
  /** The thread that opened it. */
  opener = 0;
  /** Of a stored file that is only read. */
  ahead: ReadAhead | undefined;
  /** Of a file that was created through it, on a mount that may lag. */
  created: NewContents | undefined;
  /** Of a computed file or a control file: the attributes of these contents, and the connection on which they were checked. */
  fixed: { readonly attr: Attr; connections: number } | undefined;
  waiting: WaitingReads | undefined;
  /** Of a true stream, for which the kernel keeps no position: the offset of the next write. */
  stream: { written: number } | undefined;
  /** Of a file that was opened beside a writer during a borrow: who opened it, and whether it was read since the last look. */
  reader: { readonly pid: number; hasRead: boolean } | undefined;
  /** Once it was asked: whether each write is a message. */
  takesMessages: boolean | undefined;
  /** By thread: the start of a message whose rest is still to come. */
  pieces: Map<number, Uint8Array | "refused"> | undefined;
  /** Whether it bypasses the page cache because the file keeps changing. */
  isVolatile = false;
  #twin: Promise<unknown> | undefined;

  constructor(
    readonly server: FileServer<object>,
    readonly inode: Inode,
    readonly node: object,
    readonly handle: unknown,
    readonly flags: number,
  ) {
    server.hold?.(node);
    inode.opens.push(this);
  }

  get appends(): boolean {
    return (this.flags & O.APPEND) !== 0;
  }

  /** The bytes may be a part of `into`. */
  async read(offset: number, into: Uint8Array, call: RequestContext): Promise<Uint8Array> {
    const known = this.created?.bytes;
    if (known) return known.subarray(offset, offset + into.length);
    const read = this.server.read!(this.node, this.handle, offset, into, call);
    return typeof read === "number" ? into.subarray(0, read) : await read;
  }

  /** A second handle with O_APPEND the other way. 9P fixes it at open, but fcntl(2) changes it, and mapped pages never append. */
  twin(call: RequestContext): Promise<unknown> {
    const flags = (this.flags ^ O.APPEND) & ~O.TRUNC;
    return this.#twin ??= Promise.resolve(this.server.open?.(this.node, flags, call)).catch(
      (thrown) => {
        this.#twin = undefined;
        throw thrown;
      },
    );
  }

  async handles(): Promise<unknown[]> {
    // A twin that failed to open has nothing to flush, and the write that needed it got the error.
    return [this.handle, ...await this.#twin?.then((twin) => [twin], () => []) ?? []];
  }

  async close(): Promise<void> {
    const { server, inode, node } = this;
    this.ahead?.clear();
    this.waiting?.close();
    inode.opens = inode.opens.filter((one) => one !== this);
    try {
      const handles = this.#twin ? await this.handles() : [this.handle];
      await Promise.all(handles.map((handle) => server.close?.(node, handle, UNINTERRUPTED)));
    } finally {
      server.drop?.(node);
    }
  }
}
