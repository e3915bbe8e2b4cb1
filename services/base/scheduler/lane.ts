import type { Job } from "../../../9p/mod.ts";
import type { Rate } from "../../../lib/time/rate.ts";
import type { SessionQueue } from "./session_queue.ts";
import type { Share } from "./share.ts";

/** The held requests of one user on one connection. They start in order. */
export class Lane {
  readonly jobs: Job[] = [];
  /**
   * Its first job waits for a limit (`throttled`), for its turn (`ready`), or for the client to read earlier replies
   * (`blocked`). `idle` while it has no job, and while one is being started.
   */
  state: "idle" | "throttled" | "ready" | "blocked" = "idle";
  /** When it became `throttled`. */
  sinceMs = 0;
  /** The bandwidth that its first job has paid in advance. */
  paid: Payment | undefined;

  constructor(readonly share: Share, readonly queue: SessionQueue) {}
}

export interface Payment {
  readonly rate: Rate;
  readonly bytes: number;
}
