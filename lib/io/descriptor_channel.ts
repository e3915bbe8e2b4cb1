import { Buffer } from "node:buffer";
import {
  c,
  errno,
  F_DUPFD_CLOEXEC,
  MSG_CMSG_CLOEXEC,
  MSG_DONTWAIT,
  MSG_NOSIGNAL,
  SHUT_RDWR,
} from "../../os/libc/mod.ts";
import { Errno } from "../../os/mod.ts";
import { readable } from "./readable.ts";

/** Offsets in one block that begins with a `struct msghdr`: see cmsg(3). */
const IOVEC = 56;
const CONTROL = 72;
const TEXT = 96;
const TEXT_BYTES_MAX = 512;
const FULL_PAUSE_MS = 5;
const MESSAGES_IN_A_ROW = 64;

/** Short messages of words on a unix socket of the type SOCK_SEQPACKET. Each may bring a descriptor. */
export class DescriptorChannel {
  readonly #block = Buffer.from(new ArrayBuffer(TEXT + TEXT_BYTES_MAX));
  readonly #unsent: { readonly text: string; readonly fd: number }[] = [];
  #isClosed = false;

  /** Owns the socket, which the end of `receive` frees. */
  constructor(readonly socket: number) {}

  /** The caller keeps `fd`. If a process is out of descriptors, the message arrives without it. */
  send(text: string, fd?: number): void {
    if (this.#unsent.push({ text, fd: fd === undefined ? -1 : c.fcntl(fd, F_DUPFD_CLOEXEC, 0) }) === 1) {
      this.#flush();
    }
  }

  /** Resolves when either end has closed. `take` owns the descriptor, and must not throw. */
  async receive(take: (words: string[], fd: number | undefined) => void): Promise<void> {
    const block = this.#block;
    for (let messages = 1; !this.#isClosed; messages++) {
      this.#prepare(TEXT_BYTES_MAX, true);
      const count = c.recvmsg(this.socket, block, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
      if (count === 0 || count < 0 && errno() !== Errno.EAGAIN) break;
      if (count > 0) {
        const fd = block.readUInt32LE(CONTROL) > 0 ? block.readInt32LE(CONTROL + 16) : undefined;
        take(block.toString("utf8", TEXT, TEXT + count).split(" "), fd);
      }
      if (count < 0 || messages % MESSAGES_IN_A_ROW === 0) await readable(this.socket);
    }
    this.close();
    c.close(this.socket);
  }

  close(): void {
    if (!this.#isClosed) c.shutdown(this.socket, SHUT_RDWR);
    this.#isClosed = true;
  }

  #flush(): void {
    const block = this.#block;
    for (; this.#unsent.length > 0; this.#unsent.shift()) {
      const [{ text, fd }] = this.#unsent;
      this.#prepare(block.write(text, TEXT), fd >= 0);
      // The length, SOL_SOCKET and SCM_RIGHTS.
      new Int32Array(block.buffer, CONTROL).set([20, 0, 1, 1, fd]);
      const hasFailed = !this.#isClosed && c.sendmsg(this.socket, block, MSG_DONTWAIT | MSG_NOSIGNAL) < 0;
      if (hasFailed && errno() === Errno.EAGAIN) {
        setTimeout(() => this.#flush(), FULL_PAUSE_MS);
        return;
      }
      if (hasFailed) this.close();
      if (fd >= 0) c.close(fd);
    }
  }

  /** A control length of 20 has room for exactly one descriptor. */
  #prepare(textBytes: number, hasControl: boolean): void {
    const at = Number(Deno.UnsafePointer.value(Deno.UnsafePointer.of(this.#block)));
    const fields = [0, 0, at + IOVEC, 1, at + CONTROL, hasControl ? 20 : 0, 0, at + TEXT, textBytes, 0];
    new BigUint64Array(this.#block.buffer).set(fields.map(BigInt));
  }
}
