import { canSupply, type Held } from "../../../../lib/contents/mod.ts";
import type { VolumeStore } from "../../../../state/volume/mod.ts";
import { NineError } from "../../../../os/mod.ts";
import type { ConnectedPeers } from "../connected_peers.ts";
import type { Holders } from "./holders.ts";
import { type Holding, type Traits, VECTOR_MAX } from "../wire/peer_frames.ts";
import type { HoldingQuestions } from "../wire/holding_questions.ts";
import { pause, within } from "../../../../lib/async/pause.ts";
import { realClock } from "../../../../lib/time/real_clock.ts";
import { type FolderFacts, type FolderSummary, type Gap, summarize } from "../../../../lib/stages/mod.ts";
import { catchUp } from "./catch_up.ts";
import { PeerChoices } from "./peer_choices.ts";
import { OwnHolding } from "./own_holding.ts";
import { type PeerState, peerStates } from "./peer_states.ts";

/** How long a status waits for the index and for the answers of peers. */
const SURVEY_MS = 1500;
/** How long a command that would evict contents waits for a peer's answer. */
const KEPT_MS = 10_000;
/** How long the events of a merge are waited for. */
const EVENTS_MS = 400;
const LOOK_MS = 10;
/** The most holders that a survey dials at once. */
const DIALS_MAX = 16;

export interface SurveyOptions {
  readonly store: VolumeStore;
  readonly met: ConnectedPeers;
  readonly holders: Holders;
  readonly folders?: () => Promise<FolderFacts[]>;
  /** Contents here were found to be damaged, and are not healed yet. */
  isDamaged(): boolean;
  /** An authority has another tree for the same records. */
  isDenied(): boolean;
}

/** Finds out which contents this replica and the other holders have. */
export class Survey {
  readonly own: OwnHolding;
  readonly choices: PeerChoices;
  readonly #options: SurveyOptions;
  /** The number of commands that are about to evict or delete the contents here. */
  #leaving = 0;
  #hasAllInFolders = false;
  /** The last look at the folders here, and the heads before it. */
  #folders: { readonly summary: FolderSummary; readonly has: string } | undefined;

  constructor(options: SurveyOptions) {
    this.#options = options;
    this.own = new OwnHolding(options.store);
    this.choices = new PeerChoices(options.store.folder);
  }

