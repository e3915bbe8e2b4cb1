/** The wait of `lux9 status --wait`. It follows the present changes from stage to stage, and notes which stages have proven to have them. */
import type { Tree } from "../../9p/mod.ts";
import { ask, order } from "../../faces/client/control/mod.ts";
import { pollUntil } from "../../lib/async/poll.ts";
import { awaitStage, gapText, STALL_MS } from "../../lib/stages/mod.ts";
import { realClock } from "../../lib/time/real_clock.ts";
import { reasonOf } from "../../os/mod.ts";
import {
  CopyTracker,
  lineKey,
  linesOf,
  type Overview,
  readOverview,
  vaultLineName,
  type WaitResult,
} from "../../services/overview/mod.ts";
import type { VaultRow } from "../../services/vaults/mod.ts";
import { syncResult } from "../../services/vaults/vault_verdict.ts";
import { note, visible, warn } from "../base/output.ts";

/** A busy folder may miss one question. It gets this long to answer another. */
const ANSWER = { timeoutMs: 10_000, intervalMs: 250 };

export async function awaitSent(tree: Tree): Promise<{ overview: Overview; waited: WaitResult }> {
  const first = await readOverview(tree);
  const folders = await scanFolders(tree, first);
  const copies = await awaitCopies(tree);
  // A vault that was current at the last contact is asked too, since it may have lost objects since.
  const vaults = await syncVaults(tree, await readOverview(tree));
  const waited = { done: new Set([...folders, ...copies, ...vaults.done]), failed: vaults.failed };
  const overview = await pollUntil(
    ANSWER,
    () => readOverview(tree),
    (read) =>
      !linesOf(read, "folder", "vault").some((line) => line.level === "unknown") ||
      read.level === "attention",
  );
  return { overview, waited };
}

/** Returns the keys of the folders that have passed their changes on. */
async function scanFolders(tree: Tree, overview: Overview): Promise<string[]> {
  const running = linesOf(overview, "folder").filter(({ problem, folder }) =>
    folder ? folder.state !== "paused" : problem === undefined
  );
  const names = new Set(running.map(({ name }) => name));
  const done: string[] = [];
  await Promise.all(Array.from(names, async (name) => {
    try {
      await order(tree, ["scan", name], "/folders.ctl");
      done.push(lineKey({ kind: "folder", name }));
    } catch (thrown) {
      warn(visible(reasonOf(thrown)));
    }
  }));
  return done;
}

/** Returns the keys of the volumes and nodes that have got the changes. */
async function awaitCopies(tree: Tree): Promise<ReadonlySet<string>> {
  const tracker = new CopyTracker();
  // A node that fails again and again repeats its states, which is no progress. Neither is the news that it has stalled.
  const states = new Set<string>();
  const announced = new Set<string>();
  await awaitStage(async () => {
    const awaited = tracker.awaited(await readOverview(tree));
    for (const line of awaited) {
      const { name, level, text, progress } = line;
      if (!line.isAway) {
        if (progress) states.add(JSON.stringify([name, progress]));
        if (level !== "attention") states.add(JSON.stringify([name, text]));
      } else if (!announced.has(name)) {
        announced.add(name);
        note(`Waiting up to ${STALL_MS / 1000} s for ${visible(name)}, which is away`);
      }
    }
    return { taken: 0, passed: -awaited.length, steps: states.size };
  }, realClock(new AbortController().signal));
  return tracker.done;
}

/** A vault is done only if it has confirmed a state that includes the changes. One that is away is judged by its line. */
async function syncVaults(tree: Tree, overview: Overview): Promise<WaitResult> {
  const all = new Set(linesOf(overview, "vault").map(lineKey));
  const done = new Set<string>();
  const failed = new Set<string>();
  if (all.size === 0) return { done, failed };
  let rows: VaultRow[];
  try {
    rows = JSON.parse(await ask(tree, ['{"do":"sync","onlyLists":true}'], "/vaults.ctl"));
  } catch (thrown) {
    warn(visible(reasonOf(thrown)));
    return { done, failed: all };
  }
  for (const row of rows) {
    const key = lineKey({ kind: "vault", name: vaultLineName(row) });
    const result = syncResult(row);
    if (result === "confirmed") done.add(key);
    else if (result !== "absent") failed.add(key);
    // The lines show a lasting gap, but not one that a later change has covered.
    for (const gap of row.gaps ?? []) if (gap.state === "behind") warn(visible(`${key}: ${gapText(gap)}`));
  }
  return { done, failed };
}
