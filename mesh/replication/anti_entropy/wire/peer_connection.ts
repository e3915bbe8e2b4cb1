import { Rate } from "../../../../lib/time/rate.ts";
import type { VolumeStore } from "../../../../state/volume/mod.ts";
import { TimeBudget } from "../../../../lib/time/time_budget.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../../os/mod.ts";
import type { ExchangeEvent, ExchangeRequest } from "../../../../state/worker/mod.ts";
import { HoldingQuestions } from "./holding_questions.ts";
import { ExchangeDriver } from "../exchange_driver.ts";
import {
  answerSchema,
  closeSchema,
  type Holding,
  knownSchema,
  openSchema,
  parseHello,
  parseJson,
  PEER,
  PEER_PROTOCOL,
  type PeerClose,
  type PeerFrame,
  type PeerHello,
  type PeerKnown,
  type PeerOpen,
  type PeerQuestion,
  type PeerTree,
  questionSchema,
  type Traits,
  treeSchema,
} from "./peer_frames.ts";
import type { PeerLink } from "./peer_link.ts";
import { freeNow } from "../../../../lib/free_now.ts";

/** An exchange is aborted after this long without a message in either direction. */
const SILENT_MS = 60_000;
/** After this long without a message an exchange counts as idle, and no longer holds back those with other peers. */
const IDLE_MS = 3000;
const WATCH_MS = 500;
/** The interval of keep-alives. */
const ALIVE_MS = 10_000;
/** How long keep-alives alone can keep an exchange open. */
const STALL_TIMEOUT_MS = 10 * 60_000;
/** The rate at which a peer may open channels, and the size of a burst. */
const OPENS_PER_SEC = 20;
const OPENS_AT_ONCE = 100;
/** Channels that a peer may have open. */
const CHANNELS_MAX = 8;

/** How an exchange ended on both sides. */
export interface Outcome {
  readonly own: ExchangeEvent | undefined;
  readonly peer: PeerClose;
  /** Set if this side aborted it: the time without a message. */
  readonly stalledMs?: number;
}

/** This side's part in an exchange: what the Worker is asked to do, callbacks and timeouts. */
export interface ExchangePart {
  readonly request: Partial<ExchangeRequest>;
  /** Called when the Worker has begun its side. */
  onBegun?(): void;
  /** Called once if no message has passed for `IDLE_MS`. */
  onIdle?(): void;
  /** Called for each message in either direction. */
  onMessage?(): void;
  onDone?(outcome: Outcome): void;
  /** The time without a message after which the exchange is aborted; 60 s by default. */
  readonly silentMs?: number;
  /** How far the peer's keep-alives can extend `silentMs`; 10 min by default. */
  readonly stallTimeoutMs?: number;
}

interface Channel {
  /** Passes a message to the Worker. Resolves when there is room for the next. */
  take(message: Uint8Array): Promise<void>;
  isAlive(): void;
  closed(outcome: PeerClose): void;
  /** Resolves when this side has ended too, and `onDone` has been called. */
  readonly over: Promise<void>;
}

export interface PeerConnectionOptions {
  readonly link: PeerLink;
  readonly store: VolumeStore;
  /** The volume's id. */
  readonly volume: string;
  /** True on exactly one side, which opens the channels with odd numbers. */
  readonly isFirst: boolean;
  /** The optional fields of this side's hello. */
  readonly hello?: Pick<PeerHello, "has" | "isOnDemand"> & Traits;
  /** This replica's current heads. */
  has(): string;
  choice(): Pick<Holding, "contents"> & Traits;
  /** Answers a peer's `question`. */
  holding(): Promise<Holding>;
  onHello(hello: PeerHello): void;
  /** Called with a peer's question or answer. */
  onHas(news: PeerQuestion | Holding): void;
  /** Called for a hint. */
  onKnown(known: PeerKnown): void;
  /** Called when the peer asks for the digest of this tree, or sends its own. */
  onTree(tree: PeerTree): void;
  /** Called when the peer opens a channel: returns this side's part, or a refusal. An exception ends the connection. */
  onOpen(open: PeerOpen): ExchangePart | "busy" | "later";
}

/**
 * The connection to one peer's replica. It multiplexes exchanges and hints over one stream. Only the messages of an exchange
 * cross it: a peer can never send a command to this node's Worker.
 */
