import { writeAll } from "../../../lib/io/write_all.ts";
import { stretched } from "../../../lib/time/slowdown.ts";
import { formatAddress, NineError, parseAddress, reasonOf } from "../../../9p/mod.ts";
import { escapeText } from "../../../lib/text/escape.ts";
import { onAbort, orAborted } from "../../../lib/async/or_aborted.ts";
import { within } from "../../../lib/async/pause.ts";
import {
  CallChannel,
  Child,
  type Instance,
  invoke,
  type Run,
  WorkerThread,
} from "../../../lib/supervisor/mod.ts";
import type { Key } from "../../membership/mod.ts";
import { answer, type MemberStream, readKind, requestKind } from "../tls/mod.ts";
import type { Endpoint, FromWorker, MainCalls, StreamEnd, ToWorker, WorkerCalls } from "./messages.ts";
import { Offences } from "./offences.ts";
import { PortStream } from "./port_stream.ts";
import { GOSSIP_BYTES_MAX, type Link, type P2pOptions, type Topic, type Verdict } from "./types.ts";

/** How long a request waits for a Worker that restarts. */
const RESTART_MS = 5000;
/** How long a stream has to name its kind, or to answer that. */
const KIND_MS = 10_000;

/**
 * This node's libp2p peer, which runs in a supervised Worker. It dials only when asked. A new Worker is given the members,
 * addresses, relays and topics again; links are not dialled again.
 */
export class P2p {
  readonly links = new Map<Key, Link & { latencyMs?: number }>();
  /** The relays that hold a reservation for this node now. */
  reserved: ReadonlySet<Key> = new Set();
  readonly #child = new Child({ spawn: (run) => this.#spawn(run) });
  #thread: WorkerThread<ToWorker, FromWorker> | undefined;
  #channel: CallChannel | undefined;
  /** Resolves when `#thread` is set again, or never will be. */
  #spawned = Promise.withResolvers<void>();
  #members = new Set<Key>();
  #addresses: readonly Endpoint[] = [];
  #relays: readonly Key[] = [];
  readonly #topics = new Map<string, Topic>();
  readonly #streams = new Set<PortStream>();
  readonly #offences = new Offences();
  #isClosed = false;

  /** Starts the Worker. It admits nobody before `allow`. */
  constructor(readonly options: P2pOptions) {
    this.#child.list("libp2p");
    this.#child.send("need");
  }

