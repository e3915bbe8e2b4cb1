import { type MaybePromise, NineError, reasonOf, type RequestContext } from "lux9";
import { parseDurationIn } from "../../lib/amounts.ts";
import { type Endpoint, formatEndpoint, parseEndpoint } from "./address.ts";
import { type Channel, CLOSED } from "./channel.ts";
import type { Permit, Rights } from "./rights.ts";
import { announceTcp, dialTcp } from "./tcp.ts";
import { announceUdp, dialUdp } from "./udp.ts";

export type Protocol = "tcp" | "udp";

export interface Status {
  readonly state: string;
  readonly user: string;
  readonly local: string;
  readonly remote: string;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly error?: string;
}

const USAGE = {
  tcp: "connect HOST!PORT, announce [ADDRESS!]PORT, shutdown, close, hangup, keepalive [MS] or sequenced",
  udp: "connect HOST!PORT, announce [ADDRESS!]PORT, headers, close or hangup",
};

/** A numbered folder of `/net/tcp` or `/net/udp`: one connection or announced port, for as long as one of its files is open. */
export class Conversation {
  /** Its open files. */
  opens = 0;
  /** Its user has opened `data` to read and write, so the node's guard has allowed and audited that. */
  mayLend = false;
  /** Set while the node has its socket. */
  #recall: (() => void) | undefined;
  #channel: Channel | undefined;
  #permit: Permit | undefined;
  /** Set while it connects or announces. */
  #starting: AbortController | undefined;
  #closing: Promise<void> | undefined;
  /** Why its last attempt failed, or why it was ended. */
  #failure: NineError | undefined;
  #isSequenced = false;
  #isShutDown = false;
  #bytesIn = 0;
  #bytesOut = 0;

  constructor(readonly protocol: Protocol, readonly number: number, readonly rights: Rights) {}

