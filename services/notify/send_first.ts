import type { Notice } from "./alerts.ts";
import { Refusal } from "./deliver.ts";
import { type Message, standInsFor } from "./message.ts";

export interface Outlet {
  /** A message for as many of the first notices as the channel is known to take. */
  messageOf(notices: readonly Notice[]): Message;
  send(message: Message): Promise<void>;
}

/** Before this many failed rounds, a refusal may be a passing failure, and costs no notice its words or its place. */
const FAILURES_MIN = 2;

/**
 * One round of delivery. Returns the notices that leave the queue, or throws if none does.
 *
 * A failing command does not say whether the message or the channel is at fault. So each round begins with the whole message,
 * and a notice is given up only if the channel has just taken another one.
 */
export async function sendFirst(
  queue: readonly Notice[],
  outlet: Outlet,
  failures: number,
): Promise<{ sent: Notice[]; dropped: Notice[] }> {
  const isLasting = failures >= FAILURES_MIN;
  const first = await sendShrinking(queue, outlet, isLasting);
  if (!(first instanceof Refusal)) return { sent: first, dropped: [] };
  // The last stand-in is the same for all notices of one kind, so only another kind can get through.
  const next = queue.findIndex(({ event }) => event !== queue[0].event);
  if (!isLasting || next < 0) throw first;
  const later = await sendShrinking(queue.slice(next), outlet, true);
  if (later instanceof Refusal) throw first;
  // The channel may have recovered just now. If it cannot be reached, the next round reports that.
  const again = await sendShrinking(queue, outlet, true).catch(() => []);
  return again instanceof Refusal
    ? { sent: later, dropped: queue.slice(0, next) }
    : { sent: [...again, ...later], dropped: [] };
}

/** Halves the message after each refusal. Returns the notices that were sent, or the refusal of the first one alone. */
async function sendShrinking(
  queue: readonly Notice[],
  outlet: Outlet,
  usesStandIns: boolean,
): Promise<Notice[] | Refusal> {
  const message = outlet.messageOf(queue);
  const refusal = await refusalOf(outlet.send(message));
  if (!refusal) return queue.slice(0, message.count);
  if (message.count > 1) {
    return await sendShrinking(queue.slice(0, Math.floor(message.count / 2)), outlet, usesStandIns);
  }
  for (const standIn of usesStandIns ? standInsFor(message) : []) {
    if (!await refusalOf(outlet.send(standIn))) return [queue[0]];
  }
  return refusal;
}

async function refusalOf(sending: Promise<void>): Promise<Refusal | undefined> {
  try {
    await sending;
  } catch (thrown) {
    if (thrown instanceof Refusal) return thrown;
    throw thrown;
  }
}
