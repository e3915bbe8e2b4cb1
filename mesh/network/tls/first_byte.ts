/**
 * Tells libp2p from TLS on one port. Deno starts the TLS handshake of every accepted socket in a task of its own, which cannot
 * be cancelled and would read libp2p's first bytes. It reads only when epoll reports data, though, and epoll reports nothing
 * below the socket's low-water mark. So accepted sockets inherit a high mark, and it is lowered once the first byte is known.
 */
import { pause } from "../../../lib/async/pause.ts";
import {
  AF_UNIX,
  c,
  descriptorOf,
  F_DUPFD_CLOEXEC,
  MSG_DONTWAIT,
  MSG_PEEK,
  OPEN,
  setSocketOption,
  SOCK_STREAM,
  SOCKET_OPTION,
} from "../../../os/libc/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { withSocket } from "./sockets.ts";

/** multistream-select begins with the length of "/multistream/1.0.0\n". TLS begins with 22. */
const MULTISTREAM = 19;
/** More than either protocol sends before it waits for an answer. */
const HELD_BYTES = 8192;
/** The kernel keeps a connection from `accept` until its first bytes come, or for this long. So only silent ones are polled. */
const DEFER_SECONDS = 1;
const POLL_MS_MAX = 200;

/** Prepares a listener for `sortSocket`, and says whether it could. */
export function holdFirstBytes(listener: Deno.Addr): boolean {
  return withSocket(listener, undefined, (fd) => {
    setSocketOption(fd, SOCKET_OPTION.TCP_DEFER_ACCEPT, DEFER_SECONDS);
    return setSocketOption(fd, SOCKET_OPTION.SO_RCVLOWAT, HELD_BYTES);
  });
}

/**
 * Waits for the first byte of an accepted connection. For libp2p, closes `conn` and returns a descriptor of its socket with all
 * bytes unread, which the caller closes. For anything else, lets the TLS handshake go on. Nobody may close `conn` meanwhile.
 */
export async function sortSocket(conn: Deno.TlsConn, signal: AbortSignal): Promise<number | undefined> {
  const fd = descriptorOf(conn.localAddr, conn.remoteAddr);
  if (fd === undefined) throw new NineError("ECONNRESET", "It hung up");
  const first = new Uint8Array(1);
  for (let ms = 1; c.recv(fd, first, 1, MSG_PEEK | MSG_DONTWAIT) < 0; ms = Math.min(2 * ms, POLL_MS_MAX)) {
    await pause(ms, signal);
    signal.throwIfAborted();
  }
  if (first[0] === MULTISTREAM) return await takeFromDeno(conn, fd);
  setSocketOption(fd, SOCKET_OPTION.SO_RCVLOWAT, 1);
}

/** Ends Deno's handshake task by letting it read from an unconnected socket, which stands in under the descriptor's number. */
async function takeFromDeno(conn: Deno.TlsConn, fd: number): Promise<number> {
  const socket = c.fcntl(fd, F_DUPFD_CLOEXEC, 0);
  const standIn = c.socket(AF_UNIX, SOCK_STREAM | OPEN.NONBLOCK | OPEN.CLOEXEC, 0);
  const isSwapped = socket >= 0 && standIn >= 0 && c.dup3(standIn, fd, OPEN.CLOEXEC) === fd;
  if (standIn >= 0) c.close(standIn);
  if (!isSwapped) {
    if (socket >= 0) c.close(socket);
    throw new NineError("EMFILE", "No descriptor is left for a connection of libp2p");
  }
  // epoll watches the socket, not the number, so this wakes the task.
  setSocketOption(socket, SOCKET_OPTION.SO_RCVLOWAT, 1);
  await conn.handshake().catch(() => {});
  // Deno removes the socket from epoll by its number, so it must be back for that.
  c.dup3(socket, fd, OPEN.CLOEXEC);
  conn.close();
  return socket;
}
