/** Bounds a listener's connections. Deno waits for the rest of a request for ever, and cannot be told to hang up. */
import { CLIENT_TIMEOUT_MS } from "../../faces/http/mod.ts";
import {
  c,
  endpointOf,
  peerOf,
  setSocketOption,
  SHUT_RDWR,
  SOCKET_OPTION,
  socketsAt,
} from "../../os/libc/mod.ts";

/** The limit for each token, and for all connections without one together. */
const CONNECTIONS_MAX = Math.min(512, c.getdtablesize() >> 2);
const SWEEP_MS = CLIENT_TIMEOUT_MS / 4;

interface Connection {
  readonly fd: number;
  readonly sinceMs: number;
  tokenId?: string;
}

/**
 * Finds the sockets of a listener among the process's descriptors, and shuts down those that are too many, or have
 * shown no token in time. Only this thread closes these descriptors, so no number is reused during a sweep.
 */
export class Connections {
  /** By the peer's endpoint. */
  #known = new Map<string, Connection>();
  readonly #assigned = new Map<string, { peer: Deno.NetAddr; tokenId: string }>();
  readonly #timer = setInterval(() => this.#sweep(), SWEEP_MS);
  #unswept = 0;

  constructor(readonly address: Deno.NetAddr) {}

  /** Counts a new connection. Many of them bring the next sweep forward. */
  accepted(): void {
    if (++this.#unswept >= CONNECTIONS_MAX / 2) this.#sweep();
  }

  assign(peer: Deno.NetAddr, tokenId: string): void {
    this.#assigned.set(`${peer.hostname} ${peer.port}`, { peer, tokenId });
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #sweep(): void {
    const nowMs = performance.now();
    this.#refresh(nowMs);
    const newestFirst = [...this.#known.values()].sort((a, b) => b.sinceMs - a.sinceMs);
    const surplus = [...Map.groupBy(newestFirst, ({ tokenId }) => tokenId)].flatMap(([tokenId, group]) =>
      // A token keeps its running transfers. Among strangers, the newest may be about to sign in.
      tokenId
        ? group.slice(0, -CONNECTIONS_MAX)
        : group.filter(({ sinceMs }, i) => i >= CONNECTIONS_MAX || nowMs - sinceMs > CLIENT_TIMEOUT_MS)
    );
    for (const { fd } of surplus) c.shutdown(fd, SHUT_RDWR);
    this.#unswept = 0;
  }

  #refresh(nowMs: number): void {
    const before = this.#known;
    this.#known = new Map();
    for (const fd of socketsAt(this.address)) {
      const peer = peerOf(fd)?.join();
      if (peer === undefined) continue;
      const known = before.get(peer);
      this.#known.set(peer, known?.fd === fd ? known : { fd, sinceMs: nowMs });
    }
    for (const { peer, tokenId } of this.#assigned.values()) {
      const connection = this.#known.get(String(endpointOf(peer)));
      if (connection) connection.tokenId = tokenId;
    }
    this.#assigned.clear();
  }
}

/** Sets options that connections inherit, and that Deno does not offer for TLS. A phone that left the network never closes. */
export function tuneListener(address: Deno.NetAddr): void {
  for (const fd of socketsAt(address)) {
    setSocketOption(fd, SOCKET_OPTION.SO_KEEPALIVE, 1);
    setSocketOption(fd, SOCKET_OPTION.TCP_NODELAY, 1);
    // A connection is accepted with its first bytes, which `beginsWithFragment` needs, or after a second of silence.
    setSocketOption(fd, SOCKET_OPTION.TCP_DEFER_ACCEPT, 1);
  }
}
