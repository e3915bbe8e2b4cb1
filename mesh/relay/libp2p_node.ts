import { circuitRelayServer, circuitRelayTransport } from "@libp2p/circuit-relay-v2";
import { generateKeyPairFromSeed, publicKeyFromRaw } from "@libp2p/crypto/keys";
import { identify } from "@libp2p/identify";
import type { ComponentLogger, Connection, PeerId, Upgrader } from "@libp2p/interface";
import type { TransportManager } from "@libp2p/interface-internal";
import { noise } from "@libp2p/noise";
import { peerIdFromPublicKey } from "@libp2p/peer-id";
import { yamux } from "@libp2p/yamux";
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import { createLibp2p, type Libp2p } from "libp2p";
import { createPrivateKey } from "node:crypto";
import { Serial } from "../../lib/serial.ts";
import { pause } from "../../lib/pause.ts";
import { bridge } from "./bridge.ts";
import { CarriedConnection } from "./carried_connection.ts";

/** The libp2p protocol of relayed streams. Each names its kind in its first bytes. */
const PROTOCOL = "/lux9/stream/1";
const STREAMS_MAX = 1024;
const MEMBERS_MAX = 1000;
/** The other end may have to start its Worker first. */
const UPGRADE_MS = 15_000;
const CONNECT_MS = 10_000;
const SECOND_MS = 2000;
const KNOWN_MS = 3000;
/** A placeholder: libp2p needs an address, but its connections are streams that the main isolate has opened. */
const NOWHERE = "/ip4/127.0.0.1/tcp/1";

interface Inner {
  readonly upgrader: Upgrader;
  readonly transportManager: TransportManager;
  readonly logger: ComponentLogger;
}

/**
 * libp2p with circuits as its only transport. It runs on streams whose other end has already proven its key, so no stranger
 * reaches it, and it does not encrypt those streams again. Circuits are encrypted from end to end.
 */
export class Libp2pNode {
  /** By key: resolves when libp2p has upgraded the stream to a connection. */
  readonly #carried = new Map<string, Promise<unknown>>();
  readonly #reserved = new Set<string>();
  readonly #reserving = new Serial();

  private constructor(readonly libp2p: Libp2p, readonly inner: Inner) {}

  static async start(
    secret: string,
    onStream: (key: string, port: MessagePort) => void,
  ): Promise<Libp2pNode> {
    const der = createPrivateKey(secret).export({ format: "der", type: "pkcs8" });
    let inner: Inner | undefined;
    const libp2p = await createLibp2p({
      // The last 32 bytes of an Ed25519 secret in PKCS#8 are the seed (RFC 8410).
      privateKey: await generateKeyPairFromSeed("Ed25519", new Uint8Array(der.subarray(-32))),
      addresses: { listen: [], announce: [NOWHERE] },
      transports: [
        circuitRelayTransport({ maxInboundStopStreams: STREAMS_MAX, maxOutboundStopStreams: STREAMS_MAX }),
      ],
      connectionEncrypters: [noise()],
      // The default of 16 MiB a stream makes small things wait behind bulk.
      streamMuxers: [yamux({ streamOptions: { maxStreamWindowSize: 1024 * 1024 } })],
      // The members' own heartbeat detects a dead connection.
      connectionMonitor: { enabled: false },
      // The defaults are for strangers: 5 connections a second from one host, 10 at a time.
      connectionManager: {
        maxConnections: MEMBERS_MAX,
        inboundConnectionThreshold: MEMBERS_MAX,
        maxIncomingPendingConnections: MEMBERS_MAX,
        reconnectRetries: 0,
      },
      services: {
        identify: identify(),
        relay: circuitRelayServer({
          // 128 KiB and two minutes by default.
          reservations: { applyDefaultLimit: false, maxReservations: MEMBERS_MAX },
          maxInboundHopStreams: STREAMS_MAX,
          maxOutboundHopStreams: STREAMS_MAX,
          maxOutboundStopStreams: STREAMS_MAX,
        }),
        // A service is the only way to get at libp2p's components. Its result is not used.
        inner: (components: Inner) => {
          inner = components;
          return {};
        },
      },
    });
    await libp2p.handle(
      PROTOCOL,
      (stream, connection) => onStream(keyOf(connection.remotePeer), bridge(stream)),
      { maxInboundStreams: STREAMS_MAX, maxOutboundStreams: STREAMS_MAX, runOnLimitedConnection: true },
    );
    return new Libp2pNode(libp2p, inner!);
  }

