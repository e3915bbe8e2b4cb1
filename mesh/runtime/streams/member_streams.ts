import type { Duplex } from "../../../9p/mod.ts";
import { NineError, reasonOf } from "../../../9p/mod.ts";
import { type Key, type Operation, RULE_SET } from "../../membership/mod.ts";
import { onAbort, orAborted } from "../../../lib/async/or_aborted.ts";
import { TimeBudget } from "../../../lib/time/time_budget.ts";
import type { Gossip } from "../../network/connections/mod.ts";
import { Subscribers } from "../../../os/mod.ts";
import { type Frame, FrameStream } from "../../network/frame_stream.ts";
import { OperationGossip } from "../operation_gossip.ts";
import type { StoredMembership } from "../stored_membership.ts";
import { type About, aboutSchema, MEMBER, MESSAGE_BYTES_MAX } from "../member_protocol.ts";

/** The delay before heads are sent after operations were received, which come in bursts. */
const COMPARE_MS = 200;
/** The interval at which heads are sent without a cause, in case an operation was dropped. */
const PERIOD_MS = 60_000;
const PING_BYTES = 8;
const PING_MS = 5000;

export interface MemberStreamsOptions {
  readonly kept: StoredMembership;
  readonly gossip: Gossip;
  /** This node's `About`. */
  about(): About;
  onAbout(key: Key, about: About): void;
  /** Whether a member is refused for its version. Only operations pass, since a revocation must not wait for an upgrade. */
  isOutdated?(key: Key): boolean;
  /** Called when a member's message was refused. */
  onError(key: Key, reason: string): void;
  /** Called when the stream to a member has begun or ended. */
  onStream?(key: Key): void;
  /** Takes bytes of the protocol of `/agreed`, and resolves when more may be read. */
  onAgreed?(key: Key, bytes: Uint8Array): Promise<void>;
}

/**
 * The `member` streams, at most one with each member. They carry the comparison of the mesh's operations, pings and `/agreed`.
 * `HeldStreams` chooses the members.
 */
export class MemberStreams {
  readonly #options: MemberStreamsOptions;
  readonly #streams = new Map<Key, FrameStream>();
  readonly #ended = new Subscribers<[key: Key]>();
  readonly #gossip: OperationGossip;
  /** The open pings, by nonce. */
  readonly #pings = new Map<string, { readonly stream: FrameStream; end(isAnswered: boolean): void }>();
  readonly #beats = new WeakMap<FrameStream, { readonly bytesRead: number; readonly silent: number }>();
  #period: ReturnType<typeof setInterval> | undefined;
  #comparing: ReturnType<typeof setTimeout> | undefined;

