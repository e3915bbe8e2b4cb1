import type { VolumeStore } from "../../../state/volume/mod.ts";
import type { PeerTree } from "./wire/peer_frames.ts";
import { type TreeDigest, treeDigest } from "./tree_digest.ts";
import { readUnconfirmed, type Unconfirmed, writeUnconfirmed } from "./unconfirmed.ts";

/** The shortest interval between requests to one peer: a digest walks the whole tree. */
const ASK_MS = 10_000;
/** The shortest interval between answers to one peer. It is below ASK_MS to allow for clock drift. */
const ANSWER_MS = 5000;

export interface StateConfirmationOptions {
  readonly store: VolumeStore;
  /** Called ASK_MS after a request, so that `equal` can repeat one that got no answer. */
  onAgain(): void;
  /** Called if an authority's tree differs from the unconfirmed state. */
  onDenied(unconfirmed: Unconfirmed): void;
}

/** A peer with which digests of the tree are exchanged. */
export interface AskedPeer {
  readonly name: string;
  send(tree: PeerTree): void;
}

/**
 * A state transfer from an ordinary member could be forged. This compares the resulting tree with an authority's tree: the
 * sharer or an admin.
 */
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

  /** Notes a state transfer from that member, who is no authority. */
  took(from: string): void {
    this.#note({ from, sinceMs: Date.now() });
  }

  /** An authority has the same heads, `has`, as this replica: asks for the digest of its tree if the state is unconfirmed. */
  equal(peer: AskedPeer, has: string): void {
    const nowMs = performance.now();
    const isAsked = nowMs < (this.#askedMs.get(peer) ?? -Infinity) + ASK_MS;
    if (this.#unconfirmed === undefined || this.#unconfirmed.deniedBy !== undefined || isAsked) return;
    this.#askedMs.set(peer, nowMs);
    peer.send({ has });
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#options.onAgain(), ASK_MS).unref();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }

  /** Handles a peer's request or answer. `counts`: the peer is an authority. */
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
    // If anything changed meanwhile, the peer is asked again when the heads are equal.
    if (this.#unconfirmed === undefined) return;
    if (own.has !== has) return;
    if (own.tree === tree) return this.#note(undefined);
    const denied = { ...this.#unconfirmed, deniedBy: peer.name };
    this.#note(denied);
    this.#options.onDenied(denied);
  }

  /** Concurrent callers share one digest. */
  #look(): Promise<TreeDigest> {
    return this.#own ??= treeDigest(this.#options.store).finally(() => this.#own = undefined);
  }

  #note(unconfirmed: Unconfirmed | undefined): void {
    this.#unconfirmed = unconfirmed;
    writeUnconfirmed(this.#options.store.folder, unconfirmed);
  }
}