  async carry(key: string, isDialler: boolean, port: MessagePort): Promise<void> {
    const remotePeer = peerOf(key);
    const connection = new CarriedConnection(port, {
      remoteAddr: addressOf(remotePeer),
      direction: isDialler ? "outbound" : "inbound",
      log: this.inner.logger.forComponent("lux9:carried"),
      // The members' own heartbeat detects an inactive connection.
      inactivityTimeout: 2 ** 31 - 1,
    });
    const options = {
      skipEncryption: true,
      skipProtection: true,
      remotePeer,
      signal: AbortSignal.timeout(UPGRADE_MS),
    } as const;
    const upgrading = isDialler
      ? this.inner.upgrader.upgradeOutbound(connection, options)
      : this.inner.upgrader.upgradeInbound(connection, options);
    this.#carried.set(key, upgrading);
    connection.addEventListener("close", () => {
      if (this.#carried.get(key) !== upgrading) return;
      this.#carried.delete(key);
      this.#reserved.delete(key);
    });
    await upgrading;
  }

  /** One after the other: of two at once, libp2p 3.5.2 never ends the second. */
  reserve(relay: string): Promise<void> {
    return this.#reserving.run(async () => {
      if (this.#reserved.has(relay)) return;
      await this.#isCarried(relay);
      await this.inner.transportManager.listen([addressOf(peerOf(relay)).encapsulate("/p2p-circuit")]);
      this.#reserved.add(relay);
    });
  }

  async connect(relay: string, key: string): Promise<MessagePort> {
    await this.#isCarried(relay);
    const peer = peerOf(key);
    const known = await this.#connected(peer);
    if (known) {
      try {
        return await openStream(known, KNOWN_MS);
      } catch (thrown) {
        // libp2p does not always hear that a relay has lost the other end.
        known.abort(thrown instanceof Error ? thrown : new Error(String(thrown)));
      }
    }
    const address = addressOf(peerOf(relay)).encapsulate(`/p2p-circuit/p2p/${peer}`);
    return await openStream(
      await this.libp2p.dial(address, { signal: AbortSignal.timeout(CONNECT_MS) }),
      CONNECT_MS,
    );
  }

  /**
   * The existing connection, if any. If two nodes dial each other at once, libp2p closes both connections, so the higher key
   * waits a while for the lower one to dial.
   */
  async #connected(peer: PeerId): Promise<Connection | undefined> {
    const isSecond = keyOf(this.libp2p.peerId) > keyOf(peer);
    const start = performance.now();
    while (true) {
      const connection = this.libp2p.getConnections(peer).find(({ status }) => status === "open");
      if (connection || !isSecond || performance.now() - start > SECOND_MS) return connection;
      await pause(SECOND_MS / 20);
    }
  }

  async #isCarried(relay: string): Promise<void> {
    if (!this.#carried.has(relay)) throw new Error("There is no connection with that member");
    await this.#carried.get(relay);
  }
}

async function openStream(connection: Connection, maxMs: number): Promise<MessagePort> {
  const stream = await connection.newStream(PROTOCOL, {
    maxOutboundStreams: STREAMS_MAX,
    runOnLimitedConnection: true,
    signal: AbortSignal.timeout(maxMs),
  });
  return bridge(stream);
}

function addressOf(peer: PeerId): Multiaddr {
  return multiaddr(`${NOWHERE}/p2p/${peer}`);
}

function peerOf(key: string): PeerId {
  return peerIdFromPublicKey(publicKeyFromRaw(Uint8Array.fromHex(key)));
}

function keyOf(peer: PeerId): string {
  return peer.publicKey!.raw.toHex();
}
