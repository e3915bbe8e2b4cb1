import { Errno, errnoOf, type User } from "../../9p/mod.ts";
import { Slots } from "../../lib/async/slots.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";
import type { Dispatcher } from "../base/scheduler/mod.ts";

/** Counts bytes as one request, and returns how long the connection must then rest, ms. */
export type Meter = (bytes: number) => number;

const CHECKS_AT_ONCE = 16;

/** The quotas and policies that would hold for reads and writes of a conversation's `data`. */
export class Terms {
  readonly #checks = new Slots(CHECKS_AT_ONCE);

  constructor(readonly node: ServiceContext, readonly dispatcher: Dispatcher) {}

  meter({ name }: User): Meter {
    const share = this.dispatcher.shareOf(this.dispatcher.accounts.of(name));
    return (bytes) => {
      share.account.requests++;
      share.account.bytes += bytes;
      if (!share.isLimited) return 0;
      const nowMs = performance.now();
      share.requests?.take(1, nowMs);
      share.bandwidth?.take(bytes, nowMs);
      return Math.max(...[share.requests, share.bandwidth].map((rate) => rate?.dueMs(0, nowMs) ?? 0)) - nowMs;
    };
  }

  /** Calls `onDenied` if a new policy closes the file to the user. Returns the function that ends the watch. */
  watch(user: User, path: string, onDenied: () => void): () => void {
    const { namespace, policies, call } = this.node;
    return policies.changed.subscribe(async () => {
      const release = await this.#checks.take();
      try {
        const file = await namespace.walkPath(path, call);
        for (const action of ["read", "write"] as const) {
          namespace.checkRules(file, action, { ...call, user });
        }
      } catch (thrown) {
        if (errnoOf(thrown) === Errno.EACCES) onDenied();
      }
      release();
    });
  }
}
