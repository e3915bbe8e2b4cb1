import { NineError, type RemoteFile } from "../../9p/mod.ts";
import { c, descriptorOf, resetConnection, SOCKET_OPTION } from "../../os/libc/mod.ts";
import { Slots } from "../../lib/async/slots.ts";
import type { NodeCarrier } from "./node_carrier.ts";
import type { Conversation } from "./remote_net.ts";

/** A node answers a read of a stream with at most so many bytes, and with 64 KiB until the stream flows. */
const READ_BYTES = 256 * 1024;
const WRITE_BYTES = 256 * 1024;
/** After a read of so many bytes, one more read is kept under way; after a short one, one fewer. */
const LONG_BYTES = 32 * 1024;
const SHORT_BYTES = 4 * 1024;
/** The requests of one direction that may be under way. The bytes of one round trip bound the throughput. */
const READS_MAX = 32;
const WRITES_MAX = 8;
/**
 * Requests beyond the first of each direction, for all connections together. The two nodes have one session for all their
 * requests, and it takes 1,024.
 */
let spareRequests = 96;
/** So many of them are left to bulk transfers. */
const SPARE_FOR_BULK = 64;

/** The connections that this process carries itself. Each has requests that wait, of which a node allows only so many. */
export const COPIED_MAX = 240;
const copying = new Slots(COPIED_MAX);

/** A failure of the local socket. The program at its end knows of it, so it is no news. */
class LocalFailure extends Error {}

/**
 * Carries bytes both ways until both ends have finished, and passes on each half-close. If one end breaks, the other gets a
 * reset, so that it cannot take a part of the data for the whole. Throws if the remote end broke. The caller closes both.
 */
export async function relay(
  socket: Deno.TcpConn,
  remote: Conversation,
  carrier?: NodeCarrier,
): Promise<void> {
  const fd = descriptorOf(socket.localAddr, socket.remoteAddr);
  // From the start, so that the kernel resets the connection if this process is killed.
  setResetOnClose(fd, true);
  try {
    socket.setNoDelay(true);
    socket.setKeepAlive(true);
  } catch {
    return;
  }
  try {
    const outcome = carrier && fd !== undefined ? await carrier.carry(fd, remote.number) : "declined";
    if (outcome === "failed") return resetConnection(fd);
    // Without that line, closing the conversation would reset it.
    await (outcome === "done" ? remote.order("shutdown").catch(() => {}) : copy(socket, remote));
    setResetOnClose(fd, false);
  } catch (thrown) {
    resetConnection(fd);
    if (!(thrown instanceof LocalFailure)) throw await remote.explain(thrown);
  }
}

export function reset(socket: Deno.TcpConn): void {
  resetConnection(descriptorOf(socket.localAddr, socket.remoteAddr));
}

function setResetOnClose(fd: number | undefined, isOn: boolean): void {
  if (fd !== undefined) c.setsockopt(fd, ...SOCKET_OPTION.SO_LINGER, Int32Array.of(Number(isOn), 0), 8);
}

/** Carries the bytes by reads and writes of the conversation's `data`. */
async function copy(socket: Deno.TcpConn, remote: Conversation): Promise<void> {
  using _slot = { [Symbol.dispose]: await copying.take() };
  const reads = new Reads(remote.data);
  const down = download(reads, socket);
  // A server may answer and close before it has read everything. Its answer still counts.
  const up = upload(socket, remote, reads).catch(async (thrown) => {
    if (!(thrown instanceof LocalFailure)) await down;
    throw thrown;
  });
  await Promise.all([down, up]);
}

/** Keeps more reads under way while they come back full. */
async function download(reads: Reads, socket: Deno.TcpConn): Promise<void> {
  try {
    for (reads.ask();;) {
      const bytes = await reads.take();
      // No bytes for a read that others wait behind means only that the connection is idle.
      if (bytes.length === 0 && reads.size === 0) return await socket.closeWrite().catch(failLocally);
      for (let done = 0; done < bytes.length;) {
        done += await socket.write(bytes.subarray(done)).catch(failLocally);
      }
      const wanted = bytes.length >= LONG_BYTES ? 2 : bytes.length >= SHORT_BYTES ? 1 : 0;
      for (let i = 0; reads.size === 0 && i === 0 || i < wanted && reads.hasRoom; i++) reads.ask();
    }
  } finally {
    reads.clear();
  }
}

async function upload(socket: Deno.TcpConn, remote: Conversation, reads: Reads): Promise<void> {
  const writes = new Window<void>(WRITES_MAX);
  const { data } = remote;
  const buffer = new Uint8Array(Math.min(WRITE_BYTES, data.iounit));
  const failed = Promise.withResolvers<never>();
  const sending = async () => {
    for (let offset = 0;;) {
      const count = await socket.read(buffer).catch(failLocally);
      if (count === null) break;
      while (!writes.hasRoom) await writes.take();
      const bytes = data.client.isReady ? buffer.subarray(0, count) : buffer.slice(0, count);
      const written = data.write(offset, bytes).then((taken) => {
        if (taken < count) throw new NineError("EPROTO", `The node took ${taken} of ${count} bytes`);
        writes.forget(written);
      });
      // The socket may stay silent, and so would hide the failure.
      written.catch(failed.reject);
      writes.add(written);
      if (count < SHORT_BYTES) reads.expectAnswer();
      offset += count;
    }
    while (writes.size > 0) await writes.take();
    await remote.order("shutdown");
  };
  await Promise.race([sending().finally(() => writes.clear()), failed.promise]);
}

function failLocally(cause: unknown): never {
  throw new LocalFailure("The local connection broke", { cause });
}

/** The requests of one direction that are under way, the oldest first. All but one come out of `spareRequests`. */
class Window<T> {
  readonly #requests: Promise<T>[] = [];

  constructor(readonly sizeMax: number) {}

  get size(): number {
    return this.#requests.length;
  }

  get hasRoom(): boolean {
    return this.size === 0 || this.size < this.sizeMax && spareRequests > 0;
  }

  add(request: Promise<T>): void {
    request.catch(() => {});
    if (this.#requests.push(request) > 1) spareRequests--;
  }

  /** The result of the oldest. */
  async take(): Promise<T> {
    const [oldest] = this.#requests;
    const result = await oldest;
    this.forget(oldest);
    return result;
  }

  forget(request: Promise<T>): void {
    const at = this.#requests.indexOf(request);
    if (at === -1) return;
    this.#requests.splice(at, 1);
    if (this.size > 0) spareRequests++;
  }

  clear(): void {
    while (this.size > 0) this.forget(this.#requests[0]);
  }
}

/** The reads of a conversation, numbered as `sequenced` wants them. */
class Reads extends Window<Uint8Array> {
  #count = 0;
  /** The last reply had no bytes. The end shows only when no read is left, so further reads would put it off. */
  #mayBeAtEnd = false;

  constructor(readonly data: RemoteFile) {
    super(READS_MAX);
  }

  ask(): void {
    this.add(this.data.readBytes(this.#count++, READ_BYTES));
  }

  override async take(): Promise<Uint8Array> {
    const bytes = await super.take();
    this.#mayBeAtEnd = bytes.length === 0;
    return bytes;
  }

  /**
   * Sends the read that will follow the answer now, in one packet with the question. On its own it would wake each process
   * on the way once more.
   */
  expectAnswer(): void {
    if (this.size === 1 && !this.#mayBeAtEnd && spareRequests > SPARE_FOR_BULK) this.ask();
  }
}
