import type { Duplex } from "../../../9p/mod.ts";
import type { Subscribers } from "../../../os/mod.ts";

/** A stream to a proven key, direct or relayed. */
export interface MemberStream extends Duplex {
  /** The other end's address, `tcp!host!port`, or "relayed". */
  readonly address: string;
  readonly isRelayed: boolean;
  readonly isClosed: boolean;
  /** TCP has ended in order and TLS has not, as when the process at the other end is killed. */
  readonly isOrphaned?: boolean;
  /** When a byte last came, by performance.now(). */
  readonly heardAt: number;
  /** Emitted once, when either end has closed the stream. */
  readonly closed: Subscribers;
}