  get status(): Status {
    const endpoint = (one?: Endpoint) => formatEndpoint(one ?? { host: "::", port: 0 });
    const failure = this.#failure ?? this.#channel?.failure;
    return {
      state: this.#closing ? "Closed" : this.#channel?.state ?? (this.#starting ? "Syn_sent" : "Closed"),
      user: this.rights.user,
      local: endpoint(this.#channel?.local),
      remote: endpoint(this.#channel?.remote),
      bytesIn: this.#bytesIn,
      bytesOut: this.#bytesOut,
      ...failure && { error: failure.message },
    };
  }

  /** Runs a line of `ctl`. */
  async command(line: string, { signal }: RequestContext): Promise<void> {
    const [verb, word, ...more] = line.trim().split(/\s+/);
    const takesWord = verb === "connect" || verb === "announce" || verb === "keepalive" && word !== undefined;
    switch (more.length === 0 && takesWord === (word !== undefined) && `${this.protocol} ${verb}`) {
      case "tcp connect":
      case "udp connect":
        return await this.#start(line, signal, (signal) => this.#connect(word, signal));
      case "tcp announce":
      case "udp announce":
        return await this.#start(line, signal, () => this.#announce(word));
      case "tcp close":
      case "udp close":
        this.close();
        return;
      case "tcp hangup":
      case "udp hangup":
        this.close(new NineError("ECONNRESET", "The conversation was hung up"));
        return;
      case "tcp shutdown":
        if (!this.#recall) this.#able("shutdown").shutdown();
        this.#isShutDown = true;
        return;
      case "tcp keepalive": {
        const ms = Math.ceil(parseDurationIn("ms", word ?? "1m"));
        if (ms >= 1000 && ms < 10_000_000) return this.#able("keepAlive").keepAlive(ms);
        break;
      }
      case "tcp sequenced":
        if (this.#bytesIn + this.#bytesOut > 0) {
          throw new NineError("EBUSY", "Write sequenced before any data");
        }
        this.#isSequenced = true;
        return;
      case "udp headers":
        this.#channel = this.#able("withHeaders").withHeaders((to) => this.rights.permits("net", to));
        return;
    }
    throw new NineError("EINVAL", `${JSON.stringify(line.slice(0, 100))}: write ${USAGE[this.protocol]}`);
  }

  read(offset: number, max: number, call: RequestContext): MaybePromise<Uint8Array> {
    const counted = (bytes: Uint8Array) => (this.#bytesIn += bytes.length, bytes);
    const read = this.#able("read").read(max, call, this.#isSequenced ? offset : undefined);
    return read instanceof Promise ? read.then(counted) : counted(read);
  }

  /** Keeps `data`. */
  write(offset: number, data: Uint8Array, call: RequestContext): MaybePromise<number> {
    const counted = (count: number) => (this.#bytesOut += count, count);
    const written = this.#able("write").write(data, call, this.#isSequenced ? offset : undefined);
    return written instanceof Promise ? written.then(counted) : counted(written);
  }

  /** The descriptor of its socket, if the node may carry it for that user. `recall` is called when the conversation ends. */
  lend(user: string, recall: () => void): number | undefined {
    if (user !== this.rights.user || !this.mayLend || this.#recall || this.#closing) return undefined;
    const fd = this.#channel?.lend?.();
    if (fd !== undefined) this.#recall = recall;
    return fd;
  }

  setCounts(bytesIn: number, bytesOut: number): void {
    this.#bytesIn = bytesIn;
    this.#bytesOut = bytesOut;
  }

  /** Waits for a call to the announced port, and gives it to a new conversation. */
  async accept(call: RequestContext, create: () => Conversation): Promise<Conversation> {
    const channel = await this.#able("accept").accept(call);
    try {
      const conversation = create();
      conversation.#channel = channel;
      conversation.#permit = this.#permit;
      conversation.#isSequenced = this.#isSequenced;
      if (!this.#isSequenced) channel.readAhead?.();
      conversation.#log(`has a call from ${formatEndpoint(channel.remote!)}`);
      return conversation;
    } catch (thrown) {
      channel.close(CLOSED);
      throw thrown;
    }
  }

  /** Hangs up if the user may no longer use its address. */
  async review(): Promise<void> {
    const permit = this.#permit;
    if (permit === undefined || this.rights.keeps(permit)) return;
    try {
      [this.#permit] = await this.rights.permits(permit.right, permit);
    } catch {
      this.#log("is hung up, as its grant was withdrawn");
      void this.close(new NineError("EACCES", `The grant of ${formatEndpoint(permit)} was withdrawn`));
    }
  }

  /** Resolves when its socket is closed. With a failure, the other end gets a reset. */
  close(failure?: NineError): Promise<void> {
    if (this.#closing) return this.#closing;
    this.#failure = failure ?? this.#failure;
    this.#recall?.();
    this.#starting?.abort(failure ?? CLOSED);
    return this.#closing = Promise.resolve(this.#channel?.close(failure));
  }

  /** Its last file was closed. A sequenced client that has not ended its data has died, which the other end must learn. */
  abandon(): Promise<void> {
    const isCut = this.#isSequenced && !this.#isShutDown;
    return this.close(isCut ? new NineError("ECONNRESET", "The client has gone") : undefined);
  }

  async #connect(address: string, signal: AbortSignal): Promise<[Channel, Permit]> {
    const remote = parseEndpoint(address, this.protocol);
    if (remote.port === 0) throw new NineError("EINVAL", "Nothing listens on port 0");
    const permits = await this.rights.permits("net", remote);
    return this.protocol === "tcp" ? await dialTcp(permits, signal) : [await dialUdp(permits[0]), permits[0]];
  }

  async #announce(address: string): Promise<[Channel, Permit]> {
    const { host, port } = parseEndpoint(address.includes("!") ? address : `*!${address}`, this.protocol);
    const [permit] = await this.rights.permits("listen", { host: host === "*" ? "0.0.0.0" : host, port });
    return [await (this.protocol === "tcp" ? announceTcp : announceUdp)(permit), permit];
  }

  async #start(
    line: string,
    cancelled: AbortSignal,
    open: (signal: AbortSignal) => Promise<[Channel, Permit]>,
  ): Promise<void> {
    if (this.#channel || this.#starting || this.#closing) {
      throw new NineError("EBUSY", "The conversation has been used: open clone for a new one");
    }
    const starting = this.#starting = new AbortController();
    cancelled.addEventListener("abort", () => starting.abort(cancelled.reason));
    try {
      const [channel, permit] = await open(starting.signal);
      if (starting.signal.aborted) channel.close(CLOSED);
      starting.signal.throwIfAborted();
      this.#channel = channel;
      this.#permit = permit;
      this.#failure = undefined;
      if (!this.#isSequenced) channel.readAhead?.();
      this.#log(`${line.trim()}: ${formatEndpoint(channel.remote ?? channel.local)}`);
    } catch (thrown) {
      if (thrown instanceof NineError) this.#failure = thrown;
      this.#log(`fails: ${reasonOf(thrown)}`);
      throw thrown;
    } finally {
      this.#starting = undefined;
    }
    // The grant may have gone meanwhile.
    await this.review();
  }

  /** The channel, if it has that function. */
  #able<K extends keyof Channel>(name: K): Channel & Required<Pick<Channel, K>> {
    if (this.#closing) throw this.#failure ?? CLOSED;
    if (this.#recall) throw new NineError("EBUSY", "The node carries this connection for lux9 forward");
    if (this.#channel?.[name]) return this.#channel as Channel & Required<Pick<Channel, K>>;
    const advice = name === "accept" || name === "withHeaders"
      ? "announce ADDRESS!PORT"
      : "connect HOST!PORT";
    throw new NineError(
      "ENOTCONN",
      `The conversation is in the state ${this.status.state}: write ${advice} to the ctl of a new one`,
    );
  }

  #log(text: string): void {
    console.log(`${this.protocol} ${this.number} of ${this.rights.user} ${text}`);
  }
}
