import type { Duplex } from "../../9p/mod.ts";
import { NineError } from "../../9p/mod.ts";
import type { Key } from "../member/mod.ts";
import { TimeBudget } from "../../lib/time_budget.ts";
import { FrameStream } from "./frame_stream.ts";
import type { KeptMembership } from "./kept_membership.ts";
import { MESSAGE_BYTES_MAX } from "./member_protocol.ts";

/** What goes over a stream of the kind `join` from somebody who takes itself for a member: all it knows, then an end; and the same back. */
export const REFUSAL = { operations: 5, end: 6 } as const;
/** How long either side may take for its next message, ms. */
const MESSAGE_MS = 10_000;
/**
 * An unknown key may have joined while this node was away, and proves it by signed operations. Keys cost nothing, so they
 * are heard one at a time, and share one budget.
 */
const strangers = { isHeard: false, budget: new TimeBudget() };

/**
 * Tells a member all that this node knows of the mesh, as it does not let this node in, and hears why. So two parts of a mesh that removed each other's members become one again, and who was removed while away
 * hears of it.
 */
export async function askWhyRefused(duplex: Duplex, kept: KeptMembership): Promise<void> {
  const stream = new FrameStream(duplex, MESSAGE_BYTES_MAX);
  try {
    for (const message of kept.tell()) await stream.send(REFUSAL.operations, message);
    await stream.send(REFUSAL.end, new Uint8Array());
    const { kind, payload } = await stream.next(AbortSignal.timeout(MESSAGE_MS));
    await take(stream, kept, kind, payload);
  } finally {
    stream.close();
  }
}

/** Answers why this node does not connect with that key: who was removed hears of nothing later. */
export async function tellWhyRefused(
  stream: FrameStream,
  key: Key,
  kept: KeptMembership,
  first: { readonly kind: number; readonly payload: Uint8Array },
): Promise<void> {
  if (kept.membership.members.has(key)) await take(stream, kept, first.kind, first.payload);
  else {
    if (strangers.isHeard) throw new NineError("EAGAIN", "Another unknown node is being heard");
    strangers.isHeard = true;
    await take(stream, kept, first.kind, first.payload, strangers.budget).finally(() =>
      strangers.isHeard = false
    );
  }
  for (const message of kept.tellWhy(key)) await stream.send(REFUSAL.operations, message);
  await stream.send(REFUSAL.end, new Uint8Array());
  // It closes when it has read everything.
  await stream.next(AbortSignal.timeout(MESSAGE_MS)).catch(() => {});
}

/** Takes operations until the end of them. */
async function take(
  stream: FrameStream,
  kept: KeptMembership,
  kind: number,
  payload: Uint8Array,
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
