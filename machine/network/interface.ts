/** Configures a network interface by the ioctls of netdevice(7). */
import { Buffer } from "node:buffer";
import { c, errno, failure } from "../../os/libc/mod.ts";
import { Errno } from "../../os/mod.ts";
import type { Lease } from "./dhcp_step.ts";
import { sockaddr, UdpSocket } from "./udp_socket.ts";

const SIOC = {
  ADDRT: 0x890b,
  GIFFLAGS: 0x8913,
  SIFFLAGS: 0x8914,
  SIFADDR: 0x8916,
  SIFNETMASK: 0x891c,
  GIFHWADDR: 0x8927,
} as const;
const IFF = { UP: 1, RUNNING: 0x40 } as const;
const RTF = { UP: 1, GATEWAY: 2, HOST: 4 } as const;
/** `struct ifreq`: a name, and a union. */
const IFREQ = { value: 16, bytes: 40 };
/** `struct rtentry` on 64 bits. */
const RTENTRY = { dst: 8, gateway: 24, genmask: 40, flags: 56, dev: 88, bytes: 120 };
const ANY = "0.0.0.0";

export function bringUp(device: string): void {
  const flags = ioctl(device, "GIFFLAGS");
  flags[0] |= IFF.UP;
  ioctl(device, "SIFFLAGS", flags);
}

/** Throws ENODEV once the interface is gone. */
export function hasLink(device: string): boolean {
  return (ioctl(device, "GIFFLAGS")[0] & IFF.RUNNING) !== 0;
}

export function hardwareAddress(device: string): Uint8Array {
  return ioctl(device, "GIFHWADDR").subarray(2, 8);
}

/** Replaces the interface's IPv4 address and routes by those of the lease. */
export function setAddress(device: string, lease: Lease | undefined): void {
  // Removing the address removes its routes.
  ioctl(device, "SIFADDR", sockaddr(ANY));
  if (lease === undefined) return;
  const mask = [0, 8, 16, 24].map((before) =>
    0xff00 >> Math.min(Math.max(lease.prefix - before, 0), 8) & 255
  );
  ioctl(device, "SIFADDR", sockaddr(lease.address));
  ioctl(device, "SIFNETMASK", sockaddr(mask.join(".")));
  if (lease.router === undefined) return;
  // Hosting providers hand out a /32, with a router outside of it.
  addRoute(device, lease.router, ANY, RTF.HOST);
  addRoute(device, ANY, lease.router, RTF.GATEWAY);
}

function addRoute(device: string, destination: string, gateway: string, flags: number): void {
  // The name stands behind the struct, so that both live as long as the call.
  const route = Buffer.from(new ArrayBuffer(RTENTRY.bytes + IFREQ.value));
  route.write(device, RTENTRY.bytes);
  route.set(sockaddr(destination), RTENTRY.dst);
  route.set(sockaddr(gateway), RTENTRY.gateway);
  route.set(sockaddr(ANY), RTENTRY.genmask);
  route.writeUInt16LE(RTF.UP | flags, RTENTRY.flags);
  const start = Deno.UnsafePointer.value(Deno.UnsafePointer.of(route));
  route.writeBigUInt64LE(start + BigInt(RTENTRY.bytes), RTENTRY.dev);
  using socket = new UdpSocket();
  if (c.ioctl(socket.fd, SIOC.ADDRT, route) < 0 && errno() !== Errno.EEXIST) {
    throw failure(errno(), `Adding a route to ${destination} on ${device}`);
  }
}

function ioctl(device: string, name: keyof typeof SIOC, value: Uint8Array = new Uint8Array()): Buffer {
  const request = Buffer.alloc(IFREQ.bytes);
  request.write(device);
  request.set(value, IFREQ.value);
  using socket = new UdpSocket();
  if (c.ioctl(socket.fd, SIOC[name], request) < 0) throw failure(errno(), `SIOC${name} on ${device}`);
  return request.subarray(IFREQ.value);
}
