import { endpointOf, isAtEndpoint } from "../../9p/mod.ts";

/** What Deno cannot do to sockets, by libc: each function below its C prototype. */
const SYMBOLS = {
  /** `int getsockname(int sockfd, struct sockaddr *addr, socklen_t *addrlen);` */
  getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  /** `int getpeername(int sockfd, struct sockaddr *addr, socklen_t *addrlen);` */
  getpeername: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  /** `int setsockopt(int sockfd, int level, int optname, const void *optval, socklen_t optlen);` */
  setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
  /** `int fcntl(int fd, int cmd, ... int arg);` */
  fcntl: { parameters: ["i32", "i32", "i32"], result: "i32" },
  /** `int shutdown(int sockfd, int how);` */
  shutdown: { parameters: ["i32", "i32"], result: "i32" },
  /** `int close(int fd);` */
  close: { parameters: ["i32"], result: "i32" },
} as const;

const SOL_SOCKET = 1;
const IPPROTO_TCP = 6;
/** `[level, name, value]`, as in socket(7) and tcp(7). */
const OPTIONS = [
  // TCP_NODELAY: else a handshake takes 44 ms instead of 1, and so does every second reply that meets no request.
  [IPPROTO_TCP, 1, 1],
  // SO_KEEPALIVE, TCP_KEEPIDLE and TCP_KEEPINTVL (seconds): a router would forget an idle stream, and neither end would notice.
  [SOL_SOCKET, 9, 1],
  [IPPROTO_TCP, 4, 25],
  [IPPROTO_TCP, 5, 10],
  // TCP_USER_TIMEOUT (ms): Linux would repeat unanswered bytes for 15 minutes.
  [IPPROTO_TCP, 18, 60_000],
] as const;
const F_DUPFD_CLOEXEC = 1030;
const SHUT_RDWR = 2;
/** Descriptors that are looked at: about a millisecond at worst. */
const DESCRIPTORS_MAX = 4096;

/**
 * Sets the options that Deno has no settings for, on a connection or, without `remote`, on a listener, and says whether it could.
 * An accepted socket has its listener's options (`inet_csk_clone_lock` in Linux).
 */
export function tuneSocket(local: Deno.Addr, remote?: Deno.Addr): boolean {
  return withSocket(
    local,
    remote,
    (libc, fd) =>
      OPTIONS.every(([level, name, value]) =>
        libc.setsockopt(fd, level, name, Int32Array.of(value), 4) === 0
      ),
  );
}

/**
 * Ends a connection whose TLS handshake is not done. `close()` alone leaves its socket open for as long as the other end
 * likes, and a process has only so many.
 */
export function hangUp(local: Deno.Addr, remote: Deno.Addr): boolean {
  return withSocket(local, remote, (libc, fd) => libc.shutdown(fd, SHUT_RDWR) === 0);
}

type Libc = Deno.DynamicLibrary<typeof SYMBOLS>["symbols"];
let libc: Libc | undefined;

/** The addresses are compared on a copy of the descriptor, whose number nobody else can close. */
function withSocket(
  local: Deno.Addr,
  remote: Deno.Addr | undefined,
  use: (libc: Libc, fd: number) => boolean,
): boolean {
  libc ??= Deno.dlopen("libc.so.6", SYMBOLS).symbols;
  for (let fd = 0; fd < DESCRIPTORS_MAX; fd++) {
    if (!isSocket(libc, fd, local, remote)) continue;
    const copy = libc.fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (copy < 0) return false;
    try {
      if (isSocket(libc, copy, local, remote)) return use(libc, copy);
    } finally {
      libc.close(copy);
    }
  }
  return false;
}

const sockaddr = new Uint8Array(new ArrayBuffer(128));
const length = new Uint32Array(new ArrayBuffer(4));

/** Whether a descriptor is the socket between two addresses, or the one that listens where `remote` is undefined. */
function isSocket(libc: Libc, fd: number, local: Deno.Addr, remote: Deno.Addr | undefined): boolean {
  length[0] = sockaddr.byteLength;
  if (libc.getsockname(fd, sockaddr, length) !== 0 || !isAt(local)) return false;
  length[0] = sockaddr.byteLength;
  const hasPeer = libc.getpeername(fd, sockaddr, length) === 0;
  return remote ? hasPeer && isAt(remote) : !hasPeer;
}

function isAt(address: Deno.Addr): boolean {
  const wanted = endpointOf(address);
  return wanted !== undefined && isAtEndpoint(sockaddr, wanted);
}
