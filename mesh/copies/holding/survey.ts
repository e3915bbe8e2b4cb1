import type { VolumeStore } from "../../../state/volume/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { ConnectedPeers } from "../connected_peers.ts";
import type { Holding } from "../wire/peer_frames.ts";
import { within } from "../../../lib/pause.ts";
import { OwnHolding } from "./own_holding.ts";
import { type PeerState, peerStates } from "./peer_states.ts";

/** How long a status waits for the index and for the answers of peers. */
const SURVEY_MS = 1500;
/** How long a command that would evict contents waits for a peer's answer. */
const KEPT_MS = 10_000;

export interface SurveyOptions {
  readonly store: VolumeStore;
  readonly met: ConnectedPeers;
  /** Contents here were found to be damaged, and are not healed yet. */
  isDamaged(): boolean;
  /** An authority has another tree for the same records. */
  isDenied(): boolean;
}

/** Finds out which contents this replica and its connected peers have. */
export class Survey {
  readonly own: OwnHolding;
  readonly #options: SurveyOptions;
  /** The number of commands that are about to evict or delete the contents here. */
  #leaving = 0;

  constructor(options: SurveyOptions) {
    this.#options = options;
    this.own = new OwnHolding(options.store);
  }

  /** This replica's holding, as of the last `run`. */
  get holding(): Holding {
    const { isDamaged, isDenied } = this.#options;
    return { ...this.own.now(), ...(isDamaged() || isDenied()) && { hasAll: false } };
  }

  /** The state of each connected peer, by its answer to the last `run`. */
  peers(): PeerState[] {
    const { met, isDenied } = this.#options;
    if (this.own.isClosed) return [];
    // If this tree is wrong, a peer's holding says nothing about its files.
    return peerStates(
      this.holding,
      met.facts().map((one) => isDenied() ? { ...one, holding: undefined } : one),
    );
  }

  /** Counts the contents here and asks the peers for theirs. Does not wait long, and not again for a peer that is late. */
  async run(): Promise<void> {
    const answers = this.#questions.map((one) => one.waitedMs < SURVEY_MS ? one.ask() : undefined);
    await within(SURVEY_MS, Promise.all([this.own.count(), ...answers]));
  }

  /** Answers a peer's question. */
  async answer(): Promise<Holding> {
    await this.own.count();
    if (this.own.isClosed) throw new NineError("EBADF", "The copy was closed");
    return { ...this.holding, ...this.#leaving > 0 && { hasAll: false } };
  }

  /**
   * Calls `act` if a peer has all changes and all current contents of this replica, and returns whether it did. Meanwhile
   * peers are told that this replica is incomplete, so two replicas never evict their contents for each other.
   */
  async ifKeptElsewhere(act: () => Promise<void>): Promise<boolean> {
    if (this.own.isClosed) return false;
    this.#leaving++;
    try {
      const { store } = this.#options;
      await within(SURVEY_MS, Promise.resolve(store.lag()));
      const answers = await Promise.all(this.#questions.map((one) => within(KEPT_MS, one.askAnew())));
      if (this.own.isClosed || store.log.last > store.index.applied) return false;
      const { has, unsent } = this.holding;
      if (unsent.files > 0 || !answers.some((answer) => answer?.hasAll && answer.has === has)) return false;
      await act();
      return true;
    } finally {
      this.#leaving--;
    }
  }

  get #questions() {
    return [...this.#options.met].flatMap(({ connections }) => connections.at(-1)?.questions ?? []);
  }
}
