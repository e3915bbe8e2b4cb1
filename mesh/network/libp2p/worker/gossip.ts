import {
  type GossipSub,
  gossipsub,
  type Message,
  StrictNoSign,
  TopicValidatorResult,
} from "@libp2p/gossipsub";
import type { Connection, PeerId, Stream, StreamHandler, StreamHandlerOptions } from "@libp2p/interface";
import { createHash } from "node:crypto";
import type { MainCalls, Post } from "../messages.ts";
import { GOSSIP_BYTES_MAX, type Verdict } from "../types.ts";
import type { Components } from "./components.ts";
import { PeerScore } from "./peer_score.ts";
import { keyOf } from "./peer_ids.ts";

/** The most messages of one neighbour that wait for the main isolate's verdict, their bytes, and for how long. */
const WAITING = { messages: 1024, bytes: 8 * 1024 * 1024, ms: 10_000 };
/** The stream to a neighbour that does not read is reset at this backlog. */
const BACKLOG_BYTES = 4 * 1024 * 1024;
const SEEN_MS = 60_000;
/** The most stock peers that get a topic. Gossipsub's default of 12 suits an open network. */
const STOCK_MAX = 64;
/** The shortest interval between two reports of one neighbour's offences. */
const REPORT_MS = 1000;

/** The fields of gossipsub's RPC that are looked at here. */
interface Rpc {
  messages: {
    topic: string;
    data?: Uint8Array;
    from?: unknown;
    seqno?: unknown;
    signature?: unknown;
    key?: unknown;
  }[];
  subscriptions: unknown[];
  control?: { ihave: unknown[] };
}

/** Members of gossipsub's class that its interface hides. The tests of `P2p` fail if one of them changes. */
interface Router extends GossipSub {
  readonly direct: Set<string>;
  readonly streamsOutbound: Map<string, { rawStream: Stream }>;
  start(): Promise<void>;
  addPeer(peer: PeerId, direction: Connection["direction"], address: Connection["remoteAddr"]): void;
  removePeer(peer: PeerId): void;
  createOutboundStream(peer: PeerId, connection: Connection): Promise<void>;
  createInboundStream(peer: PeerId, stream: Stream): void;
  handleReceivedRpc(from: PeerId, rpc: Rpc): Promise<void>;
  handlePeerReadStreamError(error: Error, peer: PeerId): void;
  sendRpc(peer: string, rpc: Rpc): boolean;
}

interface Neighbour {
  readonly score: PeerScore;
  readonly waiting: { messages: number; bytes: number };
  reportedAt: number;
}

/**
 * Gossipsub among members. Nodes are each other's explicit peers: the overlay is bounded already, so they forward to all
 * neighbours and never wait for a GRAFT. Explicit peers are exempt from gossipsub's scores, so `PeerScore` keeps them.
 */
export class Gossip {
  readonly #router: Router;
  /** For each subscribed topic, the members that get nothing of it. */
  #closedTo = new Map<string, Set<string>>();
  readonly #neighbours = new Map<string, Neighbour>();
  /** The keys of the router's peers, by peer id. */
  readonly #keys = new Map<string, string>();
  readonly #connecting = new Map<string, Promise<void>>();

