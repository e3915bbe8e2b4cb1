import { within } from "../../lib/async/pause.ts";
import type { NodeAgreed } from "../../mesh/consensus/agreed/mod.ts";
import type { Voters } from "./roll/mod.ts";

const PING_MS = 5000;

export function votersOf(agreed: NodeAgreed): Voters {
  return agreed.links ? agreed.voters : { voters: [], quorum: 0 };
}

/** The names of the other members that are there. */
export function presentPeers({ links }: NodeAgreed): string[] {
  return links?.mesh.peers.filter(({ way }) => way !== "away").map(({ key }) => links.mesh.nameOf(key)) ?? [];
}

/** Whether a member answers now. A link notices only after some seconds that its other end has gone. */
export async function answers({ links }: NodeAgreed, name: string): Promise<boolean> {
  return links !== undefined &&
    await within(PING_MS, links.mesh.ping(name).then(() => true, () => false)) === true;
}
