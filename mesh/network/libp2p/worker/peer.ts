import { circuitRelayServer, circuitRelayTransport } from "@libp2p/circuit-relay-v2";
import { generateKeyPairFromSeed } from "@libp2p/crypto/keys";
import { identify } from "@libp2p/identify";
import type { ConnectionGater, MultiaddrConnection, PeerId, PeerStore } from "@libp2p/interface";
import { noise } from "@libp2p/noise";
import { yamux } from "@libp2p/yamux";
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { createPrivateKey } from "node:crypto";
import { isIP } from "node:net";
import { reasonOf } from "../../../../os/mod.ts";
import { type Endpoint, type MainCalls, type Post, type Settings, WINDOW_BYTES } from "../messages.ts";
import type { Components } from "./components.ts";
import { Dialler } from "./dialler.ts";
import { Gossip } from "./gossip.ts";
import { GrantedReservations, type RelayStore } from "./granted_reservations.ts";
import { Links } from "./links.ts";
import { LocalDiscovery } from "./local_discovery.ts";
import { addressOf, STREAMS_MAX } from "./peer_connection.ts";
import { keyOf } from "./peer_ids.ts";
import { Reservations, type ReservationStore } from "./reservations.ts";

/** Above the lobby's limit together with the links of the largest mesh. */
const CONNECTIONS_MAX = 2000;
const BACKSTOP_MS = 120_000;

/** This node's libp2p peer: the settings of libp2p, and the parts that run on it. */
export class Peer {
  links!: Links;
  dialler!: Dialler;
  gossip!: Gossip;
  reservations!: Reservations;
  discovery: LocalDiscovery | undefined;
  #members = new Set<string>();
  #addresses: Multiaddr[] = [];
  #own!: PeerId;
  #peerStore!: PeerStore;
  #granted: GrantedReservations | undefined;

  private constructor(readonly post: Post, readonly main: MainCalls) {}

  static async start(settings: Settings, post: Post, main: MainCalls): Promise<Peer> {
    const peer = new Peer(post, main);
    await peer.#start(settings);
    return peer;
  }

