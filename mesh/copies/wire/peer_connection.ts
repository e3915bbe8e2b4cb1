import type { VolumeStore } from "../../../state/volume/mod.ts";
import { TimeBudget } from "../../../lib/time_budget.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { Told, Wish } from "../../../state/worker/mod.ts";
import { HoldingQuestions } from "../holding/holding_questions.ts";
import { ExchangeDriver } from "../exchange_driver.ts";
import {
  answerSchema,
  closeSchema,
  freePayload,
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
  type PeerTree,
  questionSchema,
  treeSchema,
} from "./peer_frames.ts";
import type { PeerLink } from "./peer_link.ts";

/** An exchange in which nothing came or went for so long ends. */
const SILENT_MS = 60_000;
/** After so long others have their turn. */
const STILL_MS = 3000;
const WATCH_MS = 500;
/** How often a peer hears that this side is at work, where it has nothing to say. */
const ALIVE_MS = 10_000;
/** For so long that alone is enough. */
const PATIENCE_MS = 10 * 60_000;
/** Channels that a peer may open in a second, and at once after a rest. */
const OPENS_PER_SEC = 20;
const OPENS_AT_ONCE = 100;
/** Channels that a peer may have open. */
const CHANNELS_MAX = 8;

/** What came of an exchange on both sides. */
export interface Outcome {
  readonly own: Told | undefined;
  readonly peer: PeerClose;
  /** It was ended here, as nothing had come or gone for so long. */
  readonly stalledMs?: number;
}

/** What this side does in a channel, and who is told of it. */
export interface Part {
  readonly wish: Partial<Wish>;
  /** This side takes part from now on. */
  onBegun?(): void;
  /** Nothing has moved for a while. */
  onStill?(): void;
  onDone?(outcome: Outcome): void;
  /** It ends when nothing came or went for so long; 60 s. */
  readonly silentMs?: number;
  /** The peer's word that it is at work puts that off until nothing has moved for so long; 10 min. */
  readonly patienceMs?: number;
}

interface Channel {
  /** Resolves when there is room for more. */
  take(message: Uint8Array): Promise<void>;
  isAlive(): void;
  closed(outcome: PeerClose): void;
  /** Resolves when this side has ended, too, and who has to know does. */
  readonly over: Promise<void>;
}

export interface PeerConnectionOptions {
  readonly link: PeerLink;
  readonly store: VolumeStore;
  /** Its id. */
  readonly volume: string;
  /** Of the two sides one is the first: channels that it opens have odd numbers. */
  readonly isFirst: boolean;
  /** What this copy has now. */
  has(): string;
  /** What this copy holds, for a peer that asks. */
  holding(): Promise<Holding>;
  onHello(hello: PeerHello): void;
  /** A question or an answer told which records the peer has. */
  onHas(has: string): void;
  /** The peer told what it has. */
  onKnown(known: PeerKnown): void;
  /** The peer asks for this copy's tree, or answers. */
  onTree(tree: PeerTree): void;
  /** The peer began something: what this side does then, or why not. Throws what is wrong with that, which ends the connection. */
  onOpen(open: PeerOpen): Part | "busy" | "later";
}

/** A peer's copy of the volume, over one stream: only messages of exchanges go through it, and what each side is told to do stays there. */
export class PeerConnection {
  readonly #options: PeerConnectionOptions;
  readonly #channels = new Map<number, Channel>();
  /** For all frames but the messages of exchanges, which the Worker takes at its own pace. */
  readonly #budget = new TimeBudget();
  #last: number;
  #heard = 0;
  #isNew = false;
  /** Up to when what the peer opened is accounted for. */
  #opensMs = -Infinity;
  /** What the peer has closed ends here, too, before it begins anything else. */
  #ending: Promise<unknown> = Promise.resolve();
  #questions: HoldingQuestions | undefined;

  constructor(options: PeerConnectionOptions) {
    this.#options = options;
    this.#last = options.isFirst ? -1 : 0;
  }

  get isGone(): boolean {
    return this.#options.link.isClosed;
  }

  /** Undefined for a peer of a version that answers none. */
  get questions(): HoldingQuestions | undefined {
    return this.#questions;
  }

  /** Takes what the peer says until it is gone. Throws EINVAL for what no peer says. */
  async serve(): Promise<void> {
    const { link, volume } = this.#options;
    let isGreeted = false;
    link.sendJson(PEER.hello, 0, { protocol: PEER_PROTOCOL, volume, answers: true }).catch(() =>
      link.close()
    );
    try {
      for await (const frame of link.frames()) {
        if (isGreeted) await this.#take(frame);
        else {
          const hello = parseHello(frame, volume);
          this.#isNew = hello.isNew;
          if (hello.answers) this.#questions = this.#newQuestions();
          this.#options.onHello(hello);
          isGreeted = true;
        }
      }
    } finally {
      link.close();
      for (const channel of this.#channels.values()) channel.closed({ failed: "error" });
    }
  }

  /** A hint: it may be lost. */
  tell(known: PeerKnown): void {
    const { link } = this.#options;
    link.sendJson(PEER.known, 0, known).catch(() => link.close());
  }

  /** Asks for the peer's tree, or answers. */
  sendTree(tree: PeerTree): void {
    const { link } = this.#options;
    link.sendJson(PEER.tree, 0, tree).catch(() => link.close());
  }

  /** Begins an exchange: `open` says what the peer is to do. */
  async exchange(open: PeerOpen, part: Part): Promise<Outcome> {
    const channel = this.#last += 2;
    // Before anything that the peer answers.
    const sent = this.#options.link.sendJson(PEER.open, channel, open);
    sent.catch(() => this.close());
    return await this.#run(channel, part);
  }

  close(): void {
    this.#options.link.close();
  }

  #newQuestions(): HoldingQuestions {
    const { link, has, holding } = this.#options;
    return new HoldingQuestions({
      ask: (number) => void link.sendJson(PEER.question, 0, { number, has: has() }).catch(() => link.close()),
      answer: (answer) => link.sendJson(PEER.answer, 0, answer),
      own: holding,
    });
  }

