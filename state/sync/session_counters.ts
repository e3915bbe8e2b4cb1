import type { Author } from "../tree/mod.ts";
import type { Chunks } from "./protocol/messages.ts";
import { type Moved, type Summary, zeroCounters } from "./outcome.ts";
import type { Refused } from "./protocol/refused.ts";

/** Collects a session's `Summary`. */
export class SessionCounters {
  readonly sent = zeroCounters();
  readonly received = zeroCounters();
  /** For each author, the first record that this replica refused, and the first that the peer refused. */
  readonly refused = new Map<Author, Refused>();
  readonly refusedByPeer = new Map<Author, Refused>();
  absent = 0;
  putOff = 0;
  toSend = 0;
  toReceive = 0;

  get summary(): Summary {
    const { sent, received, toSend, toReceive, absent, putOff } = this;
    const [refused, refusedByPeer] = [this.refused, this.refusedByPeer].map((list) => [...list.values()]);
    return { sent, received, toSend, toReceive, refused, refusedByPeer, absent, putOff };
  }
}

export function countMessage(moved: Moved, bytes: Uint8Array): void {
  moved.messages++;
  moved.bytes += bytes.length;
}

/** Counts only the chunks that have bytes. */
export function countChunks(moved: Moved, { chunks }: Chunks): void {
  for (const { bytes } of chunks) {
    if (!bytes) continue;
    moved.chunks++;
    moved.chunkBytes += bytes.length;
  }
}