  allow(members: readonly string[], closedTo: ReadonlyMap<string, readonly string[]>): void {
    const before = this.#members;
    this.#members = new Set(members);
    this.links.keepOnly(this.#members);
    this.gossip.allow(this.#members, closedTo);
    if (before.isSubsetOf(this.#members)) return;
    this.#forgetStrangers().catch((thrown) => this.post({ type: "report", message: reasonOf(thrown) }));
  }

  /** libp2p keeps a record of every peer that it has met, and each record holds on to a whole pooled buffer. */
  async #forgetStrangers(): Promise<void> {
    const isStranger = (peer: PeerId) => !peer.equals(this.#own) && !this.#members.has(keyOf(peer) ?? "");
    this.#granted?.dropWhere(isStranger);
    for (const { id } of await this.#peerStore.all()) {
      if (isStranger(id)) await this.#peerStore.delete(id);
    }
  }

  announce(endpoints: readonly Endpoint[]): void {
    const before = this.#addresses.join();
    this.#addresses = endpoints.flatMap(({ host, port }) => {
      try {
        return [multiaddr(`/${isIP(host) ? `ip${isIP(host)}` : "dns"}/${host}/tcp/${port}/p2p/${this.#own}`)];
      } catch {
        return [];
      }
    });
    if (this.#addresses.join() !== before) this.discovery?.announce();
  }

  async #start(settings: Settings): Promise<void> {
    const der = createPrivateKey(settings.secret).export({ format: "der", type: "pkcs8" });
    let components!: Components;
    let store!: ReservationStore;
    const libp2p = await createLibp2p({
      // The last 32 bytes of an Ed25519 secret in PKCS#8 are the seed (RFC 8410).
      privateKey: await generateKeyPairFromSeed("Ed25519", new Uint8Array(der.subarray(-32))),
      nodeInfo: { userAgent: "lux9" },
      // The main isolate listens, and knows the addresses.
      addresses: { listen: [], announceFilter: () => this.#addresses },
      transports: [(given) => {
        components = given as unknown as Components;
        const limits = { maxInboundStopStreams: STREAMS_MAX, maxOutboundStopStreams: STREAMS_MAX };
        // The transport would add a listener, never to be freed, whenever a circuit comes without a reservation.
        const transportManager = { value: { listen: () => Promise.resolve() } };
        // It would tag a relay until the reservation ends by the relay's clock, and drop the reservation if that is in our
        // past, as when the relay believes in 1970. The tag only makes libp2p keep a connection, which `Links` does here.
        const peerStore = { value: { merge: () => Promise.resolve(), all: () => Promise.resolve([]) } };
        const transport = circuitRelayTransport(limits)(
          Object.create(given, { transportManager, peerStore }),
        );
        store = (transport as unknown as { reservationStore: ReservationStore }).reservationStore;
        return transport;
      }],
      connectionEncrypters: [noise()],
      // The default window of 16 MiB makes heartbeats wait behind bulk. Links do their own pinging.
      streamMuxers: [yamux({ enableKeepAlive: false, streamOptions: { maxStreamWindowSize: WINDOW_BYTES } })],
      connectionMonitor: { enabled: false },
      connectionGater: this.#gater(),
      // The defaults are for open networks: 5 connections a second from one host, 10 at a time. Here the lobby bounds strangers.
      connectionManager: {
        maxConnections: CONNECTIONS_MAX,
        inboundConnectionThreshold: CONNECTIONS_MAX,
        maxIncomingPendingConnections: CONNECTIONS_MAX,
        reconnectRetries: 0,
        // The requests of the main isolate have their own deadlines, which grow when this node is slow.
        inboundUpgradeTimeout: BACKSTOP_MS,
        inboundStreamProtocolNegotiationTimeout: BACKSTOP_MS,
        outboundStreamProtocolNegotiationTimeout: BACKSTOP_MS,
      },
      services: {
        // It answers, and does not ask: a link learns what it needs from its first stream.
        identify: identify({ runOnConnectionOpen: false }),
        ...settings.relay && {
          relay: circuitRelayServer({
            // The default limit of a circuit is 128 KiB and two minutes.
            reservations: { applyDefaultLimit: false, maxReservations: CONNECTIONS_MAX },
            maxInboundHopStreams: STREAMS_MAX,
            maxOutboundHopStreams: STREAMS_MAX,
            maxOutboundStopStreams: STREAMS_MAX,
          }),
        },
      },
    });
    this.#own = libp2p.peerId;
    this.#peerStore = libp2p.peerStore;
    const relay = libp2p.services.relay as unknown as { reservationStore: RelayStore } | undefined;
    this.#granted = relay && new GrantedReservations(relay.reservationStore);
    this.gossip = await Gossip.start(components, this.post, this.main);
    this.links = await Links.start(libp2p, settings, this.gossip, this.post);
    this.dialler = new Dialler(components, this.links);
    this.reservations = new Reservations(store, this.links, this.post);
    if (settings.mdns) this.discovery = await LocalDiscovery.start(components, this.post);
  }

  #gater(): ConnectionGater {
    const isStranger = (peer: PeerId) => !this.#members.has(keyOf(peer) ?? "");
    const refuse = (peer: PeerId, connection: MultiaddrConnection) => {
      if (!isStranger(peer)) return false;
      const offence = { kind: "no member", key: keyOf(peer), address: addressOf(connection) } as const;
      this.post({ type: "offence", offence });
      return true;
    };
    return {
      // libp2p itself dials nobody. The `Dialler` bypasses its queue.
      denyDialPeer: () => true,
      denyDialMultiaddr: () => true,
      denyOutboundConnection: isStranger,
      denyInboundEncryptedConnection: refuse,
      // A member may be removed during its handshake.
      denyInboundUpgradedConnection: isStranger,
      denyOutboundUpgradedConnection: isStranger,
      denyInboundRelayReservation: isStranger,
      denyOutboundRelayedConnection: (source, target) => isStranger(source) || isStranger(target),
    };
  }
}