export class PeerConnection {
  readonly #options: PeerConnectionOptions;
  readonly #channels = new Map<number, Channel>();
  /** Limits the time spent on control frames. Messages of exchanges are paced by the Worker. */
  readonly #budget = new TimeBudget();
  #last: number;
  #heard = 0;
  #isNew = false;
  readonly #opens = Rate.perSecond({ rate: OPENS_PER_SEC, burst: OPENS_AT_ONCE });
  /** Channels that the peer has closed must end here too before its next `open` is handled. */
  #ending: Promise<unknown> = Promise.resolve();
  readonly questions: HoldingQuestions;
  /** The number of messages of exchanges that have arrived. */
  messages = 0;

  constructor(options: PeerConnectionOptions) {
    this.#options = options;
    this.#last = options.isFirst ? -1 : 0;
    this.questions = this.#newQuestions();
  }

  get isGone(): boolean {
    return this.#options.link.isClosed;
  }

  get hasChannels(): boolean {
    return this.#channels.size > 0;
  }

  /** Handles the peer's frames until the stream ends. Throws EINVAL if the peer breaks the protocol. */
  async serve(): Promise<void> {
    const { link, volume } = this.#options;
    let isGreeted = false;
    this.#post(PEER.hello, 0, { protocol: PEER_PROTOCOL, volume, ...this.#options.hello });
    try {
      for await (const frame of link.frames()) {
        if (isGreeted) await this.#take(frame);
        else {
          const hello = parseHello(frame, volume);
          this.#isNew = hello.isNew;
          this.#options.onHello(hello);
          isGreeted = true;
        }
      }
    } finally {
      link.close();
      for (const channel of this.#channels.values()) channel.closed({ failed: "error" });
    }
  }

  /** Sends a hint, which may be lost. */
  tell(known: PeerKnown): void {
    this.#post(PEER.known, 0, known);
  }

  /** Asks for the digest of the peer's tree, or answers with this one's. */
  sendTree(tree: PeerTree): void {
    this.#post(PEER.tree, 0, tree);
  }

  /** Opens a channel and runs an exchange in it. `open` is the request to the peer. */
  async exchange(open: PeerOpen, part: ExchangePart): Promise<Outcome> {
    const channel = this.#last += 2;
    // Not awaited: the channel must be registered before the peer can answer.
    this.#post(PEER.open, channel, open);
    return await this.#run(channel, part);
  }

  close(): void {
    this.#options.link.close();
  }

  /** Sends without waiting. A failure closes the connection. */
  #post(kind: number, channel: number, value: unknown): void {
    this.#options.link.sendJson(kind, channel, value).catch(() => this.close());
  }

