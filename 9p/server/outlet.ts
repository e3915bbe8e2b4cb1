import type { Pages } from "../../lib/pages/page.ts";
import type { GateClient } from "./accounts.ts";
import type { Replies } from "./replies.ts";

/** The connection as its session sees it: a buffer for replies, and the memory budget for them. */
export interface Outlet extends GateClient {
  readonly out: Replies;
  /** The memory that is shared with the client, if any is. */
  readonly pages?: Pages | undefined;
  /** Whether the data of a reply may be lent now. */
  readonly canLend: boolean;
  /** Schedules sending, for a reply that was written after `receive` had returned. */
  kick(): void;
  /** Reserves memory for the next reply's data. Returns less than `wanted` if the shared budget is short. */
  room(wanted: number): number;
  /** Keeps `count` bytes of the last reservation, and returns the rest to the budget. */
  roomUsed(count: number): void;
  /** Takes over the last reservation for a later reply. Returns the bytes that the caller must give back. */
  holdRoom(): number;
}