  constructor(options: MemberStreamsOptions) {
    this.#options = options;
    this.#gossip = new OperationGossip({ ...options, onMissed: () => this.#compare() });
    options.kept.added.subscribe((added, isOwn) => isOwn ? this.#tell(added) : this.#compare());
  }

  has(key: Key): boolean {
    return this.#streams.has(key);
  }

  /** Resolves when there is no stream with the member. Throws the signal's reason. */
  async absent(key: Key, signal: AbortSignal): Promise<void> {
    if (!this.has(key)) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    await orAborted(promise, signal).finally(this.#ended.subscribe((other) => other === key && resolve()));
  }

  /** Serves a stream until it ends, or the signal aborts. A newer stream replaces an older one, which may hang. */
  async talk(key: Key, duplex: Duplex, signal?: AbortSignal): Promise<void> {
    const { kept, onError } = this.#options;
    if (signal?.aborted) return duplex.close();
    const stream = new FrameStream(duplex, MESSAGE_BYTES_MAX);
    using _listener = onAbort(signal, () => stream.close());
    this.#period ??= setInterval(() => this.#compare(), PERIOD_MS);
    this.#streams.get(key)?.close();
    this.#streams.set(key, stream);
    // Here and below, a send fails only on a broken stream, which its reader notices too.
    const send = (kind: number, payload: Uint8Array) => void stream.send(kind, payload).catch(() => {});
    send(MEMBER.about, new TextEncoder().encode(JSON.stringify(this.#options.about())));
    send(MEMBER.operations, kept.operations.hello());
    this.#options.onStream?.(key);
    const take = ({ kind, payload }: Frame) => {
      if (kind === MEMBER.about) this.#options.onAbout(key, parseAbout(payload));
      else if (kind === MEMBER.operations) {
        const { replies, refused } = kept.receive(payload);
        for (const reply of replies) send(MEMBER.operations, reply);
        if (refused.length > 0) onError(key, refused[0]);
      } else if (payload.length > 0 && this.#options.isOutdated?.(key)) return;
      else if (kind === MEMBER.ping) send(MEMBER.pong, payload.slice(0, PING_BYTES));
      else if (kind === MEMBER.pong) this.#pings.get(payload.toHex())?.end(true);
      // Other kinds come from a later version, and are ignored.
    };
    const budget = new TimeBudget();
    try {
      for await (const frame of stream) {
        // Votes cannot wait for the budget. Their reader paces them.
        if (frame.kind === MEMBER.agreed) await this.#options.onAgreed?.(key, frame.payload);
        else await budget.spend(() => take(frame));
      }
    } catch (thrown) {
      if (!stream.isClosed) onError(key, reasonOf(thrown));
    } finally {
      stream.close();
      for (const ping of this.#pings.values()) if (ping.stream === stream) ping.end(false);
      if (this.#streams.get(key) === stream) {
        this.#streams.delete(key);
        this.#ended.emit(key);
        this.#options.onStream?.(key);
      }
    }
  }

  end(key: Key): void {
    this.#streams.get(key)?.close();
  }

  /** Sends a ping that nobody waits for, and ends the stream if nothing has come on it for `silentBeatsMax` calls. */
  beat(key: Key, silentBeatsMax: number): void {
    const stream = this.#streams.get(key);
    if (stream === undefined) return;
    const last = this.#beats.get(stream);
    const silent = last?.bytesRead === stream.bytesRead ? last.silent + 1 : 0;
    this.#beats.set(stream, { bytesRead: stream.bytesRead, silent });
    if (silent >= silentBeatsMax) stream.close();
    else stream.send(MEMBER.ping, new Uint8Array()).catch(() => {});
  }

  /** The bytes are dropped if the member has no stream. */
  sendAgreed(key: Key, bytes: Uint8Array): void {
    this.#streams.get(key)?.send(MEMBER.agreed, bytes).catch(() => {});
  }

  /** The round-trip time to a member, ms. Throws EHOSTUNREACH if it is away, ETIMEDOUT if it does not answer. */
  async ping(key: Key, name: string): Promise<number> {
    const stream = this.#streams.get(key);
    const away = () => new NineError("EHOSTUNREACH", `${name} is away: lux9 mesh peers says since when`);
    if (stream === undefined) throw away();
    const nonce = crypto.getRandomValues(new Uint8Array(PING_BYTES));
    const answered = Promise.withResolvers<void>();
    const late = () =>
      answered.reject(new NineError("ETIMEDOUT", `${name} did not answer within ${PING_MS / 1000} s`));
    using _timer = setTimeout(late, PING_MS);
    const end = (isAnswered: boolean) => isAnswered ? answered.resolve() : answered.reject(away());
    this.#pings.set(nonce.toHex(), { stream, end });
    const started = performance.now();
    try {
      stream.send(MEMBER.ping, nonce).catch(answered.reject);
      await answered.promise;
      return performance.now() - started;
    } finally {
      this.#pings.delete(nonce.toHex());
    }
  }

  /** Resolves when every member with a stream has processed all earlier messages, or its ping has failed. */
  async told(): Promise<void> {
    const streams = [...this.#streams.keys()];
    // A member that does not answer catches up when it is back.
    await Promise.allSettled(streams.map((key) => this.ping(key, key)));
  }

  close(): void {
    clearTimeout(this.#comparing);
    clearInterval(this.#period);
    this.#comparing = this.#period = undefined;
    for (const stream of [...this.#streams.values()]) stream.close();
  }

  /** Gossip carries them too. Only the streams let `told` know that they have arrived. */
  #tell(written: readonly Operation[]): void {
    for (const message of this.#options.kept.tell(written)) this.#sendAll(MEMBER.operations, message);
  }

  /** Soon sends this node's heads on all streams, so that either end gets the operations that it lacks. */
  #compare(): void {
    if (this.#streams.size === 0) return;
    this.#comparing ??= setTimeout(() => {
      this.#comparing = undefined;
      this.#sendAll(MEMBER.operations, this.#options.kept.operations.hello());
    }, COMPARE_MS);
  }

  #sendAll(kind: number, payload: Uint8Array): void {
    for (const stream of this.#streams.values()) stream.send(kind, payload).catch(() => {});
  }
}

function parseAbout(payload: Uint8Array): About {
  try {
    return aboutSchema.parse(JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(payload)));
  } catch (thrown) {
    throw new NineError("EPROTO", `A member's description of itself cannot be read: ${reasonOf(thrown)}`);
  }
}

/** Why the protocols of two versions are incompatible; undefined if they are compatible. */
export function versionTrouble(
  { protocol, version }: Pick<About, "protocol" | "version">,
): string | undefined {
  if (protocol <= RULE_SET) return undefined;
  return `It runs lux9 ${version}, which speaks another protocol: update this node`;
}
