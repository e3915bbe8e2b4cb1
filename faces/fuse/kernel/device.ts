import { bytesOfName, Errno } from "../../../9p/mod.ts";
import { c, errno, failure, POLLIN } from "../../../os/libc/mod.ts";
import { abi, Fuse, IO_BYTES_MAX, PAGE_BYTES } from "./abi.ts";
import type { Polled, Poller } from "./poller.ts";
import type { Reply } from "./request.ts";
import { Packet } from "./struct.ts";

const ECONNABORTED = 103;
/** Two of `struct iovec { void *iov_base; size_t iov_len; }`. */
const iovecs = new BigUint64Array(new ArrayBuffer(32));

export interface Receiver {
  /** The bytes die when this returns. */
  receive(bytes: Uint8Array, view: DataView): void;
}

/** The descriptor of one mount: requests in, replies and notifications out. */
export class Device implements Polled {
  #in = new Packet(IO_BYTES_MAX + PAGE_BYTES);
  /** While a request is kept, this has its bytes. */
  #spare = new Packet(IO_BYTES_MAX + PAGE_BYTES);
  #isKeeping = false;
  readonly #keeping: Disposable = { [Symbol.dispose]: () => void (this.#isKeeping = false) };
  readonly #out = new Packet(IO_BYTES_MAX + PAGE_BYTES);
  /** Buffers that another thread reads must not be collected. */
  readonly #lent = new Map<Packet, Promise<unknown>>();
  /** By node ID: the end of a time without notifications. */
  readonly #holds = new Map<number, Promise<unknown>>();
  #mayNotify = true;
  readonly #ended = Promise.withResolvers<void>();
  #receiver: Receiver | undefined;

  constructor(readonly fd: number, readonly poller: Poller) {}

  /** Resolves when the file system is unmounted and nobody uses it any more. */
  run(receiver: Receiver): Promise<void> {
    this.#receiver = receiver;
    this.poller.add(this);
    return this.#ended.promise;
  }

