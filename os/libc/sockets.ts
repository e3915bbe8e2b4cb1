/** Deno does not tell the descriptors of its sockets, so they are found by their addresses. */
import { Errno } from "../mod.ts";
import {
  AF_INET,
  AF_INET6,
  AF_UNIX,
  F_DUPFD_CLOEXEC,
  OPEN,
  SOCK_STREAM,
  SOCKET_OPTION,
} from "./constants.ts";
import { type Endpoint, endpointOf, isAtEndpoint, MAPPED } from "./endpoint.ts";
import { c, errno } from "./libc.ts";

/** Descriptors that `duplicateSocket` looks at: about a millisecond at worst. */
const DESCRIPTORS_MAX = 4096;
/** sun_path of unix(7), bytes. */
const UNIX_PATH_BYTES_MAX = 108;

const NEARBY = 128;
let lastFound = 0;

const sockaddr = new Uint8Array(new ArrayBuffer(128));
const length = new Uint32Array(new ArrayBuffer(4));

/**
 * A new descriptor of the TCP connection between two addresses or, without `remote`, of the listener. The caller closes it.
 * The addresses are compared again on the duplicate, whose number no other thread can close and reuse.
 */
export function duplicateSocket(local: Deno.Addr, remote?: Deno.Addr): number | undefined {
  const here = endpointOf(local);
  const there = remote && endpointOf(remote);
  if (!here || (remote && !there)) return undefined;
  for (let fd = 0; fd < DESCRIPTORS_MAX; fd++) {
    if (!isBetween(fd, here, there)) continue;
    const copy = c.fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (copy < 0) return undefined;
    if (isBetween(copy, here, there)) return copy;
    c.close(copy);
  }
}

/** The descriptor of a TCP connection that this thread owns and has not duplicated. It is valid until the connection is closed. */
export function descriptorOf(local: Deno.Addr, remote: Deno.Addr): number | undefined {
  const here = endpointOf(local);
  const there = endpointOf(remote);
  if (!here || !there) return undefined;
  // Sockets that come in a burst have neighbouring numbers.
  const first = Math.max(0, lastFound - NEARBY);
  for (let fd = first; fd < lastFound + NEARBY; fd++) if (isBetween(fd, here, there)) return lastFound = fd;
  for (let fd = 0; fd < DESCRIPTORS_MAX; fd++) if (isBetween(fd, here, there)) return lastFound = fd;
  for (const fd of descriptors()) if (fd >= DESCRIPTORS_MAX && isBetween(fd, here, there)) return fd;
}

function isBetween(fd: number, local: Endpoint, remote: Endpoint | undefined): boolean {
  if (!readLocal(fd) || !isAtEndpoint(sockaddr, local)) return false;
  return readPeer(fd) ? remote !== undefined && isAtEndpoint(sockaddr, remote) : remote === undefined;
}

/** The descriptors of a listener and its connections. They are not duplicated: use them at once, on the thread that owns them. */
export function* socketsAt(address: Deno.NetAddr): Generator<number> {
  const own = endpointOf(address)!;
  const wildcardFamily = { "0.0.0.0": AF_INET, "::": AF_INET6 }[address.hostname];
  for (const fd of descriptors()) {
    if (!readLocal(fd)) continue;
    const port = sockaddr[2] << 8 | sockaddr[3];
    if (sockaddr[0] === wildcardFamily ? port === address.port : isAtEndpoint(sockaddr, own)) yield fd;
  }
}

/** The descriptor of a listener that this thread owns and has not duplicated. */
export function listenerAt(address: Deno.NetAddr): number | undefined {
  const isListening = new Int32Array(1);
  return socketsAt(address).find((fd) =>
    c.getsockopt(fd, ...SOCKET_OPTION.SO_ACCEPTCONN, isListening, Uint32Array.of(4)) === 0 &&
    isListening[0] === 1
  );
}

/** The other end of a TCP socket. Undefined unless it is connected. */
export function peerOf(fd: number): Endpoint | undefined {
  if (!readPeer(fd)) return undefined;
  const host = sockaddr[0] === AF_INET ? [...MAPPED, ...sockaddr.subarray(4, 8)] : sockaddr.subarray(8, 24);
  return [...host, sockaddr[2], sockaddr[3]];
}

/** Sets one of `SOCKET_OPTION`, and says whether it could. */
export function setSocketOption(
  fd: number,
  [level, name]: readonly [number, number],
  value: number,
): boolean {
  return c.setsockopt(fd, level, name, Int32Array.of(value), 4) === 0;
}

/** Deno's close sends an orderly end first, whatever SO_LINGER says. Connecting to AF_UNSPEC resets: see connect(2). */
export function resetConnection(fd: number | undefined): void {
  if (fd !== undefined) c.connect(fd, new Uint8Array(16), 16);
}

/**
 * Takes a socket that another process serves out of Deno's epoll, or each packet would wake this process too. Deno can then
 * only close it. The epoll is among the first descriptors.
 */
export function stopWatching(fd: number): void {
  const EPOLL_CTL_DEL = 2;
  for (let epoll = 3; epoll < 32 && c.epoll_ctl(epoll, EPOLL_CTL_DEL, fd, null) < 0; epoll++);
}

/** Fields of `struct tcp_info` in linux/tcp.h. */
export interface TcpInfo {
  /** Retransmission timeouts since data was last acknowledged. */
  readonly retransmits: number;
  /** Segments that are sent and not acknowledged. */
  readonly unacked: number;
  /** The time since the last acknowledgement came. */
  readonly lastAckMs: number;
}

/** Undefined unless the descriptor is a TCP socket. */
export function tcpInfo(fd: number): TcpInfo | undefined {
  const bytes = new Uint8Array(60);
  if (c.getsockopt(fd, ...SOCKET_OPTION.TCP_INFO, bytes, Uint32Array.of(bytes.length)) !== 0) {
    return undefined;
  }
  const words = new Uint32Array(bytes.buffer);
  return { retransmits: bytes[2], unacked: words[6], lastAckMs: words[14] };
}

/** Connects at once, unlike `Deno.connect`. Returns a descriptor that does not block, or the errno negated. */
export function connectUnix(path: string, type: number = SOCK_STREAM): number {
  const bytes = new TextEncoder().encode(path);
  if (bytes.length >= UNIX_PATH_BYTES_MAX) return -Errno.ENAMETOOLONG;
  const address = Uint8Array.of(AF_UNIX, 0, ...bytes, 0);
  const fd = c.socket(AF_UNIX, type | OPEN.NONBLOCK | OPEN.CLOEXEC, 0);
  if (fd >= 0 && c.connect(fd, address, address.length) === 0) return fd;
  const number = errno();
  if (fd >= 0) c.close(fd);
  return -number;
}

function readLocal(fd: number): boolean {
  length[0] = sockaddr.length;
  return c.getsockname(fd, sockaddr, length) === 0;
}

function readPeer(fd: number): boolean {
  length[0] = sockaddr.length;
  return c.getpeername(fd, sockaddr, length) === 0;
}

function descriptors(): Iterable<number> {
  try {
    // With thousands of sockets, trying each slot of the table is faster than listing /proc/self/fd.
    return new Array(Number(/^FDSize:\s*(\d+)/m.exec(Deno.readTextFileSync("/proc/self/status"))![1])).keys();
  } catch {
    // No descriptor is left to list the others with.
    return new Array(c.getdtablesize()).keys();
  }
}
