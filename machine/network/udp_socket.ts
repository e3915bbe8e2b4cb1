import { Buffer } from "node:buffer";
import {
  AF_INET,
  c,
  errno,
  failure,
  MSG_DONTWAIT,
  OPEN,
  POLLIN,
  setSocketOption,
} from "../../os/libc/mod.ts";
import { addressBytes } from "./dhcp_message.ts";

const SOCK_DGRAM = 2;
const SOL_SOCKET = 1;
const SO = { REUSEADDR: 2, BROADCAST: 6, BINDTODEVICE: 25 } as const;
const DATAGRAM_BYTES_MAX = 1500;

/** By libc, since Deno cannot bind a socket to an interface that has no address yet. */
export class UdpSocket implements Disposable {
  readonly fd: number;

  /** With `on`, it receives on that port of one interface, and may broadcast there. */
  constructor(on?: { readonly device: string; readonly port: number }) {
    this.fd = c.socket(AF_INET, SOCK_DGRAM | OPEN.CLOEXEC, 0);
    if (this.fd < 0) throw failure(errno(), "Opening a UDP socket");
    if (on === undefined) return;
    for (const option of [SO.REUSEADDR, SO.BROADCAST]) setSocketOption(this.fd, [SOL_SOCKET, option], 1);
    const device = Buffer.from(`${on.device}\0`);
    const address = sockaddr("0.0.0.0", on.port);
    const isBound = c.setsockopt(this.fd, SOL_SOCKET, SO.BINDTODEVICE, device, device.length) === 0 &&
      c.bind(this.fd, address, address.length) === 0;
    if (isBound) return;
    const error = failure(errno(), `Binding port ${on.port} of ${on.device}`);
    c.close(this.fd);
    throw error;
  }

  /** A datagram that cannot be sent counts as lost. */
  send(bytes: Uint8Array<ArrayBuffer>, host: string, port: number): void {
    const address = sockaddr(host, port);
    c.sendto(this.fd, bytes, bytes.length, MSG_DONTWAIT, address, address.length);
  }

  /** The next datagram, or undefined if none comes in time. */
  async receive(timeoutMs: number): Promise<Buffer | undefined> {
    await c.pollInThread(Int32Array.of(this.fd, POLLIN), 1, Math.max(0, Math.ceil(timeoutMs)));
    const bytes = Buffer.alloc(DATAGRAM_BYTES_MAX);
    const count = c.recv(this.fd, bytes, bytes.length, MSG_DONTWAIT);
    return count < 0 ? undefined : bytes.subarray(0, count);
  }

  [Symbol.dispose](): void {
    c.close(this.fd);
  }
}

/** `struct sockaddr_in` */
export function sockaddr(host: string, port = 0): Buffer<ArrayBuffer> {
  return Buffer.concat([Buffer.of(AF_INET, 0, port >> 8, port & 255, ...addressBytes(host))], 16);
}
