import { within } from "../../../../lib/async/pause.ts";
import {
  awaitStage,
  type Clock,
  type Gap,
  needsAttention,
  type Position,
  summaryGaps,
} from "../../../../lib/stages/mod.ts";
import type { VolumeStore } from "../../../../state/volume/mod.ts";
import type { ConnectedPeers, PeerIdentity } from "../connected_peers.ts";
import { recordsIn } from "../schedule/anti_entropy_schedule.ts";
import type { Holding } from "../wire/peer_frames.ts";
import type { Holders } from "./holders.ts";

const ANSWER_MS = 5000;

interface Replica {
  readonly store: VolumeStore;
  readonly met: ConnectedPeers;
  readonly holders: Holders;
}

/** Follows the changes that a peer has now: from its folders to its log, into records, and to this replica. */
export async function catchUp(replica: Replica, peer: PeerIdentity, clock: Clock): Promise<Gap[]> {
  const { met, holders } = replica;
  const { key, name: node } = peer;
  const ask = () =>
    within(ANSWER_MS, holders.reach(key).then(() => met.find(key)?.connections.at(-1)?.questions.askAnew()));
  let holding = await ask();
  // Like a node that is away.
  if (holding === undefined && holders.dials.refusalOf(key) !== undefined) return [];

  /** Begins with the last answer, so a peer at rest is asked once. */
  function reaches(positionOf: (holding: Holding) => Position | undefined): Promise<boolean> {
    let looks = 0;
    return awaitStage(async () => {
      if (isGone(replica, key)) return "gone";
      const answer = looks++ === 0 ? holding : await ask();
      return answer && positionOf(holding = answer);
    }, clock);
  }
  const folderAt = (mark: "lookedMs" | "copiedMs") => ({ folders }: Holding): Position | undefined => {
    if (folders?.sendingGaps.includes("unknown")) return undefined;
    const { nowMs: taken = 0, [mark]: passed = 0, steps } = folders?.progress ?? {};
    return { taken, passed, steps };
  };

  const gaps: Gap[] = [];
  if (holding?.folders === undefined) {
    gaps.push({ stage: "copy", node, state: "unknown", reason: "it does not answer" });
  } else {
    if (!await reaches(folderAt("lookedMs")) || !await reaches(folderAt("copiedMs"))) {
      gaps.push({ stage: "folder", node, state: "behind", reason: "it has stopped making progress" });
    } else if (!await reaches(({ log }) => log)) {
      gaps.push({
        stage: "copy",
        node,
        state: "behind",
        reason: "it has not sent its writes: see lux9 status there",
      });
    }
    gaps.push(...summaryGaps(holding.folders?.sendingGaps ?? [], node).filter(needsAttention));
  }
  if (await hasRecords(replica, key, holding, clock)) return gaps;
  const why = met.find(key)?.reason ?? "see lux9 mesh status";
  return [...gaps, { stage: "volume", state: "behind", reason: `changes of ${node} do not arrive: ${why}` }];
}

/** Waits for the records of an answer. Without a vector, only their number is known. */
function hasRecords(
  replica: Replica,
  key: string,
  holding: Holding | undefined,
  clock: Clock,
): Promise<boolean> {
  const { store, met } = replica;
  const has = holding?.has ?? met.find(key)?.has;
  function lacking(): number {
    if (!holding?.vector) return has === undefined ? 0 : recordsIn(has) - recordsIn(store.index.heads());
    const own = new Map<string, number>(store.index.authors().map(({ author, number }) => [author, number]));
    return holding.vector.reduce(
      (sum, [author, number]) => sum + Math.max(0, number - (own.get(author) ?? 0)),
      0,
    );
  }
  return awaitStage(() => {
    const passed = -lacking();
    // The records may come from any peer. An exchange that fails again and again is no progress.
    const steps = met.find(key)?.reason !== undefined ? 0 : [...met]
      .flatMap(({ reason, connections }) => reason === undefined ? connections : [])
      .reduce((sum, { messages }) => sum + messages, 0);
    const isHopeless = isGone(replica, key) || store.isFull && met.find(key)?.reason !== undefined;
    return Promise.resolve(passed < 0 && isHopeless ? "gone" : { taken: 0, passed, steps });
  }, clock);
}

function isGone({ holders, met }: Replica, key: string): boolean {
  return met.find(key) === undefined &&
    (holders.get(key) === undefined || holders.dials.refusalOf(key) !== undefined);
}