  /** Keeps the bytes of the request that is being received, until this is disposed of. Undefined while others are kept. */
  keepRequest(): Disposable | undefined {
    if (this.#isKeeping) return undefined;
    [this.#in, this.#spare] = [this.#spare, this.#in];
    this.#isKeeping = true;
    return this.#keeping;
  }

  /** `error` is an errno, or 0. */
  reply(unique: number, error: number, body?: Reply): void {
    const { bytes, length, tail } = pack(this.#out, unique, -error, body);
    // The kernel fails the request itself if it refuses the reply, and the next read tells of an unmount.
    if (tail) {
      iovecs.set([addressOf(bytes), BigInt(length), addressOf(tail), BigInt(tail.length)]);
      c.writev(this.fd, iovecs, 2);
    } else c.write(this.fd, bytes, length);
    this.poller.wake();
  }

  /** Puts the invalidations of a file off. */
  holdNotifications(ino: number, until: Promise<void>): void {
    this.#holds.set(ino, until.then(() => this.#holds.delete(ino)));
  }

  invalidateAttributes(ino: number): void {
    if (this.#holds.get(ino)?.then(() => this.invalidateAttributes(ino))) return;
    this.#notifyNow(Fuse.NOTIFY_INVAL_INODE, (out) => out.put(abi.notify_inval_inode_out, { ino, off: -1 }));
  }

  /**
   * Raises the length that the kernel has for a file. sendfile(2) and RWF_APPEND use it even when the attributes are invalid.
   * Only a store of the last byte sets it, and `fuse_notify_store` does that before it copies. So the byte is given a null
   * address: the copy fails, and no page changes.
   */
  async grow(nodeid: number, size: number): Promise<void> {
    if (!this.#mayNotify || size === 0) return;
    const { notify_store_out, out_header } = abi;
    const packet = pack(
      new Packet(PAGE_BYTES),
      0,
      Fuse.NOTIFY_STORE,
      (out) => out.put(notify_store_out, { nodeid, offset: size - 1, size: 1 }),
    );
    const { bytes, view, length } = packet;
    out_header.write(view, 0, { len: length + 1 });
    const vectors = new BigUint64Array(bytes.buffer, length, 4);
    vectors.set([addressOf(bytes), BigInt(length), 0n, 1n]);
    await this.#lend(packet, c.writevInThread(this.fd, vectors, 2));
  }

  /** Puts the start of a file into the page cache. That locks its pages, so no program may have the file open. */
  store(nodeid: number, bytes: Uint8Array): void {
    this.#notifyNow(
      Fuse.NOTIFY_STORE,
      (out) => out.put(abi.notify_store_out, { nodeid, size: bytes.length }).data(bytes),
    );
  }

  wakePoll(kh: number): void {
    this.#notifyNow(Fuse.NOTIFY_POLL, (out) => out.put(abi.notify_poll_wakeup_out, { kh }));
  }

  /** Drops attributes, and contents from byte `off` on. The kernel first writes the pages that were changed through a mapping. */
  invalidatePages(ino: number, off = 0): Promise<void> {
    return this.#holds.get(ino)?.then(() => this.invalidatePages(ino, off)) ??
      this.#notify(Fuse.NOTIFY_INVAL_INODE, (out) => out.put(abi.notify_inval_inode_out, { ino, off }));
  }

  /** An entry that only expires keeps its inode, and is looked up again when it is next used. */
  invalidateEntry(parent: number, name: string, expiresOnly: boolean): Promise<void> {
    const bytes = bytesOfName(name);
    const entry = { parent, namelen: bytes.length, flags: expiresOnly ? Fuse.EXPIRE_ONLY : 0 };
    return this.#notify(
      Fuse.NOTIFY_INVAL_ENTRY,
      (out) => out.put(abi.notify_inval_entry_out, entry).data(bytes).zeros(1),
    );
  }

  /** Resolves when no thread is inside the kernel with a notification. The process cannot end before. */
  async endNotifications(): Promise<void> {
    this.#mayNotify = false;
    await Promise.all(this.#lent.values());
  }

  /** For notifications that take no lock that a request can hold. */
  #notifyNow(code: number, body: Reply): void {
    const { bytes, length } = pack(this.#out, 0, code, body);
    c.write(this.fd, bytes, length);
  }

  /** The kernel may wait for a lock whose holder waits for this thread. */
  async #notify(code: number, body: Reply): Promise<void> {
    if (!this.#mayNotify) return;
    const packet = pack(new Packet(PAGE_BYTES), 0, code, body);
    await this.#lend(packet, c.writeInThread(this.fd, packet.bytes, packet.length));
  }

  async #lend(packet: Packet, written: Promise<unknown>): Promise<void> {
    this.#lent.set(packet, written);
    this.poller.elsewhere++;
    await written;
    this.poller.elsewhere--;
    this.#lent.delete(packet);
  }

  prepare(): number {
    return POLLIN;
  }

  ready(): void {
    const { bytes, view } = this.#in;
    if (c.read(this.fd, bytes, bytes.length) < 0) this.#readFailed();
    else this.#receiver!.receive(bytes, view);
  }

  #readFailed(): void {
    const code = errno();
    if (code === Errno.EAGAIN || code === Errno.EINTR || code === Errno.ENOENT) return;
    if (code === Errno.ENODEV || code === ECONNABORTED) this.#ended.resolve();
    else this.#ended.reject(failure(code, "Cannot read /dev/fuse"));
    this.poller.delete(this);
  }
}

function pack(out: Packet, unique: number, error: number, body: Reply | undefined): Packet {
  out.length = abi.out_header.bytes;
  out.tail = undefined;
  body?.(out);
  abi.out_header.write(out.view, 0, { len: out.wholeLength, error, unique });
  return out;
}

function addressOf(bytes: Uint8Array<ArrayBuffer>): bigint {
  return Deno.UnsafePointer.value(Deno.UnsafePointer.of(bytes));
}