  async #take(frame: PeerFrame): Promise<void> {
    const found = frame.kind === PEER.message && this.#channels.get(frame.channel);
    if (found) return await found.take(frame.payload);
    if (frame.kind === PEER.open) await this.#ending;
    if (!this.isGone) await this.#budget.spend(() => this.#takeControl(frame));
  }

  #takeControl(frame: PeerFrame): void {
    const { kind, channel } = frame;
    if (kind === PEER.known) return this.#options.onKnown(parseJson(knownSchema, frame));
    if (kind === PEER.tree) return this.#options.onTree(parseJson(treeSchema, frame));
    if (kind === PEER.open) return this.#opened(channel, parseJson(openSchema, frame));
    if (kind === PEER.question && this.#questions !== undefined) {
      const question = parseJson(questionSchema, frame);
      this.#options.onHas(question.has);
      return void this.#questions.heardQuestion(question).catch(() => this.close());
    }
    if (kind === PEER.answer && this.#questions !== undefined) {
      const answer = parseJson(answerSchema, frame);
      this.#questions.heardAnswer(answer);
      return this.#options.onHas(answer.has);
    }
    // Of one that has ended here something may still be under way.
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
    const { link, isFirst, onOpen } = this.#options;
    // To one that only takes a copy this side opens none.
    const isTheirs = this.#isNew || channel % 2 === (isFirst ? 0 : 1);
    if (!isTheirs || channel <= this.#heard || this.#channels.size >= CHANNELS_MAX) {
      throw new NineError(
        "EINVAL",
        `The peer opened channel ${channel} after ${this.#heard}; ${this.#channels.size} are open, and the limit is ${CHANNELS_MAX}`,
      );
    }
    this.#heard = channel;
    const part = this.#isTooOften() ? "busy" : onOpen(open);
    if (typeof part !== "string") return void this.#run(channel, part).catch(() => this.close());
    link.sendJson(PEER.close, channel, { failed: part } satisfies PeerClose).catch(() => link.close());
  }

  /** Each exchange costs this side more than the peer. */
  #isTooOften(): boolean {
    const nowMs = performance.now();
    const freeMs = Math.max(this.#opensMs, nowMs - OPENS_AT_ONCE / OPENS_PER_SEC * 1000);
    if (freeMs + 1000 / OPENS_PER_SEC > nowMs) return true;
    this.#opensMs = freeMs + 1000 / OPENS_PER_SEC;
    return false;
  }

  /** Carries this side's end of an exchange until both sides have ended. */
  async #run(channel: number, part: Part): Promise<Outcome> {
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
    { wish, onBegun, onStill, silentMs = SILENT_MS, patienceMs = PATIENCE_MS }: Part,
    over: Promise<void>,
  ): Promise<Outcome> {
    const { link, store, has } = this.#options;
    const closed = Promise.withResolvers<PeerClose>();
    const beginning = ExchangeDriver.begin(store, wish);
    // A store that never gets ready must not keep the channel, and the frames behind it, for ever.
    const givenUp = Promise.withResolvers<never>();
    const begun = Promise.race([beginning, givenUp.promise]);
    let stalledMs: number | undefined;
    let movedMs = performance.now();
    let [aliveMs, saidMs] = [movedMs, movedMs];
    let isStill = false;
    this.#channels.set(channel, {
      async take(message) {
        movedMs = performance.now();
        await (await begun.catch(() => undefined))?.take(message);
      },
      isAlive: () => void (aliveMs = Math.min(performance.now(), movedMs + patienceMs - silentMs)),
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
      if (nowMs - movedMs > STILL_MS && !isStill) {
        isStill = true;
        onStill?.();
      }
      if (wish.do === "fetch" || nowMs - saidMs < ALIVE_MS) return;
      saidMs = nowMs;
      link.send({ kind: PEER.alive, channel, payload: new Uint8Array() }).catch(() => {});
    }, WATCH_MS);
    // This side would wait for what never comes.
    closed.promise.then(({ failed }) => failed && end());
    let own: Told | undefined;
    try {
      const exchange = await begun;
      onBegun?.();
      for await (const payload of exchange.messages()) {
        await link.send({ kind: PEER.message, channel, payload });
        freePayload(payload);
        movedMs = saidMs = performance.now();
      }
      own = exchange.told;
      exchange.close();
    } catch (thrown) {
      // Why it was given up is told by the peer's outcome, or as a stall.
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

/** What the peer is told of how this side's part has ended: nothing in the words of this machine. */
function closeOf(told: Told | undefined, has: string): PeerClose {
  if (told === undefined || "failed" in told || "progress" in told) return { failed: "error" };
  if (!("ended" in told)) return { has };
  const { ended, next } = told;
  return { has, ...ended && { ended: { kind: ended.kind } }, ...next && { next } };
}
