import { randomBytes } from "node:crypto";
import { writeAll } from "../../../lib/io/write_all.ts";
import { firstOf } from "../../../lib/async/first_of.ts";
import { onAbort, orAborted } from "../../../lib/async/or_aborted.ts";
import { stretched } from "../../../lib/time/slowdown.ts";
import type { Key } from "../../membership/mod.ts";
import {
  answer,
  certificate,
  greeting,
  type Identity,
  type Incoming,
  isProven,
  Lobby,
  NONCE_BYTES,
  PROOF_HEAD_BYTES,
  proveTo,
  readExactly,
  readKind,
  readProofHead,
  SERVER_NAME,
} from "../tls/mod.ts";
import { QuicPath } from "./quic_path.ts";
import { QuicStream } from "./quic_stream.ts";
import { NineError } from "../../../os/mod.ts";
import { trustNoAuthority } from "../../../lib/io/http_client.ts";

/** `host` is numeric, as Deno would resolve a name on the main thread. */
export interface UdpAddress {
  readonly host: string;
  readonly port: number;
}

export interface QuicPortOptions {
  readonly identity: Identity;
  readonly incoming: Incoming;
  isMember(key: Key): boolean;
  /** Takes each proven connection, dialled by either end. */
  onPath(path: QuicPath): void;
}

const TRANSPORT = {
  alpnProtocols: ["lux9"],
  // Keeps the routers' entries, and shows within seconds that one of them has a new address.
  keepAliveInterval: 2000,
  maxIdleTimeout: 8000,
  // Above the limit of `Incoming.judge`, which gives a reason.
  maxConcurrentBidirectionalStreams: 4096,
  maxConcurrentUnidirectionalStreams: 0,
};
const PROOF_MS = 10_000;
/** Connections that have proven no key yet. Their source addresses can be forged, so they take no place in the lobby of TCP. */
const LOBBY = { total: 64, perHost: 16 };
const STAGGER_MS = 20;
/** The kinds that a client signs: the connection is to carry streams, or only to tell the client's address. */
const PATH = "quic path";
const REFLECT = "quic reflect";

/**
 * One UDP socket that both listens and dials, so that a router shows the same port to the relay and to the other member.
 *
 * TLS proves the server's key. The client opens the first stream with one byte, and proves its key there as on a direct stream.
 * The server then sends the client's address as it sees it: `length[1] udp!host!port`.
 */
export class QuicPort {
  readonly port: number;
  readonly #endpoint: Deno.QuicEndpoint;
  readonly #lobby = new Lobby(LOBBY);
  #handshakes = 0;

  /** Takes another port if the wanted one is in use. */
  constructor({ host, port }: UdpAddress, readonly options: QuicPortOptions) {
    // Deno hides a QUIC server's certificate, so any authority could stand in for a member.
    if (!trustNoAuthority()) {
      throw new NineError("EPERM", "This process trusts certificate authorities, so QUIC cannot prove a key");
    }
    try {
      this.#endpoint = new Deno.QuicEndpoint({ hostname: host, port });
    } catch {
      this.#endpoint = new Deno.QuicEndpoint({ hostname: host, port: 0 });
    }
    this.port = this.#endpoint.addr.port;
    const { certificate: cert, pem: key } = options.identity;
    // It throws when the endpoint is closed.
    this.#accept(this.#endpoint.listen({ ...TRANSPORT, cert, key })).catch(() => {});
  }

