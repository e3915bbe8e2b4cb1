import type { Connection } from "@libp2p/interface";
import type { Libp2p } from "libp2p";
import { slowdown } from "../../../../lib/time/slowdown.ts";
import { orAborted } from "../../../../lib/async/or_aborted.ts";
import { NineError, reasonOf, Subscribers } from "../../../../os/mod.ts";
import type { Post, Settings, StreamEnd } from "../messages.ts";
import { bridge } from "./bridge.ts";
import type { Gossip } from "./gossip.ts";
import { LINK_PROTOCOL, PeerConnection, STREAM_PROTOCOL, STREAMS_MAX } from "./peer_connection.ts";

/** A spare connection outlives a dead link, so that it can take its place. */
const SPARE_BEATS = 6;
/** The interval, in beats, at which failed streams of gossip and reservations are tried again. */
const CHECK_BEATS = 5;
/** The most connections with one member. A further one ends the oldest spare. */
const CONNECTIONS_MAX = 8;

/**
 * Makes one link of the connections with each member. Both ends choose the same one without a word: a direct before a relayed
 * one, then the newest. The others end when they carry nothing.
 */
export class Links {
  /** Emitted every few beats, and when a link has changed. */
  readonly checked = new Subscribers();
  readonly #connections = new Map<string, PeerConnection[]>();
  readonly #best = new Map<string, PeerConnection>();
  readonly #known = new WeakMap<Connection, { peer: PeerConnection; greeting: Promise<void> }>();
  #beats = 0;

  private constructor(
    readonly libp2p: Libp2p,
    readonly settings: Settings,
    readonly gossip: Gossip,
    readonly post: Post,
  ) {}

  static async start(libp2p: Libp2p, settings: Settings, gossip: Gossip, post: Post): Promise<Links> {
    const links = new Links(libp2p, settings, gossip, post);
    libp2p.addEventListener("connection:open", ({ detail }) => links.#add(detail));
    await libp2p.handle(
      LINK_PROTOCOL,
      (stream, connection) => links.#known.get(connection)!.peer.hear(stream),
      {
        maxInboundStreams: 1,
      },
    );
    await libp2p.handle(STREAM_PROTOCOL, (stream, connection) => {
      const { key, address } = links.#known.get(connection)!.peer;
      const port = bridge(stream);
      post({ type: "incoming", key, stream: { port, address } }, [port]);
    }, { maxInboundStreams: STREAMS_MAX, maxOutboundStreams: STREAMS_MAX });
    slowdown.countWaits();
    setInterval(() => links.#beat(), settings.beatMs);
    return links;
  }

  best(key: string): PeerConnection | undefined {
    return this.#best.get(key);
  }

  /** Resolves when the connection counts for its member's link. Throws if it ends before. */
  async greeted(connection: Connection, signal: AbortSignal): Promise<void> {
    await orAborted(this.#known.get(connection)!.greeting, signal);
  }

  /** Waits for connections that are on their way to a direct link, unless there is one. */
  async settled(key: string, signal: AbortSignal): Promise<void> {
    if (this.best(key)?.isDirect) return;
    await Promise.allSettled(this.#of(key).map(({ connection }) => this.greeted(connection, signal)));
  }

  async open(key: string, signal: AbortSignal): Promise<StreamEnd> {
    const peer = this.best(key);
    if (!peer) throw new NineError("EHOSTUNREACH", `There is no link with ${key.slice(0, 8)}`);
    const stream = await peer.connection.newStream(STREAM_PROTOCOL, { signal });
    return { port: bridge(stream), address: peer.address };
  }

  hangUp(key: string, reason: string, onlyIdle = false): void {
    if (onlyIdle && this.#of(key).some(({ isBusy }) => isBusy)) return;
    // The link goes last, or a spare would take its place for a moment.
    const best = this.best(key);
    for (const peer of this.#of(key)) if (peer !== best) peer.close(reason);
    best?.close(reason);
  }

  keepOnly(members: ReadonlySet<string>): void {
    for (const key of [...this.#connections.keys()]) {
      if (!members.has(key)) this.hangUp(key, "It is no member any more");
    }
  }

  #of(key: string): readonly PeerConnection[] {
    return this.#connections.get(key) ?? [];
  }

  #add(connection: Connection): void {
    const peer = new PeerConnection(connection);
    const { key } = peer;
    this.#connections.set(key, [...this.#of(key), peer]);
    const remove = () => {
      const others = this.#of(key).filter((other) => other !== peer);
      if (others.length > 0) this.#connections.set(key, others);
      else this.#connections.delete(key);
      this.#choose(key, peer);
    };
    connection.addEventListener("close", remove);
    const greeting = peer.greet(this.settings.run, () => this.gossip.connect(connection, true)).then(() => {
      if (connection.status !== "open") throw new Error(peer.ending.reason);
      this.#lookForTwin(peer);
      this.#choose(key, peer);
    });
    greeting.catch((thrown) => {
      peer.close(reasonOf(thrown));
      remove();
    });
    this.#known.set(connection, { peer, greeting });
    if (this.#of(key).length <= CONNECTIONS_MAX) return;
    this.#of(key).find((other) => other !== this.best(key))!.close("It opened too many connections");
  }

  /** `changed` has begun or ended. */
  #choose(key: string, changed: PeerConnection): void {
    const before = this.best(key);
    const [best] = this.#of(key).filter(({ speaks }) => speaks !== undefined)
      .sort((a, b) => Number(b.isDirect) - Number(a.isDirect) || b.dialledAt - a.dialledAt);
    if (!this.#connections.has(key)) this.gossip.disconnect(changed.connection.remotePeer);
    // Each greeting has moved the gossip to its own connection.
    if (best) this.#connectGossip(best);
    if (best === before) return;
    if (best === undefined) {
      this.#best.delete(key);
      this.post({ type: "unlink", key, ...changed.ending });
    } else {
      this.#best.set(key, best);
      // The code of circuits takes a peer's first connection from this array.
      this.libp2p.getConnections(best.connection.remotePeer)
        .sort((a, b) => Number(b === best.connection) - Number(a === best.connection));
      this.post({ type: "link", link: best.link });
    }
    this.checked.emit();
  }

  #connectGossip({ speaks, connection }: PeerConnection): void {
    this.gossip.connect(connection, speaks === "node");
  }

  /** After a restart the old run's connection is dead. With a twin, both answer. */
  async #lookForTwin(peer: PeerConnection): Promise<void> {
    const other = this.#of(peer.key).find(({ run }) => run !== undefined && run !== peer.run);
    if (peer.run === undefined || other === undefined) return;
    const answers = await Promise.all([peer.ping(), other.ping()]);
    if (answers.every(Boolean)) this.post({ type: "twin", key: peer.key });
  }

  #beat(): void {
    slowdown.beat(this.settings.beatMs, performance.now());
    for (const peer of [...this.#connections.values()].flat()) {
      const { key } = peer;
      peer.beat(this.settings.beatMs, () => {
        if (this.best(key) === peer) this.post({ type: "latency", key, latencyMs: peer.latencyMs! });
      });
      const isSpare = peer !== this.best(key) && peer.speaks !== undefined &&
        !peer.isBusy;
      peer.spareBeats = isSpare ? peer.spareBeats + 1 : 0;
      if (peer.spareBeats >= SPARE_BEATS) peer.close("Another connection has replaced it");
    }
    if (++this.#beats % CHECK_BEATS !== 0) return;
    // A stream of gossip is reset when its reader is too slow, or has muted this node.
    for (const peer of this.#best.values()) if (peer.speaks === "node") this.#connectGossip(peer);
    this.checked.emit();
  }
}