  #newQuestions(): HoldingQuestions {
    const { link, has, holding, choice } = this.#options;
    return new HoldingQuestions({
      ask: (number) => this.#post(PEER.question, 0, { number, has: has(), ...choice() }),
      answer: (answer) => link.sendJson(PEER.answer, 0, answer),
      own: holding,
    });
  }

  async #take(frame: PeerFrame): Promise<void> {
    const found = frame.kind === PEER.message && this.#channels.get(frame.channel);
    if (found) {
      this.messages++;
      return await found.take(frame.payload);
    }
    if (frame.kind === PEER.open) await this.#ending;
    if (!this.isGone) await this.#budget.spend(() => this.#takeControl(frame));
  }

  #takeControl(frame: PeerFrame): void {
    const { kind, channel } = frame;
    if (kind === PEER.known) return this.#options.onKnown(parseJson(knownSchema, frame));
    if (kind === PEER.tree) return this.#options.onTree(parseJson(treeSchema, frame));
    if (kind === PEER.open) return this.#opened(channel, parseJson(openSchema, frame));
    if (kind === PEER.question) {
      const question = parseJson(questionSchema, frame);
      this.#options.onHas(question);
      this.questions.heardQuestion(question).catch(() => this.close());
      return;
    }
    if (kind === PEER.answer) {
      const answer = parseJson(answerSchema, frame);
      this.questions.heardAnswer(answer);
      return this.#options.onHas(answer);
    }
    // A channel that has ended here may still have messages in flight.
    if (kind === PEER.message) return;
    const found = this.#channels.get(channel);
    if (kind === PEER.alive) return found?.isAlive();
    if (kind === PEER.close && found !== undefined) {
      found.closed(parseJson(closeSchema, frame));
      this.#ending = Promise.all([this.#ending, found.over]);
    }
    if (kind === PEER.close) return;
    throw new NineError("EINVAL", `A frame of the unexpected kind ${kind} arrived`);
  }

  #opened(channel: number, open: PeerOpen): void {
    const { isFirst, onOpen } = this.#options;
    // This side opens no channels to a peer without a replica, so that peer may use any number.
    const isTheirs = this.#isNew || channel % 2 === (isFirst ? 0 : 1);
    if (!isTheirs || channel <= this.#heard || this.#channels.size >= CHANNELS_MAX) {
      throw new NineError(
        "EINVAL",
        `The peer opened channel ${channel} after ${this.#heard}; ${this.#channels.size} are open, and the limit is ${CHANNELS_MAX}`,
      );
    }
    this.#heard = channel;
    const part = this.#isTooOften() ? "busy" : onOpen(open);
    if (typeof part !== "string") {
      this.#run(channel, part).catch(() => this.close());
      return;
    }
    this.#post(PEER.close, channel, { failed: part } satisfies PeerClose);
  }

  /** Opens are rate-limited because an exchange costs this side more than it costs the peer to ask. */
  #isTooOften(): boolean {
    return !this.#opens.tryTake(1, performance.now());
  }

  /** Runs this side of an exchange until both sides have ended. */
  async #run(channel: number, part: ExchangePart): Promise<Outcome> {
    const over = Promise.withResolvers<void>();
    try {
      const outcome = await this.#carry(channel, part, over.promise);
      part.onDone?.(outcome);
      return outcome;
    } finally {
      this.#channels.delete(channel);
      over.resolve();
    }
  }

  async #carry(
    channel: number,
    { request, onBegun, onIdle, onMessage, silentMs = SILENT_MS, stallTimeoutMs = STALL_TIMEOUT_MS }:
      ExchangePart,
    over: Promise<void>,
  ): Promise<Outcome> {
    const { link, store, has } = this.#options;
    const closed = Promise.withResolvers<PeerClose>();
    const beginning = ExchangeDriver.begin(store, request);
    // A store that never becomes ready must not block the channel, and the frames behind it, for ever.
    const givenUp = Promise.withResolvers<never>();
    const begun = Promise.race([beginning, givenUp.promise]);
    let stalledMs: number | undefined;
    let movedMs = performance.now();
    let aliveMs = movedMs;
    let saidMs = movedMs;
    let isIdle = false;
    this.#channels.set(channel, {
      async take(message) {
        movedMs = performance.now();
        onMessage?.();
        await (await begun.catch(() => undefined))?.take(message);
      },
      isAlive: () => void (aliveMs = Math.min(performance.now(), movedMs + stallTimeoutMs - silentMs)),
      closed: closed.resolve,
      over,
    });
    const end = () => {
      closed.resolve({ failed: "error" });
      givenUp.reject(new NineError("EINTR", "The exchange ended before the volume was ready for it"));
      beginning.then((own) => own.close(), () => {});
    };
    const watch = setInterval(() => {
      const nowMs = performance.now();
      if (nowMs - Math.max(movedMs, aliveMs) > silentMs) {
        stalledMs ??= nowMs - movedMs;
        return end();
      }
      if (nowMs - movedMs > IDLE_MS && !isIdle) {
        isIdle = true;
        onIdle?.();
      }
      if (request.do === "fetch" || nowMs - saidMs < ALIVE_MS) return;
      saidMs = nowMs;
      // The loop that reads the link notices a broken connection.
      link.send({ kind: PEER.alive, channel, payload: new Uint8Array() }).catch(() => {});
    }, WATCH_MS);
    // After the peer has failed, this side would wait for messages that never come.
    closed.promise.then(({ failed }) => failed && end());
    let own: ExchangeEvent | undefined;
    try {
      const exchange = await begun;
      onBegun?.();
      for await (const payload of exchange.messages()) {
        await link.send({ kind: PEER.message, channel, payload });
        freeNow(payload);
        movedMs = saidMs = performance.now();
        onMessage?.();
      }
      own = exchange.told;
      exchange.close();
    } catch (thrown) {
      // The peer's outcome, or `stalledMs`, already says why it was aborted.
      if (errnoOf(thrown) !== Errno.EINTR) own = { failed: reasonOf(thrown) };
      end();
    }
    try {
      await link.sendJson(PEER.close, channel, closeOf(own, has()));
      return { own, peer: await closed.promise, stalledMs };
    } catch {
      // The connection is gone.
      return { own, peer: { failed: "error" }, stalledMs };
    } finally {
      clearInterval(watch);
    }
  }
}

/** This side's result as the peer gets it: without error messages, which may name local paths. */
function closeOf(event: ExchangeEvent | undefined, has: string): PeerClose {
  if (event === undefined || "failed" in event || "progress" in event) return { failed: "error" };
  if (!("ended" in event)) return { has };
  const { ended, next } = event;
  return { has, ...ended && { ended: { kind: ended.kind } }, ...next && { next } };
}