  /** Dials all addresses, and gives the first connection to `onPath`. */
  async dial(key: Key, addresses: readonly UdpAddress[], signal: AbortSignal): Promise<void> {
    const dials = addresses.map((address) => (signal: AbortSignal) => this.#connect(key, address, signal));
    const conn = await firstOf(dials, STAGGER_MS, signal);
    await this.#prove(conn, key, PATH, signal);
    this.#give(conn, key);
  }

  /** This socket's address as the member claims to see it, unchecked. */
  async reflect(key: Key, address: UdpAddress, signal: AbortSignal): Promise<UdpAddress> {
    const conn = await this.#connect(key, address, signal);
    const [, host, port] = (await this.#prove(conn, key, REFLECT, signal)).split("!");
    conn.close();
    return { host, port: Number(port) };
  }

  close(): void {
    this.#endpoint.close();
  }

  async #connect(key: Key, { host, port }: UdpAddress, signal: AbortSignal): Promise<Deno.QuicConn> {
    const connecting = Deno.connectQuic<false>({
      ...TRANSPORT,
      endpoint: this.#endpoint,
      hostname: host,
      port,
      serverName: SERVER_NAME,
      caCerts: [certificate(key)],
    }).then(watched);
    try {
      return await orAborted(connecting, signal);
    } catch (thrown) {
      // Deno cannot cancel a handshake.
      connecting.then((conn) => conn.close(), () => {});
      throw thrown;
    }
  }

  async #prove(conn: Deno.QuicConn, key: Key, kind: string, signal: AbortSignal): Promise<string> {
    using _listener = onAbort(signal, () => conn.close());
    try {
      const stream = new QuicStream(await conn.createBidirectionalStream(), addressOf(conn));
      await stream.write(Uint8Array.of(0));
      await proveTo(stream, this.options.identity, key, kind);
      return await readKind(stream).finally(() => stream.close());
    } catch (thrown) {
      conn.close();
      throw thrown;
    }
  }

  async #accept(listener: Deno.QuicListener): Promise<void> {
    for (;;) {
      const incoming = await listener.incoming();
      if (this.#handshakes >= LOBBY.total) incoming.ignore();
      // Connections that prove no key are not reported, or a flood of them would flood the log.
      else this.#admit(incoming).catch(() => {});
    }
  }

  async #admit(incoming: Deno.QuicIncoming): Promise<void> {
    this.#handshakes++;
    const conn = watched(await (async () => await incoming.accept())().finally(() => this.#handshakes--));
    const leave = this.#lobby.enter(conn.remoteAddr.hostname, () => conn.close());
    using _timer = setTimeout(() => conn.close(), stretched(PROOF_MS));
    const key = leave && await this.#check(conn).catch(() => undefined).finally(leave);
    if (key === undefined) conn.close();
    else this.#give(conn, key);
  }

  /** Returns the client's key, if it is a member that asks for a path. */
  async #check(conn: Deno.QuicConn): Promise<Key | undefined> {
    const { identity, isMember } = this.options;
    const streams = conn.incomingBidirectionalStreams.getReader();
    const { value } = await streams.read();
    streams.releaseLock();
    if (!value) return undefined;
    const stream = new QuicStream(value, addressOf(conn));
    const nonce = randomBytes(NONCE_BYTES);
    await readExactly(stream, 1);
    await writeAll(stream, greeting(nonce));
    const head = readProofHead(await readExactly(stream, PROOF_HEAD_BYTES));
    if (!head) return undefined;
    const kind = await readExactly(stream, head.kindBytes);
    if (!isMember(head.key) || !isProven(identity.key, nonce, head, kind)) return undefined;
    const seen = new TextEncoder().encode(stream.address);
    await writeAll(stream, Uint8Array.of(...answer(), seen.length, ...seen));
    // Closing the connection would drop the answer, so the client closes first.
    await stream.read(new Uint8Array(1));
    stream.close();
    return new TextDecoder().decode(kind) === PATH ? head.key : undefined;
  }

  #give(conn: Deno.QuicConn, key: Key): void {
    this.options.onPath(new QuicPath(conn, key, addressOf(conn), this.options.incoming));
  }
}

/** A socket for both families shows an IPv4 address as one of IPv6. */
function addressOf({ remoteAddr: { hostname, port } }: Deno.QuicConn): string {
  return `udp!${hostname.replace(/^::ffff:(?=\d+\.)/, "")}!${port}`;
}

/** When a connection times out, Deno rejects a promise of its own for each stream that it ever had, and handles none of them. */
const endings = new WeakSet<object>();
addEventListener("unhandledrejection", (event) => {
  if (!endings.has(event.reason)) return;
  event.preventDefault();
  event.stopImmediatePropagation();
}, { capture: true });

function watched(conn: Deno.QuicConn): Deno.QuicConn {
  conn.closed.catch((reason) => endings.add(reason));
  return conn;
}