  /** Sets the keys that may connect. All others lose their connections at once. */
  allow(keys: Iterable<Key>): void {
    this.#members = new Set(keys);
    this.#offences.forgive(this.#members);
    this.#tellMembers();
    for (const key of [...this.links.keys()]) {
      if (!this.#members.has(key)) this.#unlink(key, "It is no member any more");
    }
  }

  /** Sets this node's addresses, `tcp!host!port`, for identify and multicast DNS. */
  announce(addresses: readonly string[]): void {
    this.#addresses = endpointsOf(addresses);
    this.#thread?.post({ type: "announce", addresses: this.#addresses });
  }

  /** Asks the local network for libp2p peers. Nothing asks periodically, as every peer there answers. */
  lookAround(): void {
    this.#thread?.post({ type: "look" });
  }

  /** Runs libp2p on a duplicate of an accepted socket. `fd` must stay open until this resolves, which it does when the other end has proven a member's key, or is closed. */
  async accept(fd: number, address: string): Promise<void> {
    // Anybody can dial, so a failed handshake is no news. A Worker that has ended is reported by its supervisor.
    await this.#call((worker) => worker.accept(fd, address)).catch(() => {});
  }

  /**
   * Connects directly, racing the addresses (`tcp!host!port`), unless there is a direct link. It replaces a relayed one.
   * Throws EACCES if another key answers or the member hangs up on this node, EPROTO if the port speaks no libp2p,
   * EHOSTUNREACH, or the reason of `signal`.
   */
  async dial(key: Key, addresses: readonly string[], signal?: AbortSignal): Promise<Link> {
    await this.#call((worker) => worker.dial(key, endpointsOf(addresses), signal), signal);
    return this.#dialledLink(key);
  }

  /** Connects through `relay`, unless there is a link. This node needs a direct link with `relay`, and `key` a reservation there. */
  async dialThrough(key: Key, relay: Key, signal?: AbortSignal): Promise<Link> {
    await this.#call((worker) => worker.dialThrough(key, relay, signal), signal);
    return this.#dialledLink(key);
  }

  /** Ends the link, and the streams on it. */
  hangUp(key: Key, reason: string): void {
    this.#thread?.post({ type: "hang up", key, reason, onlyIdle: false });
  }

  /** Ends the link unless it carries streams or circuits, or its member is among the relays of `reserve`. */
  hangUpIfIdle(key: Key): void {
    if (this.#relays.includes(key)) return;
    this.#thread?.post({ type: "hang up", key, reason: "The link was not needed any more", onlyIdle: true });
  }

  /** Opens a stream on the link. Throws EHOSTUNREACH without a link, the other end's refusal of `kind`, or the reason of `signal`. */
  async open(key: Key, kind: string, signal?: AbortSignal): Promise<MemberStream> {
    const stream = this.#hold(await this.#call((worker) => worker.open(key, signal), signal));
    using _listener = onAbort(signal, () => stream.close());
    using _timer = setTimeout(() => stream.close(), stretched(KIND_MS));
    try {
      await requestKind(stream, kind);
      signal?.throwIfAborted();
      return stream;
    } catch (thrown) {
      stream.close();
      signal?.throwIfAborted();
      throw thrown;
    }
  }

  /** Sets the relays through which others may reach this node. Each is asked whenever it has a direct link. */
  reserve(relays: Iterable<Key>): void {
    this.#relays = [...relays];
    this.#thread?.post({ type: "reserve", relays: this.#relays });
  }

  /** Returns the function that unsubscribes. A topic has one subscriber. */
  subscribe(topic: string, options: Topic): () => void {
    if (this.#topics.has(topic)) throw new NineError("EEXIST", `The topic ${topic} has a subscriber already`);
    this.#topics.set(topic, options);
    this.#tellMembers();
    return () => {
      if (this.#topics.get(topic) !== options) return;
      this.#topics.delete(topic);
      this.#tellMembers();
    };
  }

  /** A hint: it is lost unless this node and a neighbour subscribe and the Worker runs. Throws EMSGSIZE above `GOSSIP_BYTES_MAX`. */
  publish(topic: string, data: Uint8Array): void {
    if (data.length > GOSSIP_BYTES_MAX) {
      throw new NineError(
        "EMSGSIZE",
        `A message for ${topic} has ${data.length} bytes; allowed: ${GOSSIP_BYTES_MAX}`,
      );
    }
    // `data` may be a view of a much larger buffer, all of which would be cloned.
    const copy = new Uint8Array(data);
    this.#thread?.post({ type: "publish", topic, data: copy }, [copy.buffer]);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#spawned.resolve();
    await this.#child.close();
  }

  #spawn(run: Run): Instance {
    const thread = this.#thread = new WorkerThread(new URL("./worker/main.ts", import.meta.url), {
      name: "libp2p",
      onMessage: (message: FromWorker) =>
        message.type === "ready" ? run.ready() : this.#guarded(() => this.#receive(message)),
      onExit: (reason) => {
        this.#lose(`The libp2p Worker ended: ${reason ?? "it was stopped"}`);
        run.exited(reason);
      },
    });
    const main: MainCalls = { validate: (data, topic, from) => this.#validate(data, topic, from) };
    this.#channel = new CallChannel({
      post: (call) => thread.post({ type: "call", call }),
      serve: (call) => invoke(main, call),
      // Only `open` has a result.
      onLateResult: (stream) => stream && this.#hold(stream as StreamEnd).close(),
    });
    const { secret, run: name, relay, mdns, beatMs } = this.options;
    thread.post({ type: "start", settings: { secret, run: name, relay, mdns, beatMs } });
    this.#tellMembers();
    thread.post({ type: "announce", addresses: this.#addresses });
    thread.post({ type: "reserve", relays: this.#relays });
    this.#spawned.resolve();
    return thread;
  }

  /** Ends everything that lived in the Worker. */
  #lose(reason: string): void {
    this.#thread = undefined;
    if (!this.#isClosed) this.#spawned = Promise.withResolvers();
    this.reserved = new Set();
    this.#channel?.close(new NineError("EHOSTUNREACH", reason));
    this.#channel = undefined;
    for (const stream of [...this.#streams]) stream.close();
    if (this.#isClosed) return this.links.clear();
    this.options.report({ message: reason });
    for (const key of [...this.links.keys()]) this.#guarded(() => this.#unlink(key, reason));
  }

  #tellMembers(): void {
    const members = [...this.#members];
    const closedTo = new Map<string, Key[]>();
    for (const [topic, options] of this.#topics) {
      closedTo.set(topic, members.filter((key) => options.admits?.(key) === false));
    }
    this.#thread?.post({ type: "allow", members, closedTo });
  }

  #dialledLink(key: Key): Link {
    const link = this.links.get(key);
    if (link === undefined) throw new NineError("EHOSTUNREACH", "The link ended at once");
    return link;
  }

  /** Makes a call, after waiting for a Worker that restarts. `signal` ends that wait. */
  async #call<T>(call: (worker: WorkerCalls) => Promise<T>, signal?: AbortSignal): Promise<T> {
    if (this.#channel === undefined) await orAborted(within(RESTART_MS, this.#spawned.promise), signal);
    if (this.#channel === undefined) {
      throw new NineError("EHOSTUNREACH", "The libp2p Worker of this node does not run");
    }
    return await call(this.#channel.remote<WorkerCalls>());
  }

  #receive(message: Exclude<FromWorker, { type: "ready" }>): void {
    const { options } = this;
    switch (message.type) {
      case "call":
        return this.#channel?.receive(message.call);
      case "incoming":
        this.#admit(message.key, this.#hold(message.stream));
        return;
      case "link":
        // The member may have been removed while the message was on its way.
        if (!this.#members.has(message.link.key)) return;
        this.links.set(message.link.key, message.link);
        return options.onLink(message.link);
      case "unlink":
        return this.#unlink(message.key, message.reason, message.isSilent);
      case "latency": {
        const link = this.links.get(message.key);
        if (link) link.latencyMs = message.latencyMs;
        return;
      }
      case "twin":
        return options.onTwin(message.key);
      case "found":
        return options.onFound(
          message.key,
          message.addresses.map((at) => formatAddress({ net: "tcp", ...at })),
        );
      case "reserved":
        this.reserved = new Set(message.relays);
        return;
      case "offence": {
        const { offence } = message;
        if (offence.kind === "no member" && this.#members.has(offence.key!)) return;
        const sentence = this.#offences.note(offence, performance.now());
        if (sentence !== undefined) options.report({ message: sentence, key: offence.key });
        return;
      }
      case "report":
        return options.report({ message: escapeText(message.message), key: message.key });
    }
  }

  #unlink(key: Key, reason: string, isSilent = false): void {
    if (this.links.delete(key)) this.options.onUnlink(key, reason, isSilent);
  }

  async #validate(data: Uint8Array, topic: string, from: Key): Promise<Verdict> {
    if (!this.#members.has(from)) return "ignore";
    try {
      return await this.#topics.get(topic)?.validate(data, from) ?? "ignore";
    } catch (thrown) {
      this.options.report({ message: `Cannot validate gossip on ${topic}: ${reasonOf(thrown)}`, key: from });
      return "ignore";
    }
  }

  /** libp2p has proven the other end's key. The stream then names its kind, as a direct one does. */
  async #admit(key: Key, stream: PortStream): Promise<void> {
    const { judge, take, report } = this.options;
    using _timer = setTimeout(() => stream.close(), stretched(KIND_MS));
    try {
      const kind = await readKind(stream);
      const refusal = judge(key, kind);
      await writeAll(stream, answer(refusal));
      if (!refusal) return take(key, kind, stream);
      report({ message: `Refused a stream for ${escapeText(kind)}: ${refusal}`, key });
      stream.close();
    } catch {
      stream.close();
    }
  }

  #hold({ port, address }: StreamEnd): PortStream {
    const stream = new PortStream(port, address);
    this.#streams.add(stream);
    stream.closed.subscribe(() => this.#streams.delete(stream));
    return stream;
  }

  /** An exception in a handler of the Worker's messages would end the process. */
  #guarded(work: () => void): void {
    try {
      work();
    } catch (thrown) {
      this.options.report({ message: reasonOf(thrown) });
    }
  }
}

/** Addresses come from peers, so invalid ones are left out. */
function endpointsOf(addresses: readonly string[]): Endpoint[] {
  return addresses.flatMap((text) => {
    try {
      const address = parseAddress(text);
      return address.net === "tcp" ? [{ host: address.host, port: address.port }] : [];
    } catch {
      return [];
    }
  });
}