  private constructor(readonly components: Components, readonly post: Post, readonly main: MainCalls) {
    // `Links` says when a peer comes and goes. libp2p would wait for identify, and not move a stream to a better connection.
    const registrar = {
      register: () => Promise.resolve(""),
      handle: (protocol: string, _: StreamHandler, options: StreamHandlerOptions) =>
        components.registrar.handle(protocol, (stream, connection) => this.#hear(stream, connection), {
          ...options,
          maxInboundStreams: 2,
        }),
    };
    const router = this.#router = gossipsub({
      // Operations, records and blocks carry their authors' signatures, and a neighbour is proven by its connection.
      globalSignaturePolicy: StrictNoSign,
      msgIdFn: ({ topic, data }) => createHash("sha256").update(`${topic}\0`).update(data).digest(),
      seenTTL: SEEN_MS,
      fallbackToFloodsub: false,
      allowPublishToZeroTopicPeers: true,
      ignoreDuplicatePublishError: true,
      tagMeshPeers: false,
      D: STOCK_MAX,
      Dlo: STOCK_MAX,
      Dhi: STOCK_MAX,
      Dout: 0,
      // Every subscriber gets whole messages. IHAVE and IDONTWANT would add nothing, and show the ids of closed topics.
      Dlazy: 0,
      gossipFactor: 0,
      idontwantMinDataSize: Infinity,
      mcacheLength: 1,
      mcacheGossip: 1,
      heartbeatInterval: 5000,
      directConnectTicks: Infinity,
      maxInboundDataLength: 2 * GOSSIP_BYTES_MAX,
      maxOutboundBufferSize: BACKLOG_BYTES,
      scoreParams: { IPColocationFactorWeight: 0, decayInterval: 10_000, retainScore: 60_000 },
    })(Object.create(components, { registrar: { value: registrar } })) as Router;
    const receive = router.handleReceivedRpc.bind(router);
    const send = router.sendRpc.bind(router);
    router.handleReceivedRpc = (from, rpc) =>
      this.#screen(from, rpc) ? receive(from, rpc) : Promise.resolve();
    // Every message leaves here: published, forwarded, or asked for by IWANT.
    router.sendRpc = (peer, rpc) =>
      send(peer, {
        ...rpc,
        messages: rpc.messages.filter(({ topic }) => this.#isOpen(topic, this.#keys.get(peer))),
      });
    // The default forgets the peer's topics, even if only the stream of a replaced connection has ended.
    router.handlePeerReadStreamError = (error, peer) => {
      if (!/^InvalidDataLength|^InvalidMessageLength/.test(error.name)) return;
      this.#noteInvalid(peer, undefined);
      this.#stopHearing(peer);
    };
  }

  static async start(components: Components, post: Post, main: MainCalls): Promise<Gossip> {
    const gossip = new Gossip(components, post, main);
    await gossip.#router.start();
    return gossip;
  }

  allow(members: ReadonlySet<string>, closedTo: ReadonlyMap<string, readonly string[]>): void {
    const router = this.#router;
    for (const key of this.#neighbours.keys()) if (!members.has(key)) this.#neighbours.delete(key);
    this.#closedTo = new Map([...closedTo].map(([topic, keys]) => [topic, new Set(keys)]));
    for (const topic of router.getTopics().filter((topic) => !closedTo.has(topic))) {
      router.unsubscribe(topic);
      router.topicValidators.delete(topic);
    }
    for (const topic of closedTo.keys()) {
      router.topicValidators.set(topic, (from, message) => this.#validate(from, message));
      router.subscribe(topic);
    }
  }

  /** Sends gossip over this connection from now on, beginning with this node's topics. It never rejects. */
  async connect(connection: Connection, isNode: boolean): Promise<void> {
    const peer = connection.remotePeer;
    const id = peer.toString();
    while (this.#connecting.has(id)) await this.#connecting.get(id);
    const current = this.#router.streamsOutbound.get(id)?.rawStream;
    if (connection.status !== "open" || (current && connection.streams.includes(current))) return;
    current?.abort(new Error("Another connection has replaced this one"));
    this.#router.streamsOutbound.delete(id);
    this.#add(connection);
    if (isNode) this.#router.direct.add(id);
    const opening = this.#router.createOutboundStream(peer, connection).finally(() =>
      this.#connecting.delete(id)
    );
    this.#connecting.set(id, opening);
    await opening;
  }

  disconnect(peer: PeerId): void {
    this.#router.removePeer(peer);
    this.#router.direct.delete(peer.toString());
    this.#keys.delete(peer.toString());
  }

  publish(topic: string, data: Uint8Array): void {
    if (this.#closedTo.has(topic)) this.#router.publish(topic, data);
  }

  #add({ remotePeer, direction, remoteAddr }: Connection): void {
    this.#keys.set(remotePeer.toString(), keyOf(remotePeer)!);
    this.#router.addPeer(remotePeer, direction, remoteAddr);
  }

  #hear(stream: Stream, connection: Connection): void {
    const peer = connection.remotePeer;
    if (connection.status !== "open" || this.#neighbour(peer).score.isMuted(performance.now())) {
      return stream.abort(new Error("The peer is muted"));
    }
    this.#add(connection);
    this.#router.createInboundStream(peer, stream);
  }

  /** Resets the peer's streams, so that a flood is not even parsed. A node opens another one every few beats. */
  #stopHearing(peer: PeerId): void {
    for (
      const stream of this.components.connectionManager.getConnections(peer).flatMap(({ streams }) => streams)
    ) {
      const isGossip = stream.direction === "inbound" && this.#router.protocols.includes(stream.protocol);
      if (isGossip) stream.abort(new Error("The peer is muted"));
    }
  }

  #isOpen(topic: string, key: string | undefined): boolean {
    return key !== undefined && this.#closedTo.get(topic)?.has(key) === false;
  }

  /** Drops messages before gossipsub remembers them, so another neighbour can still deliver them. False drops the whole RPC. */
  #screen(from: PeerId, rpc: Rpc): boolean {
    const key = this.#keys.get(from.toString());
    if (key === undefined) return false;
    const { score } = this.#neighbour(from);
    const now = performance.now();
    const admit = (topic: string | undefined, bytes: number) => {
      if (score.isMuted(now)) return false;
      if (score.admit(topic, bytes, now)) return true;
      this.#report("flood", from, topic);
      return false;
    };
    const hasMore = rpc.messages.length === 0 || rpc.subscriptions.length > 0 || rpc.control !== undefined;
    if (hasMore && !admit(undefined, 0)) return false;
    rpc.messages = rpc.messages.filter(({ topic, data, from: author, seqno, signature, key: signer }) => {
      const bytes = data?.length ?? 0;
      const isOpen = this.#isOpen(topic, key);
      if (!admit(isOpen ? topic : undefined, bytes) || !isOpen) return false;
      if (bytes <= GOSSIP_BYTES_MAX && (author ?? seqno ?? signature ?? signer) === undefined) return true;
      this.#noteInvalid(from, topic);
      return false;
    });
    return true;
  }

  async #validate(from: PeerId, { topic, data }: Message): Promise<TopicValidatorResult> {
    const { waiting } = this.#neighbour(from);
    if (waiting.messages >= WAITING.messages || waiting.bytes + data.length > WAITING.bytes) {
      this.#report("flood", from, topic);
      return TopicValidatorResult.Ignore;
    }
    const timeout = new AbortController();
    using _timer = setTimeout(() => timeout.abort(), WAITING.ms);
    // `data` is a view of the socket's buffer.
    const copy = new Uint8Array(data);
    waiting.messages++;
    waiting.bytes += data.length;
    // The main isolate reports its own errors, so this fails only by the timeout.
    const verdict = await this.main.validate(copy, topic, keyOf(from)!, timeout.signal).catch((): Verdict =>
      "ignore"
    );
    waiting.messages--;
    waiting.bytes -= data.length;
    if (verdict === "reject") this.#noteInvalid(from, topic);
    return verdict === "accept" ? TopicValidatorResult.Accept : TopicValidatorResult.Ignore;
  }

  #noteInvalid(peer: PeerId, topic: string | undefined): void {
    const { score } = this.#neighbour(peer);
    if (score.isMuted(performance.now())) return;
    score.noteInvalid(performance.now());
    this.#report("invalid", peer, topic);
  }

  #report(kind: "flood" | "invalid", peer: PeerId, topic: string | undefined): void {
    const neighbour = this.#neighbour(peer);
    const now = performance.now();
    const isMuted = neighbour.score.isMuted(now);
    if (isMuted) this.#stopHearing(peer);
    else if (now - neighbour.reportedAt < REPORT_MS) return;
    neighbour.reportedAt = now;
    this.post({ type: "offence", offence: { kind, key: keyOf(peer)!, topic, isMuted } });
  }

  #neighbour(peer: PeerId): Neighbour {
    return this.#neighbours.getOrInsertComputed(
      keyOf(peer)!,
      () => ({ score: new PeerScore(), waiting: { messages: 0, bytes: 0 }, reportedAt: -Infinity }),
    );
  }
}
