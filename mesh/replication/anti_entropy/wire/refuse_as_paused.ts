import type { Duplex } from "../../../../9p/mod.ts";
import { within } from "../../../../lib/async/pause.ts";
import { PEER, PEER_PROTOCOL } from "./peer_frames.ts";
import { PeerLink } from "./peer_link.ts";

const REFUSE_MS = 5000;

/** Tells the peer that this node has paused the volume with that id, and closes the stream. */
export async function refuseAsPaused(stream: Duplex, volume: string): Promise<void> {
  const link = new PeerLink(stream);
  const hello = link.sendJson(PEER.hello, 0, { protocol: PEER_PROTOCOL, volume, isPaused: true });
  // Closing with the peer's hello unread would reset the connection, and this side's hello could be lost.
  await within(REFUSE_MS, Promise.allSettled([hello, link.frames().next()]));
  link.close();
}
