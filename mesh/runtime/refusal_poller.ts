import type { Duplex } from "../../9p/mod.ts";
import type { Key } from "../membership/mod.ts";
import type { Peer } from "../network/connections/mod.ts";
import { askWhyRefused } from "./refusal.ts";
import type { StoredMembership } from "./stored_membership.ts";

/** The interval at which this node asks a member why it is refused. */
const ASK_MS = 10_000;

export interface RefusalPollerOptions {
  readonly kept: StoredMembership;
  /** Opens a `join` stream, which a member also accepts from a node that it refuses. */
  connect(key: Key): Promise<Duplex>;
}

/**
 * Keeps asking the members that refuse this node for their reason. Such a member may lack the operation that
 * admitted this node, or know of its removal.
 */
export class RefusalPoller {
  readonly #options: RefusalPollerOptions;
  readonly #askedMs = new Map<Key, number>();

  constructor(options: RefusalPollerOptions) {
    this.#options = options;
  }

  /** Asks the refusing peers that are due. Never throws. */
  async poll(peers: readonly Peer[]): Promise<void> {
    const { kept, connect } = this.#options;
    for (const { key, isRefused } of peers) {
      if (!isRefused || performance.now() < (this.#askedMs.get(key) ?? -Infinity) + ASK_MS) continue;
      this.#askedMs.set(key, performance.now());
      try {
        await askWhyRefused(await connect(key), kept);
      } catch {
        // It is asked again after ASK_MS.
      }
    }
  }
}
