import { Serial } from "../../../lib/async/serial.ts";
import type { OperationId } from "../../membership/mod.ts";
import { reasonOf } from "../../../os/mod.ts";
import type { ContentsChoice } from "../../../state/worker/mod.ts";

/** A shared volume of which this node is to have a replica. */
export interface Subscription {
  /** Its name in the mesh. */
  readonly volume: string;
  /** Its name here, if that differs. */
  readonly as?: string;
  readonly at?: string;
  readonly contents?: ContentsChoice;
  readonly paused?: boolean;
  readonly receiveOnly?: boolean;
}

/** The settings of a subscription that commands change later. */
export type SubscriptionSettings = Pick<Subscription, "contents" | "paused" | "receiveOnly">;

export interface DeclaredSubscriptionsOptions {
  /** The id of the share with that name. Throws if there is none. */
  shareOf(volume: string): OperationId;
  /** Subscribes, or adapts the replica that is here. Throws if that is not possible yet. */
  fulfil(subscription: Subscription): Promise<void>;
}

/**
 * The key `subscriptions` of lux9.yaml. A declaration waits until the mesh shares its volume with this node. It is fulfilled
 * once for each share, so it does not undo an `unsubscribe` that has not edited the file yet.
 */
export class DeclaredSubscriptions {
  readonly #options: DeclaredSubscriptionsOptions;
  #declared = new Map<string, { subscription: Subscription; fulfilledFor?: OperationId; reason?: string }>();
  readonly #turn = new Serial();
  #isDue = false;

  constructor(options: DeclaredSubscriptionsOptions) {
    this.#options = options;
  }

  /** The declarations that could not be fulfilled so far. */
  get waiting(): { volume: string; reason: string }[] {
    return [...this.#declared.values()].flatMap(({ subscription: { volume }, reason }) =>
      reason === undefined ? [] : [{ volume, reason }]
    );
  }

  set(subscriptions: readonly Subscription[]): void {
    this.#declared = new Map(subscriptions.map((subscription) => {
      const key = JSON.stringify(subscription);
      return [key, this.#declared.get(key) ?? { subscription }];
    }));
    this.retry();
  }

  /** Tries all unfulfilled declarations in the background, one at a time. */
  retry(): void {
    if (this.#isDue || this.#declared.size === 0) return;
    this.#isDue = true;
    this.#turn.run(async () => {
      this.#isDue = false;
      for (const [key, entry] of this.#declared) {
        try {
          const share = this.#options.shareOf(entry.subscription.volume);
          // The share may have ended for a while.
          if (entry.fulfilledFor === share) entry.reason = undefined;
          if (entry.fulfilledFor === share || !this.#declared.has(key)) continue;
          await this.#options.fulfil(entry.subscription);
          entry.fulfilledFor = share;
          entry.reason = undefined;
        } catch (thrown) {
          entry.reason = reasonOf(thrown);
        }
      }
    });
  }
}
