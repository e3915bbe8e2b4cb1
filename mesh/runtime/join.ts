import {
  admit,
  admitting,
  type InvitationLine,
  joinRequest,
  ruleSetOfRequest,
  type TpmPin,
} from "../membership/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { Duplex } from "../../9p/mod.ts";
import type { Net, PeerStream } from "../network/connections/mod.ts";
import { REFUSAL, tellWhyRefused } from "./refusal.ts";
import { FrameStream } from "../network/frame_stream.ts";
import type { StoredMembership } from "./stored_membership.ts";
import { MESSAGE_BYTES_MAX } from "./member_protocol.ts";

/** The frames of a `join` stream: a request, then the operations and an end, or a refusal. */
const JOIN = { request: 1, operations: 2, end: 3, refused: 4 } as const;
/** Enough for a request, and for one message of operations. */
const REQUEST_BYTES_MAX = 64 * 1024;
/** How long a joining node may take to send its request. */
const REQUEST_MS = 10_000;
/** How long a join may take, with the transfer of all operations. */
const JOIN_MS = 60_000;
/** The inviter hangs up on a handshake that takes too long, as the first one does on a slow machine that is still loading. */
const DIALS_MAX = 3;

/** Joins by an invitation: connects to the inviter, and receives the mesh's operations. Throws if that fails. */
export async function joinBy(
  line: InvitationLine,
  name: string,
  kept: StoredMembership,
  net: Net,
  tpm?: TpmPin,
): Promise<void> {
  const signal = AbortSignal.timeout(JOIN_MS);
  net.learn(line.inviter, line.addresses);
  const stream = new FrameStream(await reached(net, line, signal), MESSAGE_BYTES_MAX);
  try {
    await stream.send(JOIN.request, joinRequest(line, kept.key, name, tpm));
    for (;;) {
      const { kind, payload } = await stream.next(signal);
      if (kind === JOIN.end) break;
      if (kind === JOIN.refused) throw new NineError("EACCES", new TextDecoder().decode(payload));
      if (kind === JOIN.operations) kept.receive(payload);
    }
  } finally {
    stream.close();
  }
  if (kept.self === undefined || kept.self.removed) {
    throw new NineError("EPROTO", "The other node said that this one is in the mesh, but did not let it in");
  }
  kept.save();
}

async function reached(net: Net, line: InvitationLine, signal: AbortSignal, attempt = 1): Promise<Duplex> {
  try {
    return await net.connect(line.inviter, "join", signal);
  } catch (thrown) {
    const hasHungUp = errnoOf(thrown) === Errno.ECONNRESET || errnoOf(thrown) === Errno.EPIPE;
    if (hasHungUp && attempt < DIALS_MAX) return await reached(net, line, signal, attempt + 1);
    const where = line.addresses.join(", ") || "no address";
    throw new NineError(
      errnoOf(thrown),
      `The node that wrote the invitation cannot be reached at ${where} (${
        reasonOf(thrown)
      }): is it running, and is its port open? lux9 mesh netcheck tells there`,
    );
  }
}

/**
 * Admits a node with a valid invitation and sends it all operations, or sends the refusal. A node that considers itself a
 * member may use the stream to ask why it is refused.
 */
export async function serveJoin(
  { key, duplex }: PeerStream,
  kept: StoredMembership,
  onAdmitted?: (ruleSet: number) => void,
): Promise<void> {
  const stream = new FrameStream(duplex, REQUEST_BYTES_MAX);
  try {
    const first = await stream.next(AbortSignal.timeout(REQUEST_MS));
    const { kind, payload } = first;
    if (kind === REFUSAL.operations) return await tellWhyRefused(stream, key, kept, first);
    if (kind !== JOIN.request) throw new NineError("EPROTO", "No request to join");
    try {
      // A node that lost the answer asks again.
      if (!isIn(kept, key)) {
        const admission = admit(payload, key, kept.membership, Math.floor(Date.now() / 1000));
        // The inviter is an admin. Another member can admit too, but not assign names.
        kept.writeAll(kept.self!.role === "admin" ? admitting(kept.membership, admission) : [admission]);
        onAdmitted?.(ruleSetOfRequest(payload));
      }
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.EACCES) {
        await stream.send(JOIN.refused, new TextEncoder().encode(reasonOf(thrown)));
      }
      throw thrown;
    }
    for (const message of kept.tell()) await stream.send(JOIN.operations, message);
    await stream.send(JOIN.end, new Uint8Array());
    // The joining node closes the stream when it has read everything.
    await stream.next(AbortSignal.timeout(REQUEST_MS)).catch(() => {});
  } finally {
    stream.close();
  }
}

function isIn({ membership }: StoredMembership, key: string): boolean {
  const member = membership.members.get(key);
  return member !== undefined && member.removed === undefined;
}
