import { type Address, dial, type Duplex, Errno, NineError } from "../../../9p/mod.ts";
import { type Polled, type Poller, POLLOUT } from "./poller.ts";
import {
  c,
  connectUnix,
  duplicateSocket,
  errno,
  failure,
  MSG_NOSIGNAL,
  POLLIN,
  setSocketOption,
  SHUT_RDWR,
  SOCKET_OPTION,
} from "../../../os/libc/mod.ts";
import { Packet } from "./struct.ts";

/** Small requests are gathered up to this, bytes. */
const GATHERED_BYTES_MAX = 64 * 1024;
/** A Tclunk is held back for up to this many short waits, to leave with the next request: waking the node costs more. */
const CLUNK_WAITS_MAX = 4;
const TCLUNK = 120;
const TCLUNK_BYTES = 11;
/** Room for a whole write, as far as net.core.wmem_max allows. */
const SEND_BUFFER_BYTES = 2 * 1024 * 1024;

/** Connects as `dial` does, and throws what that throws. The poller serves the socket where its descriptor can be had. */
export async function dialPolled(address: Address, poller: Poller, signal: AbortSignal): Promise<Duplex> {
  const own = address.net === "unix" ? connectUnix(address.path) : -1;
  if (own >= 0) {
    setSocketOption(own, SOCKET_OPTION.SO_SNDBUF, SEND_BUFFER_BYTES);
    return new PolledSocket(own, poller);
  }
  const conn = await dial(address, signal);
  const found = duplicateSocket((conn as Deno.Conn).localAddr, (conn as Deno.Conn).remoteAddr);
  return found === undefined ? conn : new PolledSocket(found, poller, conn);
}

interface Transfer<T> {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly resolve: (count: T) => void;
  readonly reject: (reason: unknown) => void;
}

/** One read and one write at a time. What is written before the next wait leaves together. */
class PolledSocket implements Duplex, Polled {
  readonly #gathered = new Packet(GATHERED_BYTES_MAX);
  #reading: Transfer<number | null> | undefined;
  /** The write that did not fit behind the gathered bytes. */
  #writing: Transfer<number> | undefined;
  /** How many waits the gathered bytes have sat through; Infinity where they must leave now. */
  #waits = 0;
  #end: NineError | undefined;

  /** `conn` is the same socket in Deno, which shuts it down when it is closed. */
  constructor(readonly fd: number, readonly poller: Poller, readonly conn?: Duplex) {
    poller.add(this);
  }

  read(bytes: Uint8Array<ArrayBuffer>): Promise<number | null> {
    if (this.#end) return Promise.reject(this.#end);
    this.poller.wake();
    return new Promise((resolve, reject) => this.#reading = { bytes, resolve, reject });
  }

  write(bytes: Uint8Array<ArrayBuffer>): Promise<number> {
    if (this.#end) return Promise.reject(this.#end);
    this.poller.wake();
    if (this.#gathered.length + bytes.length > GATHERED_BYTES_MAX) {
      return new Promise((resolve, reject) => this.#writing = { bytes, resolve, reject });
    }
    this.#gathered.data(bytes);
    if (bytes.length !== TCLUNK_BYTES || bytes[4] !== TCLUNK) this.#waits = Infinity;
    return Promise.resolve(bytes.length);
  }

  close(reason = new NineError("ECONNRESET", "The socket is closed")): void {
    if (this.#end) return;
    this.#end = reason;
    this.poller.delete(this);
    // A thread that waits in poll(2) would keep the socket open.
    c.shutdown(this.fd, SHUT_RDWR);
    c.close(this.fd);
    this.conn?.close();
    this.#reading?.reject(reason);
    this.#writing?.reject(reason);
  }

  prepare(isLong: boolean): number {
    const out = this.#gathered;
    const isDue = out.length > 0 &&
      (isLong || this.#writing !== undefined || ++this.#waits > CLUNK_WAITS_MAX);
    if (isDue) {
      const sent = this.#send(out.bytes, out.length);
      out.bytes.copyWithin(0, sent, out.length);
      out.length -= sent;
      this.#waits = out.length > 0 ? Infinity : 0;
    }
    return (this.#reading ? POLLIN : 0) | ((isDue && out.length > 0) || this.#writing ? POLLOUT : 0);
  }

  ready(): void {
    const writing = this.#writing;
    if (writing && this.#gathered.length === 0 && !this.#end) {
      writing.resolve(this.#send(writing.bytes, writing.bytes.length));
      this.#writing = undefined;
    }
    const reading = this.#reading;
    if (!reading || this.#end) return;
    const count = c.read(this.fd, reading.bytes, reading.bytes.length);
    if (count < 0) return this.#failed();
    this.#reading = undefined;
    reading.resolve(count === 0 ? null : count);
  }

  #send(bytes: Uint8Array<ArrayBuffer>, length: number): number {
    const sent = c.send(this.fd, bytes, length, MSG_NOSIGNAL);
    if (sent < 0) this.#failed();
    return Math.max(sent, 0);
  }

  #failed(): void {
    if (errno() !== Errno.EAGAIN && errno() !== Errno.EINTR) {
      this.close(failure(errno(), "The connection broke"));
    }
  }
}
