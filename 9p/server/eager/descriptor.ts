import { c, duplicateSocket, errno, hasLibc, MSG_DONTWAIT, MSG_NOSIGNAL } from "../../../os/libc/mod.ts";
import { Errno } from "../../../os/mod.ts";
import type { Gathered } from "../lent.ts";
import { describe, message } from "./message.ts";

/** A second descriptor of a TCP socket that Deno has open: it stays that socket, whatever Deno closes. */
export class Descriptor {
  #fd: number;

  private constructor(fd: number) {
    this.#fd = fd;
  }

  /** Finds the socket of an open connection. Undefined where it is not found, or where there is no libc. */
  static of(conn: Deno.TcpConn): Descriptor | undefined {
    const fd = hasLibc() ? duplicateSocket(conn.localAddr, conn.remoteAddr) : undefined;
    return fd === undefined ? undefined : new Descriptor(fd);
  }

  /** Whether it can work here at all. */
  static get isPossible(): boolean {
    return hasLibc();
  }

  /** Takes what is there: the number of bytes, 0 at the end, -1 if nothing is there yet. */
  receive(into: Uint8Array): number {
    const count = c.recv(this.#open(), into as Uint8Array<ArrayBuffer>, into.byteLength, MSG_DONTWAIT);
    if (count >= 0) return count;
    const number = errno();
    if (number === Errno.EAGAIN || number === Errno.EINTR) return -1;
    if (number === Errno.ECONNRESET) throw new Deno.errors.ConnectionReset("The client reset the connection");
    throw new Error(`recv failed with error ${number}`);
  }

  /** Lets another thread run that waits for this processor: it may be the client's. */
  yield(): void {
    c.sched_yield();
  }

  /** Sends what the kernel takes at once; 0 if that is nothing, or if sending fails: the next write tells why. */
  send(bytes: Uint8Array): number {
    const from = bytes as Uint8Array<ArrayBuffer>;
    return Math.max(0, c.send(this.#open(), from, from.byteLength, MSG_DONTWAIT | MSG_NOSIGNAL));
  }

  /** Sends what the kernel takes at once of bytes in many places, as `send` does. */
  gather(replies: Gathered): number {
    describe(replies);
    return Math.max(0, c.sendmsg(this.#open(), message, MSG_DONTWAIT | MSG_NOSIGNAL));
  }

  /** Hands the number over: the caller closes it. */
  release(): number {
    const fd = this.#open();
    this.#fd = -1;
    return fd;
  }

  close(): void {
    if (this.#fd < 0) return;
    c.close(this.#fd);
    this.#fd = -1;
  }

  #open(): number {
    if (this.#fd < 0) throw new Deno.errors.BadResource("The descriptor is closed");
    return this.#fd;
  }
}
