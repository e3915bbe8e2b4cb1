import type { Outcome } from "./wire/peer_connection.ts";

/** Whether both sides finished, and need no further step. */
export function isDone({ own, peer }: Outcome): boolean {
  return own !== undefined && "ended" in own && own.ended?.kind === "done" && own.next === undefined &&
    peer.failed === undefined && peer.next === undefined;
}

/** Why an exchange failed, for the user; undefined if it finished, or only needs another step. */
export function whyNotDone({ own, peer, stalledMs }: Outcome): string | undefined {
  if (stalledMs !== undefined) {
    return `The exchange made no progress for ${Math.round(stalledMs / 1000)} s: it is started again`;
  }
  if (own !== undefined && "failed" in own) return own.failed;
  if (own !== undefined && "ended" in own && own.ended?.kind === "refused") {
    return own.ended.by === "them" ? `On the other node: ${own.ended.reason}` : own.ended.reason;
  }
  if (own !== undefined && "ended" in own && own.ended?.kind === "fork" && !own.ended.isExact) {
    return "A machine was rolled back or copied. If this lasts, upgrade both nodes, and see lux9 mesh status on the other one";
  }
  if (peer.failed === "later") return undefined;
  if (peer.failed === "busy") return "The peer is busy, or does not allow it";
  if (peer.failed !== undefined) return "The exchange was interrupted: it is tried again";
  return undefined;
}
