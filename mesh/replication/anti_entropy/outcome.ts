import type { Outcome } from "./wire/peer_connection.ts";
import type { Refused } from "../../../state/sync/mod.ts";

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

export interface RefusedRecords {
  readonly records: readonly Refused[];
  /** For the user. A first refusal has none, because the record may only have overtaken a change of rights. */
  readonly reason?: string;
}

/** The records that the peer `node` refused in a finished exchange. `before` is the result for the previous one. */
export function refusedRecords(
  { own }: Outcome,
  node: string,
  before: RefusedRecords | undefined,
): RefusedRecords {
  const records = own !== undefined && "ended" in own ? own.summary.refusedByPeer : [];
  const again = records.find(({ author, number }) =>
    before?.records.some((earlier) => earlier.author === author && earlier.number === number)
  );
  return {
    records,
    reason: again &&
      `${node} refuses changes (${again.reason}). If a node has restored the volume from a vault, upgrade lux9 on ${node}. ` +
        "Otherwise check that the node that made them may write to the volume",
  };
}
