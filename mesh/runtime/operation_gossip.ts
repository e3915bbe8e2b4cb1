import { Buffer } from "node:buffer";
import { TimeBudget } from "../../lib/time/time_budget.ts";
import type { Key, Operation } from "../membership/mod.ts";
import type { Gossip, Verdict } from "../network/connections/mod.ts";
import type { StoredMembership } from "./stored_membership.ts";

/** A message is the bytes of one operation (docs/design/protocols.md). */
const TOPIC = "operations";
/** How many of the latest operations are still forwarded. A replay of an older one is not. */
const RECENT_MAX = 64;

export interface OperationGossipOptions {
  readonly kept: StoredMembership;
  readonly gossip: Gossip;
  /** Called when a message could not be used, so that a comparison brings it. */
  onMissed(): void;
  onError(key: Key, reason: string): void;
}

/** Spreads new operations of the mesh by gossip, and checks those of others before they are forwarded. */
export class OperationGossip {
  readonly #options: OperationGossipOptions;
  /** An operation often comes by a member stream first, and its gossip has to go on all the same. */
  #recent: readonly Uint8Array[] = [];
  readonly #budget = new TimeBudget();
  #isOverBudget = false;

  constructor(options: OperationGossipOptions) {
    this.#options = options;
    options.gossip.subscribe(TOPIC, { validate: (bytes, from) => this.#validate(bytes, from) });
    options.kept.added.subscribe((added, isOwn) => {
      this.#recent = this.#recent.concat(added.map(({ bytes }) => bytes)).slice(-RECENT_MAX);
      if (isOwn) this.publish(added);
    });
  }

  publish(operations: readonly Operation[]): void {
    for (const { bytes } of operations) this.#options.gossip.publish(TOPIC, bytes);
  }

  #validate(bytes: Uint8Array, from: Key): Verdict {
    const { kept, onMissed, onError } = this.#options;
    if (this.#isRecent(bytes)) return "accept";
    let refused: readonly string[] = [];
    if (!this.#isOverBudget) {
      const paying = this.#budget.spend(() => ({ refused } = kept.receiveOne(bytes)));
      this.#isOverBudget = paying !== undefined;
      paying?.then(() => this.#isOverBudget = false);
    }
    if (this.#isRecent(bytes)) return "accept";
    if (refused.length === 0) {
      onMissed();
      return "ignore";
    }
    onError(from, refused[0]);
    return "reject";
  }

  #isRecent(bytes: Uint8Array): boolean {
    return this.#recent.some((recent) => Buffer.compare(recent, bytes) === 0);
  }
}
