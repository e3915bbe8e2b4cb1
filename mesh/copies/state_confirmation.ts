import type { VolumeStore } from "../../state/volume/mod.ts";
import type { PeerTree } from "./wire/peer_frames.ts";
import { type TreeDigest, treeDigest } from "./tree_digest.ts";
import { readUnconfirmed, type Unconfirmed, writeUnconfirmed } from "./unconfirmed.ts";

/** A peer is asked no more often than this: the whole tree is looked through. */
const ASK_MS = 10_000;
/** And answered: two clocks do not go alike. */
const ANSWER_MS = 5000;

export interface StateConfirmationOptions {
  readonly store: VolumeStore;
  /** Called some time after a peer was asked: where it did not answer, `equal` asks again. */
  onAgain(): void;
  /** Told that a member whose word counts has something else than a state that was taken from another one. */
  onDenied(unconfirmed: Unconfirmed): void;
}

/** Another copy as far as it is asked for its tree, or asks. */
export interface AskedPeer {
  readonly name: string;
  send(tree: PeerTree): void;
}

/** Holds a state that was taken from a member whose word does not count for all against what one has whose word does. */
export class StateConfirmation implements Disposable {
  readonly #options: StateConfirmationOptions;
  readonly #askedMs = new WeakMap<AskedPeer, number>();
  readonly #answeredMs = new WeakMap<AskedPeer, number>();
  #unconfirmed: Unconfirmed | undefined;
  #own: Promise<TreeDigest> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: StateConfirmationOptions) {
    this.#options = options;
    this.#unconfirmed = readUnconfirmed(options.store.folder);
  }

  get unconfirmed(): Unconfirmed | undefined {
    return this.#unconfirmed;
  }

  /** A state was taken from that member. */
  took(from: string): void {
    this.#note({ from, sinceMs: Date.now() });
  }

  /** Both have the same records: somebody whose word counts is asked what it shows of them. `has`: these. */
  equal(peer: AskedPeer, has: string): void {
    const nowMs = performance.now();
    const isAsked = nowMs < (this.#askedMs.get(peer) ?? -Infinity) + ASK_MS;
    if (this.#unconfirmed === undefined || this.#unconfirmed.deniedBy !== undefined || isAsked) return;
    this.#askedMs.set(peer, nowMs);
    peer.send({ has });
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#options.onAgain(), ASK_MS);
    Deno.unrefTimer(this.#timer as unknown as number);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }

  /** A peer asks, or has answered. `counts`: whether its word does. */
  async heard(peer: AskedPeer, { has, tree }: PeerTree, counts: boolean): Promise<void> {
    const nowMs = performance.now();
    if (tree === undefined) {
      const isAnswered = nowMs < (this.#answeredMs.get(peer) ?? -Infinity) + ANSWER_MS;
      if (isAnswered || this.#options.store.index.heads() !== has) return;
      this.#answeredMs.set(peer, nowMs);
      const own = await this.#look();
      if (own.has === has) peer.send(own);
      return;
    }
    if (!counts || this.#unconfirmed === undefined || !this.#askedMs.has(peer)) return;
    const own = await this.#look();
    // Something has changed meanwhile: it is asked again when both are one.
    if (this.#unconfirmed === undefined) return;
    if (own.has !== has) return;
    if (own.tree === tree) return this.#note(undefined);
    const denied = { ...this.#unconfirmed, deniedBy: peer.name };
    this.#note(denied);
    this.#options.onDenied(denied);
  }

  /** At once for all who ask for it. */
  #look(): Promise<TreeDigest> {
    return this.#own ??= treeDigest(this.#options.store).finally(() => this.#own = undefined);
  }

  #note(unconfirmed: Unconfirmed | undefined): void {
    this.#unconfirmed = unconfirmed;
    writeUnconfirmed(this.#options.store.folder, unconfirmed);
  }
}