  /** This replica's holding, as of the last `run`. */
  get holding(): Holding {
    const { isDamaged, isDenied } = this.#options;
    const own = this.own.now();
    const folders = this.#folders?.has === own.has
      ? this.#folders.summary
      : outdated(this.#folders?.summary, "behind");
    const bound = own.isBounded && {
      needsWholeCopy: this.#options.store.cache.settings.vault === undefined,
      hasAllInFolders: this.#hasAllInFolders,
    };
    const { thin } = this.#options.store;
    const isAway = thin.isOn && (thin.away().length > 0 || folders?.gaps.includes("missing"));
    const lacksFiles = isAway || !!own.missing?.files && !folders?.gaps.includes("behind");
    return {
      ...own,
      ...own.isThin && { lacksFiles },
      ...folders && { folders },
      ...bound,
      ...(isDamaged() || isDenied() || isAway) && { hasAll: false },
    };
  }

  get traits(): Traits {
    const { thin, cache } = this.#options.store;
    if (this.own.isClosed || !thin.isOn && !cache.isBounded) return {};
    const { isThin, lacksFiles, needsWholeCopy } = this.holding;
    return { isThin, lacksFiles, needsWholeCopy };
  }

  /** The state of each connected peer, by its answer to the last `run`. */
  peers(): PeerState[] {
    const { met, isDenied } = this.#options;
    if (this.own.isClosed) return [];
    // If this tree is wrong, a peer's holding says nothing about its files.
    return peerStates(
      this.holding,
      met.facts().map((one) => {
        const { peer, has, holding } = one;
        if (isDenied() || !holding) return { ...one, holding: undefined };
        const isLate = (met.find(peer.key)?.connections.at(-1)?.questions.waitedMs ?? 0) > SURVEY_MS / 2;
        if (!isLate && holding.has === has) return one;
        return {
          ...one,
          holding: { ...holding, folders: outdated(holding.folders, isLate ? "unknown" : "behind") },
        };
      }),
    );
  }

  /**
   * Counts the contents here and asks the peers for theirs. Does not wait long, and not again for a peer that is late.
   * `isPassive`: asks only the peers that have an open stream.
   */
  async run(isPassive = false): Promise<void> {
    const { holders, met } = this.#options;
    const keys = holders.sources().filter((key) =>
      isPassive
        ? met.find(key)?.connections.at(-1)?.isGone === false
        : holders.dials.waitedMs(key) < SURVEY_MS
    );
    await Promise.all([
      within(SURVEY_MS, this.own.count()),
      this.#lookAtFolders(),
      this.#askUntil(keys, SURVEY_MS, async (questions) => {
        if (questions.waitedMs < SURVEY_MS) await questions.ask();
        return false;
      }),
    ]);
  }

  /** Answers a peer's question. */
  async answer(): Promise<Holding> {
    await this.#lookAtFolders();
    await this.own.count();
    if (this.own.isClosed) throw new NineError("EBADF", "The copy was closed");
    const { index, log } = this.#options.store;
    const vector = index.authors().map(({ author, number }): [string, number] => [author, number]);
    return {
      ...this.holding,
      log: { taken: log.last, passed: index.applied },
      ...vector.length <= VECTOR_MAX && { vector },
      ...this.#leaving > 0 && { hasAll: false },
    };
  }

  /** Waits for the changes that the holders that are there have now. Returns the stages that failed, or are unknown. */
  async catchUp(signal: AbortSignal): Promise<Gap[]> {
    const { met, holders } = this.#options;
    const peers = holders.sources().flatMap((key) => holders.get(key) ?? met.find(key)?.peer ?? []).values();
    const gaps: Gap[] = [];
    await Promise.all(Array.from({ length: DIALS_MAX }, async () => {
      for (const peer of peers) gaps.push(...await catchUp(this.#options, peer, realClock(signal)));
    }));
    await this.#merged();
    return gaps;
  }

  /** The index can show a merge a moment before the folders hear of it. */
  async #merged(): Promise<void> {
    for (let ms = 0; this.#options.store.isAhead && ms < EVENTS_MS; ms += LOOK_MS) await pause(LOOK_MS);
  }

  async #lookAtFolders(): Promise<void> {
    if (this.own.isClosed) return;
    const { store, folders } = this.#options;
    const has = store.index.heads();
    if (this.#folders?.summary.count !== 0) await this.#merged();
    this.#folders = { has, summary: summarize(await folders?.() ?? []) };
    this.#hasAllInFolders = store.cache.isBounded && await store.syncedFolders.haveAll(SURVEY_MS / 8);
  }

  /**
   * Calls `act` if a peer has all changes and all current contents of this replica, and returns whether it did. Meanwhile
   * peers are told that this replica is incomplete, so two replicas never evict their contents for each other.
   * `needsWhole`: a peer that only happens to have all contents now does not count.
   */
  async ifKeptElsewhere(act: () => Promise<void>, needsWhole = false): Promise<boolean> {
    if (this.own.isClosed) return false;
    this.#leaving++;
    try {
      const { store } = this.#options;
      await within(SURVEY_MS, Promise.resolve(store.lag()));
      const answers: Holding[] = [];
      const need = needsWhole ? "history" : "current files";
      const isKept = (one: Holding) =>
        !this.own.isClosed && canSupply({ holds: heldByAnswer(one, store.index.heads()) }, need);
      await this.#askUntil(this.#options.holders.sources(), KEPT_MS, async (questions) => {
        const answer = await questions.askAnew();
        answers.push(answer);
        return isKept(answer);
      });
      if (this.own.isClosed || store.log.last > store.index.applied) return false;
      if (this.holding.unsent.files > 0 || !answers.some(isKept)) return false;
      await act();
      return true;
    } finally {
      this.#leaving--;
    }
  }

  /** Asks these holders until one `ask` returns true, all have answered or taken no stream, or the time is up. */
  async #askUntil(
    keys: readonly string[],
    ms: number,
    ask: (questions: HoldingQuestions) => Promise<boolean>,
  ): Promise<void> {
    const { met, holders } = this.#options;
    const enough = Promise.withResolvers<void>();
    const answers: Promise<unknown>[] = [];
    const isOpen = (key: string) => (met.find(key)?.connections.length ?? 0) > 0;
    const open = keys.filter(isOpen);
    const closed = keys.filter((key) => !isOpen(key));
    const askEach = async (left: string[]) => {
      for (let key = left.shift(); key !== undefined; key = left.shift()) {
        await holders.reach(key);
        const questions = met.find(key)?.connections.at(-1)?.questions;
        if (questions) answers.push(ask(questions).then((isEnough) => isEnough && enough.resolve()));
      }
    };
    const lanes = [askEach(open), ...Array.from({ length: DIALS_MAX }, () => askEach(closed))];
    await within(ms, Promise.race([enough.promise, Promise.all(lanes).then(() => Promise.all(answers))]));
    closed.length = 0;
  }
}

/** A summary from before the last change cannot say that the folders are in sync. */
function outdated(summary: FolderSummary | undefined, state: Gap["state"]): FolderSummary | undefined {
  return summary?.count && summary.gaps.length === 0 ? { ...summary, gaps: [state] } : summary;
}

/** How much of the changes up to `heads` a peer holds, according to its latest answer. */
function heldByAnswer({ has, hasAll, contents, isThin, folders }: Holding, heads: string): Held {
  // A thin folder with unread changes may have lost files that its volume still counts on.
  const isUnsure = isThin && folders?.gaps.some((gap) => gap === "behind" || gap === "unknown");
  if (!hasAll || isUnsure || has !== heads) return "lacking";
  return contents === "whole" ? "whole" : isThin ? "thin" : "cached";
}
