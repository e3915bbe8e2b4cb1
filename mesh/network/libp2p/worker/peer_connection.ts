import type { Connection, MultiaddrConnection, Stream } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { stretched } from "../../../../lib/time/slowdown.ts";
import { NineError } from "../../../../os/mod.ts";
import { RELAYED } from "../messages.ts";
import type { Link } from "../types.ts";
import { keyOf } from "./peer_ids.ts";
import { SocketConnection } from "./socket_connection.ts";

/** Each end of a connection between nodes opens one such stream: `dialledAt[8] length[1] run[length]`. */
export const LINK_PROTOCOL = "/lux9/link/1";
/** Streams for the main isolate. Each names its kind in its first bytes. */
export const STREAM_PROTOCOL = "/lux9/stream/1";
export const STREAMS_MAX = 1024;
/** The streams that keep a connection from being idle. */
const BUSY = /^\/(?:lux9\/stream|libp2p\/circuit\/relay)\//;
const GREETING_HEAD_BYTES = 9;
const GREET_MS = 10_000;
/**
 * A heartbeat is a frame of Noise with the length 0, which js-libp2p skips. A byte on a stream costs more: it
 * passes the cipher and Yamux.
 */
const EMPTY_FRAME = Uint8Array.of(0, 0);
/** A node has missed three heartbeats when a fourth beat begins. Other peers send none, and only answer pings. */
const SILENT_BEATS = { node: 4, stock: 30 };
/** Four round trips are added to that, up to so many beats. */
const SLOW_BEATS_MAX = 10;
/** The interval, in beats, at which the round trip is measured. */
const PING_BEATS = { node: 30, stock: 10 };
/** Heartbeats are not authenticated, so a link also ends when so many pings in a row are unanswered. */
const PINGS_MAX = 3;
const CLOSED_THERE = { reason: "It closed the connection", isSilent: false };

/** Two fields that libp2p's `Connection` declares private. */
interface Inside {
  readonly maConn: MultiaddrConnection;
  readonly muxer: { ping(options: { signal: AbortSignal }): Promise<number> };
}

/** One connection with a member: its greeting and its heartbeat. */
export class PeerConnection {
  readonly key: string;
  readonly address: string;
  /** Undefined until the greeting is over. */
  speaks: Link["speaks"] | undefined;
  /** The other end's process, if it is a node. */
  run: string | undefined;
  /** By the dialler's clock, so that both ends agree on which of two connections is newer. The fraction breaks ties. */
  dialledAt = Date.now() + Math.random();
  latencyMs: number | undefined;
  /** For how many beats it has been neither the link nor in use. */
  spareBeats = 0;
  ending = CLOSED_THERE;
  readonly #inside: Inside;
  readonly #heard = Promise.withResolvers<void>();
  readonly #closed = new AbortController();
  #beats = 0;
  #silentBeats = 0;
  #unansweredPings = 0;

