/**
 * Tells libp2p from TLS on one port. Deno starts the TLS handshake of every accepted socket in a task of its own, which cannot
 * be cancelled and would read libp2p's first bytes. So this module must see them before that task does.
 *
 * - The task's first read comes in the event loop's next turn. If `accept` finds a connection waiting, its caller runs before
 *   that. So Deno gets the listening socket only for the moment of that call, and never accepts later by itself.
 * - If that read finds nothing, the task waits for epoll, which reports nothing below the socket's low-water mark. So accepted
 *   sockets inherit a high mark, and it is lowered once the first byte is known.
 */
import { pause } from "../../../lib/async/pause.ts";
import {
  AF_UNIX,
  c,
  descriptorOf,
  F_DUPFD_CLOEXEC,
  listenerAt,
  MSG_DONTWAIT,
  MSG_PEEK,
  OPEN,
  setSocketOption,
  SOCK_STREAM,
  SOCKET_OPTION,
} from "../../../os/libc/mod.ts";
import { NineError } from "../../../os/mod.ts";

/** multistream-select begins with the length of "/multistream/1.0.0\n". TLS begins with 22. */
const MULTISTREAM = 19;
/** More than either protocol sends before it waits for an answer. */
const HELD_BYTES = 8192;
/** The kernel keeps a connection from `accept` until its first bytes come, or for this long. So only silent ones are polled. */
const DEFER_SECONDS = 1;
const POLL_MS_MAX = 200;

/** A TLS listener whose connections `sortSocket` can still take from Deno. */
export class SharedListener {
  #isClosed = false;

  private constructor(
    readonly listener: Deno.TlsListener,
    /** Deno's descriptor of the listener. It is `standIn` except during the call of `accept`. */
    readonly fd: number,
    readonly socket: number,
    readonly standIn: number,
  ) {}

  /** Takes the listener over, or returns undefined if it cannot. */
  static of(listener: Deno.TlsListener): SharedListener | undefined {
    const fd = listenerAt(listener.addr);
    const swap = fd === undefined ? undefined : swapInStandIn(fd);
    if (fd === undefined || swap === undefined) return undefined;
    setSocketOption(swap.socket, SOCKET_OPTION.TCP_DEFER_ACCEPT, DEFER_SECONDS);
    setSocketOption(swap.socket, SOCKET_OPTION.SO_RCVLOWAT, HELD_BYTES);
    return new SharedListener(listener, fd, swap.socket, swap.standIn);
  }

  /** Pass the connection to `sortSocket` before the event loop gets its next turn. */
  async accept(): Promise<Deno.TlsConn> {
    while (true) {
      c.dup3(this.socket, this.fd, OPEN.CLOEXEC);
      const accepting = this.listener.accept();
      c.dup3(this.standIn, this.fd, OPEN.CLOEXEC);
      try {
        return await accepting;
      } catch (thrown) {
        // epoll watches the socket, not the number. So a new connection has woken Deno, which tried the stand-in.
        if ((thrown as { code?: string }).code !== "EINVAL" || this.#isClosed) throw thrown;
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    // Deno removes the socket from epoll by its number, so it must be back for that.
    c.dup3(this.socket, this.fd, OPEN.CLOEXEC);
    c.close(this.socket);
    c.close(this.standIn);
    this.listener.close();
  }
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

/** Ends Deno's handshake task by letting it read from a stand-in. */
async function takeFromDeno(conn: Deno.TlsConn, fd: number): Promise<number> {
  const swap = swapInStandIn(fd);
  if (swap === undefined) throw new NineError("EMFILE", "No descriptor is left for a connection of libp2p");
  const { socket, standIn } = swap;
  c.close(standIn);
  // epoll watches the socket, not the number, so this wakes the task.
  setSocketOption(socket, SOCKET_OPTION.SO_RCVLOWAT, 1);
  await conn.handshake().catch(() => {});
  // Deno removes the socket from epoll by its number, so it must be back for that.
  c.dup3(socket, fd, OPEN.CLOEXEC);
  conn.close();
  return socket;
}

/** Puts an unconnected socket under the number `fd`. Returns new descriptors of both sockets, or undefined if none are left. */
function swapInStandIn(fd: number): { socket: number; standIn: number } | undefined {
  const socket = c.fcntl(fd, F_DUPFD_CLOEXEC, 0);
  const standIn = c.socket(AF_UNIX, SOCK_STREAM | OPEN.NONBLOCK | OPEN.CLOEXEC, 0);
  if (socket >= 0 && standIn >= 0 && c.dup3(standIn, fd, OPEN.CLOEXEC) === fd) return { socket, standIn };
  if (socket >= 0) c.close(socket);
  if (standIn >= 0) c.close(standIn);
}
