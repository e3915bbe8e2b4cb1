import { pause } from "../../lib/async/pause.ts";
import type { VotersStatus } from "../../mesh/consensus/agreed/mod.ts";

const ATTEMPTS_MAX = 50;
const INTERVAL_MS = 100;

/** After a change of the voters, their links form anew. Until then they look lost, and the status would advise a reset. */
export async function settledVoters(read: () => Promise<VotersStatus>, wait = pause): Promise<VotersStatus> {
  for (let attempts = 1;; attempts++) {
    const status = await read();
    if (status.trouble === undefined || attempts === ATTEMPTS_MAX) return status;
    await wait(INTERVAL_MS);
  }
}