  constructor(readonly connection: Connection) {
    this.#inside = connection as unknown as Inside;
    this.key = keyOf(connection.remotePeer)!;
    this.address = addressOf(this.#inside.maConn);
    // Any byte is a sign of life, so a heartbeat may wait behind bulk.
    this.#inside.maConn.addEventListener("message", () => this.#silentBeats = 0);
    connection.addEventListener("close", () => {
      this.#closed.abort();
      this.#heard.reject(new Error(this.ending.reason));
    });
    this.#heard.promise.catch(() => {});
  }

  get isDirect(): boolean {
    return this.address !== RELAYED;
  }

  get isBusy(): boolean {
    return this.connection.streams.some(({ protocol }) => BUSY.test(protocol));
  }

  get link(): Link {
    const { key, address, latencyMs, connection } = this;
    const hop = this.isDirect
      ? undefined
      : connection.remoteAddr.getComponents().find(({ name }) => name === "p2p");
    const relay = hop && keyOf(peerIdFromString(hop.value!));
    return {
      key,
      address,
      relay,
      isDialler: connection.direction === "outbound",
      speaks: this.speaks!,
      latencyMs,
    };
  }

  /**
   * Finds out what the other end speaks, and exchanges greetings with a node. `prepare` runs before this end greets, so the
   * other end has the result by the time that it counts the link as begun.
   */
  async greet(run: string, prepare: () => Promise<void>): Promise<void> {
    const maxMs = stretched(GREET_MS);
    using _timer = setTimeout(() => this.close(`It did not greet within ${maxMs} ms`), maxMs);
    const start = performance.now();
    try {
      await this.#inside.muxer.ping({ signal: this.#closed.signal });
    } catch {
      // The gater closes a connection after the handshake, and has no way to say why.
      if (this.ending !== CLOSED_THERE) throw new Error(this.ending.reason);
      throw new NineError(
        "EACCES",
        "It hung up after the handshake: it does not count this node as a member",
      );
    }
    this.latencyMs = performance.now() - start;
    const stream = await this.connection.newStream(LINK_PROTOCOL).catch((thrown) => {
      if (thrown.name !== "UnsupportedProtocolError") throw thrown;
    });
    if (!stream) {
      this.speaks = "stock";
      return;
    }
    await prepare();
    const name = new TextEncoder().encode(run);
    const greeting = new Uint8Array([...new Uint8Array(GREETING_HEAD_BYTES - 1), name.length, ...name]);
    new DataView(greeting.buffer).setFloat64(0, this.dialledAt);
    stream.send(greeting);
    await this.#heard.promise;
    this.speaks = "node";
  }

  /** Reads the other end's greeting, and discards the rest. */
  hear(stream: Stream): void {
    let bytes: number[] | undefined = [];
    stream.addEventListener("message", ({ data }) => {
      if (bytes === undefined) return;
      bytes.push(...data.subarray().subarray(0, GREETING_HEAD_BYTES + 255));
      if (bytes.length < GREETING_HEAD_BYTES + (bytes[GREETING_HEAD_BYTES - 1] ?? 0)) return;
      const greeting = Uint8Array.from(bytes);
      bytes = undefined;
      this.run = new TextDecoder().decode(greeting.subarray(GREETING_HEAD_BYTES).subarray(0, greeting[8]));
      if (this.connection.direction === "inbound") {
        this.dialledAt = new DataView(greeting.buffer).getFloat64(0) || 0;
      }
      this.#heard.resolve();
    });
  }

  /** Silence is counted in beats, not in time, so that a pause of this process does not end its links. */
  beat(beatMs: number, onLatency: () => void): void {
    if (this.speaks === undefined) return;
    const limit = stretched(SILENT_BEATS[this.speaks]) +
      Math.min(Math.floor(4 * (this.latencyMs ?? 0) / beatMs), SLOW_BEATS_MAX);
    if (++this.#silentBeats >= limit) return this.close(`It was silent for ${(limit - 1) * beatMs} ms`, true);
    if (++this.#beats % PING_BEATS[this.speaks] === 2) {
      if (++this.#unansweredPings > PINGS_MAX) return this.close("It does not answer pings", true);
      this.ping().then((isAnswered) => isAnswered && onLatency());
    }
    if (this.speaks === "node") this.#sendHeartbeat();
  }

  #sendHeartbeat(): void {
    const { maConn } = this.#inside;
    // Bytes that still wait will do as well, and may end in the middle of a frame.
    if (maConn.status !== "open" || maConn.writeBufferLength > 0) return;
    if (maConn instanceof SocketConnection) maConn.socket.write(EMPTY_FRAME);
    else maConn.send(EMPTY_FRAME);
  }

  /** Says whether the other end answered. Yamux's ping needs no protocol, so every peer has it. */
  async ping(): Promise<boolean> {
    const start = performance.now();
    const isAnswered = await this.#inside.muxer.ping({ signal: this.#closed.signal }).then(
      () => true,
      () => false,
    );
    if (!isAnswered) return false;
    this.latencyMs = performance.now() - start;
    this.#unansweredPings = 0;
    return true;
  }

  close(reason: string, isSilent = false): void {
    if (this.connection.status !== "open") return;
    this.ending = { reason, isSilent };
    this.connection.abort(new Error(reason));
  }
}

/** Sockets know their address. All other connections are circuits. */
export function addressOf(connection: MultiaddrConnection): string {
  return "address" in connection ? connection.address as string : RELAYED;
}
