import type { Duplex } from "../../9p/mod.ts";
import { NineError, reasonOf } from "../../9p/mod.ts";
import type { Key, Operation } from "../member/mod.ts";
import { TimeBudget } from "../../lib/time_budget.ts";
import { type Frame, FrameStream } from "./frame_stream.ts";
import type { StoredMembership } from "./stored_membership.ts";
import { type About, aboutSchema, MEMBER, MEMBER_PROTOCOL, MESSAGE_BYTES_MAX } from "./member_protocol.ts";

/** The delay before heads are sent after operations were received, which come in bursts. */
const COMPARE_MS = 200;
const PING_BYTES = 8;
const PING_MS = 5000;

export interface MemberStreamsOptions {
  readonly kept: StoredMembership;
  /** This node's `About`. */
  about(): About;
  onAbout(key: Key, about: About): void;
  /** Called when a member's message was refused. */
  onTrouble(key: Key, reason: string): void;
  /** Called when the stream to a member has begun or ended. */
  onStream?(key: Key): void;
  /** Takes bytes of the protocol of `/agreed`, and resolves when more may be read. */
  onAgreed?(key: Key, bytes: Uint8Array): Promise<void>;
}

/** One stream to each connected member, for anti-entropy of the mesh's operations, pings and `/agreed`. */
export class MemberStreams {
  readonly #options: MemberStreamsOptions;
  readonly #streams = new Map<Key, FrameStream>();
  /** The open pings, by nonce. */
  readonly #pongs = new Map<string, () => void>();
  #comparing: ReturnType<typeof setTimeout> | undefined;

  constructor(options: MemberStreamsOptions) {
    this.#options = options;
  }

  has(key: Key): boolean {
    return this.#streams.has(key);
  }

  /** Serves a stream until it ends. A newer stream replaces an older one, which may hang. */
  async talk(key: Key, duplex: Duplex): Promise<void> {
    const { kept, onTrouble } = this.#options;
    const stream = new FrameStream(duplex, MESSAGE_BYTES_MAX);
    this.#streams.get(key)?.close();
    this.#streams.set(key, stream);
    const send = (kind: number, payload: Uint8Array) => void stream.send(kind, payload).catch(() => {});
    send(MEMBER.about, new TextEncoder().encode(JSON.stringify(this.#options.about())));
    send(MEMBER.operations, kept.operations.hello());
    this.#options.onStream?.(key);
    const take = ({ kind, payload }: Frame) => {
      if (kind === MEMBER.about) this.#options.onAbout(key, parseAbout(payload));
      else if (kind === MEMBER.operations) {
        const { replies, refused } = kept.receive(payload);
        for (const reply of replies) send(MEMBER.operations, reply);
        if (refused.length > 0) onTrouble(key, refused[0]);
      } else if (kind === MEMBER.ping) send(MEMBER.pong, payload.slice(0, PING_BYTES));
      else if (kind === MEMBER.pong) this.#pongs.get(payload.toHex())?.();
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
      if (!stream.isClosed) onTrouble(key, reasonOf(thrown));
    } finally {
      stream.close();
      if (this.#streams.get(key) === stream) {
        this.#streams.delete(key);
        this.#options.onStream?.(key);
      }
    }
  }

  /** The bytes are dropped if the member has no stream. */
  sendAgreed(key: Key, bytes: Uint8Array): void {
    this.#streams.get(key)?.send(MEMBER.agreed, bytes).catch(() => {});
  }

  /** The round-trip time to a member, ms. Throws EHOSTUNREACH if it is away, ETIMEDOUT if it does not answer. */
  async ping(key: Key, name: string): Promise<number> {
    const stream = this.#streams.get(key);
    if (stream === undefined) {
      throw new NineError("EHOSTUNREACH", `${name} is away: lux9 mesh peers says since when`);
    }
    const nonce = crypto.getRandomValues(new Uint8Array(PING_BYTES));
    const answered = Promise.withResolvers<void>();
    const late = () =>
      answered.reject(new NineError("ETIMEDOUT", `${name} did not answer within ${PING_MS / 1000} s`));
    using _timer = setTimeout(late, PING_MS);
    this.#pongs.set(nonce.toHex(), answered.resolve);
    const started = performance.now();
    try {
      stream.send(MEMBER.ping, nonce).catch(answered.reject);
      await answered.promise;
      return performance.now() - started;
    } finally {
      this.#pongs.delete(nonce.toHex());
    }
  }

  /** Sends this node's new operations to all connected members. */
  tell(written: readonly Operation[]): void {
    for (const message of this.#options.kept.tell(written)) this.#sendAll(MEMBER.operations, message);
  }

  /** Resolves when every connected member has processed all earlier messages, or its ping has timed out. */
  async told(): Promise<void> {
    const streams = [...this.#streams.keys()];
    await Promise.allSettled(streams.map((key) => this.ping(key, key)));
  }

  /** Soon sends this node's heads to all members, so that those who lack the received operations get them. */
  compare(): void {
    this.#comparing ??= setTimeout(() => {
      this.#comparing = undefined;
      this.#sendAll(MEMBER.operations, this.#options.kept.operations.hello());
    }, COMPARE_MS);
  }

  close(): void {
    clearTimeout(this.#comparing);
    this.#comparing = undefined;
    for (const stream of [...this.#streams.values()]) stream.close();
  }

  #sendAll(kind: number, payload: Uint8Array): void {
    for (const stream of this.#streams.values()) stream.send(kind, payload).catch(() => {});
  }
}

function parseAbout(payload: Uint8Array): About {
  try {
    return aboutSchema.parse(JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(payload)));
  } catch (thrown) {
    throw new NineError("EPROTO", `A member says of itself what cannot be read: ${reasonOf(thrown)}`);
  }
}

/** Why the protocols of two versions are incompatible; undefined if they are compatible. */
export function versionTrouble({ protocol, version }: About): string | undefined {
  if (protocol === MEMBER_PROTOCOL) return undefined;
  const which = protocol > MEMBER_PROTOCOL ? "this node" : "that node";
  return `It runs lux9 ${version}, which speaks another protocol: update ${which}`;
}
