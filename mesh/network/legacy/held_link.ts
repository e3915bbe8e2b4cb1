import { writeAll } from "../../../lib/io/write_all.ts";
import { jsonBytes } from "../../../lib/json.ts";
import type { MemberStream } from "../tls/mod.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import {
  type About,
  Held,
  heldFrame,
  readAbout,
  readAddresses,
  readCall,
  readHeldFrame,
  writeCall,
} from "./held_frames.ts";

export interface HeldLinkOptions {
  onAbout(about: About): void;
  /** Called when the ping that left at that time is answered. */
  onPong?(sentAt: number): void;
  /** Returns those of the other end's addresses at which this node reaches it. */
  onTry(addresses: readonly string[]): Promise<string[]>;
  /** Dials back for the other end. An exception is sent there as a `Decline`. */
  onCall(id: string, kind: string): Promise<void>;
  onDecline(id: string, reason: string): void;
  /** Called once, with the reason. */
  onEnd(reason: string): void;
}

/** The most frames that wait for a slow member. Beyond it, new ones are dropped. */
const QUEUE_MAX = 64;
/** The most concurrent call-backs for one member. */
const ANSWERING_MAX = 32;
/** The rate limit for reading one member's frames. */
const FRAMES_A_SECOND = 500;

/** The stream that a member without libp2p holds open with every other. It carries heartbeats, addresses and call-backs. */
export class HeldLink {
  readonly startedAt = performance.now();
  latencyMs: number | undefined;
  /** The other end's latest `About`. */
  about: About | undefined;
  readonly #queue: { type: Held; frame: Uint8Array }[] = [];
  #told = "";
  #isTrying = false;
  #answering = 0;
  #reached: PromiseWithResolvers<string[]> | undefined;
  #isWriting = false;
  #isEnded = false;

  constructor(readonly stream: MemberStream, readonly options: HeldLinkOptions) {
    this.#read().catch((thrown) => this.close(reasonOf(thrown)));
  }

  get isRelayed(): boolean {
    return this.stream.isRelayed;
  }

  /** This node's host as the other end sees it. */
  get seen(): string | undefined {
    return this.about?.seen;
  }

  ping(): void {
    if (this.#queue.some(({ type }) => type === Held.Ping)) return;
    this.#send(Held.Ping, new Uint8Array(new Float64Array([performance.now()]).buffer));
  }

  /** Sends this node's `About`, unless it is unchanged. */
  tell(about: About): void {
    const text = JSON.stringify(about);
    if (text === this.#told) return;
    this.#told = text;
    const waiting = this.#queue.findIndex(({ type }) => type === Held.About);
    if (waiting >= 0) this.#queue.splice(waiting, 1);
    this.#send(Held.About, jsonBytes(about));
  }

  /** Asks the other end to open a stream. */
  call(id: string, kind: string): void {
    this.#send(Held.Call, writeCall(id, kind));
  }

  /** Asks at which of these addresses the other end reaches this node. Returns none if it does not answer in time. */
  async askReached(addresses: readonly string[], maxMs: number): Promise<string[]> {
    const reached = this.#reached ??= Promise.withResolvers<string[]>();
    this.#send(Held.Try, jsonBytes(addresses));
    using _timer = setTimeout(() => reached.resolve([]), maxMs);
    try {
      return (await reached.promise).filter((address) => addresses.includes(address));
    } finally {
      this.#reached = undefined;
    }
  }

  close(reason: string): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#reached?.resolve([]);
    this.stream.close();
    this.options.onEnd(reason);
  }

  #send(type: Held, body: Uint8Array): void {
    if (this.#isEnded || this.#queue.length >= QUEUE_MAX) return;
    this.#queue.push({ type, frame: heldFrame(type, body) });
    if (!this.#isWriting) this.#write().catch((thrown) => this.close(reasonOf(thrown)));
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    try {
      for (let next; (next = this.#queue.shift());) await writeAll(this.stream, next.frame);
    } finally {
      this.#isWriting = false;
    }
  }

  async #read(): Promise<void> {
    let second = performance.now();
    for (let count = 0; !this.#isEnded; count++) {
      const { type, body } = await readHeldFrame(this.stream);
      this.#take(type, body);
      if (count < FRAMES_A_SECOND) continue;
      const restMs = second + 1000 - performance.now();
      if (restMs > 0) await pause(restMs);
      second = performance.now();
      count = 0;
    }
  }

  #take(type: Held, body: Uint8Array): void {
    if (type === Held.Ping) this.#send(Held.Pong, body);
    else if (type === Held.About) this.options.onAbout(this.about = readAbout(body));
    else if (type === Held.Call) this.#answer(...readCall(body));
    else if (type === Held.Decline) this.options.onDecline(...readCall(body));
    else if (type === Held.Try) this.#try(readAddresses(body));
    else if (type === Held.Reached) this.#reached?.resolve(readAddresses(body));
    else if (type === Held.Pong && body.length === 8) {
      const sentAt = new DataView(body.buffer).getFloat64(0, true);
      const latencyMs = performance.now() - sentAt;
      // A pong must echo a recent time of this end's clock.
      if (!(latencyMs >= 0 && latencyMs < 60_000)) return;
      this.latencyMs = latencyMs;
      this.options.onPong?.(sentAt);
    }
  }

  async #answer(id: string, kind: string): Promise<void> {
    try {
      if (this.#answering >= ANSWERING_MAX) throw new NineError("EAGAIN", "Too many streams at once");
      this.#answering++;
      await this.options.onCall(id, kind).finally(() => this.#answering--);
    } catch (thrown) {
      this.#send(Held.Decline, writeCall(id, reasonOf(thrown)));
    }
  }

  /** One list at a time, to bound how much a member can make this node dial. */
  async #try(addresses: readonly string[]): Promise<void> {
    if (this.#isTrying) return;
    this.#isTrying = true;
    this.#send(Held.Reached, jsonBytes(await this.options.onTry(addresses).catch(() => [])));
    this.#isTrying = false;
  }
}
