import type { Duplex } from "../../9p/mod.ts";
import { NineError } from "../../9p/mod.ts";
import type { Key } from "../membership/mod.ts";
import { TimeBudget } from "../../lib/time/time_budget.ts";
import { type Frame, FrameStream } from "../network/frame_stream.ts";
import type { StoredMembership } from "./stored_membership.ts";
import { MESSAGE_BYTES_MAX } from "./member_protocol.ts";

/** The frames of a `join` stream from a refused member: all its operations, then an end; and the same in return. */
export const REFUSAL = { operations: 5, end: 6 } as const;
/** How long either side may take for its next message. */
const MESSAGE_MS = 10_000;
/**
 * An unknown key may have joined while this node was away, and proves that by signed operations. Keys cost nothing to make,
 * so unknown ones are served one at a time, and share one time budget.
 */
const strangers = { isHeard: false, budget: new TimeBudget() };

/**
 * Sends all operations to a member that refuses this node, and receives the reason. This reunites two partitions that
 * removed each other's members, and tells a node that it was removed while away.
 */
export async function askWhyRefused(duplex: Duplex, kept: StoredMembership): Promise<void> {
  const stream = new FrameStream(duplex, MESSAGE_BYTES_MAX);
  try {
    for (const message of kept.tell()) await stream.send(REFUSAL.operations, message);
    await stream.send(REFUSAL.end, new Uint8Array());
    await take(stream, kept, await stream.next(AbortSignal.timeout(MESSAGE_MS)));
  } finally {
    stream.close();
  }
}

/** Answers why this node refuses that key. A removed member gets no operations from after its removal. */
export async function tellWhyRefused(
  stream: FrameStream,
  key: Key,
  kept: StoredMembership,
  first: Frame,
): Promise<void> {
  if (kept.membership.members.has(key)) await take(stream, kept, first);
  else {
    if (strangers.isHeard) throw new NineError("EAGAIN", "Another unknown node is being heard");
    strangers.isHeard = true;
    await take(stream, kept, first, strangers.budget).finally(() => strangers.isHeard = false);
  }
  for (const message of kept.operations.tellWhy(key)) await stream.send(REFUSAL.operations, message);
  await stream.send(REFUSAL.end, new Uint8Array());
  // The asking node closes the stream when it has read everything.
  await stream.next(AbortSignal.timeout(MESSAGE_MS)).catch(() => {});
}

/** Receives operations until the end frame. */
async function take(
  stream: FrameStream,
  kept: StoredMembership,
  { kind, payload }: Frame,
  budget = new TimeBudget(),
): Promise<void> {
  while (kind !== REFUSAL.end) {
    if (kind !== REFUSAL.operations) {
      throw new NineError("EPROTO", `A message of the unexpected kind ${kind}`);
    }
    await budget.spend(() => kept.receive(payload));
    ({ kind, payload } = await stream.next(AbortSignal.timeout(MESSAGE_MS)));
  }
}
