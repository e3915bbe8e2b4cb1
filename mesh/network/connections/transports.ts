import { P2p, type P2pOptions } from "../libp2p/mod.ts";
import { type Identity, type Incoming, Listener, Lobby } from "../tls/mod.ts";
import { Listeners } from "./listeners.ts";
import type { Gossip, Key, NetOptions } from "./types.ts";

/** How long a connection has to prove its key. */
const PROOF_MS = 10_000;
/** The limits for connections that have proven no key yet: in all, and from one host. */
const LOBBY = { total: 256, perHost: 32 };

export interface TransportsOptions extends Pick<NetOptions, "mesh" | "listen" | "port"> {
  readonly identity: Identity;
  /** Decides on the streams that arrive by either transport, and takes them. */
  readonly incoming: Incoming;
  readonly libp2p: Omit<P2pOptions, keyof Incoming>;
  /** See `Admission.isHarmless`. */
  isHarmless(key: Key, kind: string): boolean;
}

/**
 * The two transports that share this node's port: TLS for direct streams, and libp2p for links and gossip.
 * They prove keys, and leave all decisions about members to the layers above.
 */
export class Transports {
  /** Nothing listens until `listeners.open` is called. */
  readonly listeners: Listeners;
  readonly p2p: P2p;
  readonly gossip: Gossip;
  readonly #lobby = new Lobby(LOBBY);

  constructor({ mesh, listen, port, identity, incoming, libp2p, isHarmless }: TransportsOptions) {
    this.listeners = new Listeners({
      listen,
      port,
      open: (host, port) =>
        new Listener(host, port, {
          ...incoming,
          identity,
          proofMs: PROOF_MS,
          lobby: this.#lobby,
          isHarmless,
          onLibp2p: (fd, address) => this.p2p.accept(fd, address),
        }),
      report: (message) => incoming.report({ message }),
    });
    this.p2p = new P2p({ ...incoming, ...libp2p });
    this.gossip = gossipOn(this.p2p, mesh);
  }

  /** Closes the port, and the connections that have proven no key yet. */
  stopListening(): Promise<unknown> {
    const closed = this.listeners.close();
    this.#lobby.closeAll();
    return closed;
  }
}

/** The topics of one mesh. */
function gossipOn(p2p: P2p, mesh: string): Gossip {
  const topicOf = (name: string) => `lux9/${mesh}/${name}`;
  return {
    subscribe: (name, topic) => p2p.subscribe(topicOf(name), topic),
    publish: (name, bytes) => p2p.publish(topicOf(name), bytes),
  };
}
