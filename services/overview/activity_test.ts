/** Activity never improves a verdict: a pending change removes no problem, and turns no failing exit code into 0. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { folderGap } from "../../lib/stages/mod.ts";
import { Exit } from "../../os/mod.ts";
import { idleStatus } from "../folders/sync/mod.ts";
import { reportSynced } from "../jobs/vaults/report_synced.ts";
import { withGaps } from "../vaults/vault_row.ts";
import { isSecondCopy, vaultGap } from "../vaults/vault_verdict.ts";
import { CopyTracker } from "./copy_tracker.ts";
import { lineKey, passesCheck, unsentStages } from "./outcomes.ts";
import { overviewOf } from "./overview_of.ts";
import { problemsOf } from "./problems.ts";

const NOW = new Date("2026-03-01T00:00:00Z");
const RUNS = { seed: Number(Deno.env.get("LUX9_SEED") ?? 1), numRuns: 3000 };
const ONE = { count: 1, first: [{ path: "draft", reason: "" }] };

/** Mostly nothing, so that many cases have only one or two troubles. */
const rarely = (...troubles) =>
  fc.oneof({ weight: 4, arbitrary: fc.constant({}) }, { weight: 1, arbitrary: fc.constantFrom(...troubles) });
const merged = (...parts) => fc.tuple(...parts).map((all) => Object.assign({}, ...all));

const folderTroubles = merged(
  rarely({ state: "incomplete", problems: ONE, skippedMounts: ["disk"] }),
  rarely({ missedExclusions: ["/Tax [2025]"] }, { direction: "receive-only", unsynced: ONE }),
  rarely(
    { state: "incomplete", problems: ONE, unconfirmed: 1, reason: "Files are not sent" },
    { state: "incomplete", problems: ONE, failures: 1, reason: "It cannot be read" },
    { state: "held", deletions: { folder: 0, tree: 20 } },
    { state: "missing" },
    { state: "paused" },
    { state: "failing" },
    { isStalled: true },
  ),
);
const vaultTroubles = merged(
  rarely(
    { state: "away" },
    { state: "away", hasChanges: true },
    { state: "paused" },
    { state: "failed", reason: "It is full" },
    { state: "away", isGone: true, hasChanges: true, reason: "It is gone" },
    { state: "failed", sameAs: "/other", reason: "It is the same store" },
    { state: "a later state" },
  ),
  rarely({ incident: { time: NOW.toISOString(), text: "1 object is missing" } }, { damagedObjects: 2 }),
  rarely(
    { risks: [{ kind: "object-lock", text: "Not renewed", command: "lux9 vault sync" }] },
    { risks: [{ kind: "guest-key", text: "A guest's key", command: "lux9 vault add" }] },
    { lostFolders: [{ folder: "/lost", path: "/data/lost" }] },
    { takesEvicted: true },
  ),
);
const volumeTroubles = rarely(
  { gaps: [{ stage: "volume", state: "on-demand" }] },
  { hasStuckWrites: true },
  { isBlocked: true },
  { conflicts: 1 },
);
const copyTroubles = rarely(
  { state: "failed" },
  { isPaused: true },
  { state: "unchecked", hasSameRecords: false },
  { state: "differs", isThin: true, lacksFiles: true },
);
const volume = fc.record({
  folder: folderTroubles,
  vaults: fc.array(vaultTroubles, { minLength: 1, maxLength: 2 }),
  health: volumeTroubles,
  copy: copyTroubles,
});
/** Where a pending change is. A growing log has one in each of these places. */
const activity = fc.record({ inFolder: fc.boolean(), inVolume: fc.boolean(), isUploading: fc.boolean() });
const world = fc.array(fc.tuple(volume, activity), { minLength: 1, maxLength: 2 });

/** The reports that a node gives for these volumes. */
function factsOf(volumes, isActive) {
  const facts = { failures: [], folders: [], vaults: [], health: { volumes: [] } };
  const shared = [];
  for (const [i, [{ folder, vaults, health, copy }, pending]] of volumes.entries()) {
    const { inFolder, inVolume, isUploading } = isActive ? pending : {};
    const name = `v${i}`;
    const row = {
      ...idleStatus("synced"),
      folder: `/home/${name}`,
      path: `/${name}`,
      direction: "both",
      ...folder,
    };
    if (inFolder && row.state === "synced") row.state = "syncing";
    const gaps = [folderGap({ ...row, nowMs: 2, copiedMs: inFolder ? 1 : 2 }) ?? []].flat();
    facts.folders.push(row);
    const rows = vaults.map((trouble, j) => {
      const vault = {
        volume: name,
        vault: `/usb${j}`,
        state: "current",
        hasChanges: false,
        time: "2026-01-01",
        ...trouble,
      };
      if (inVolume) vault.hasChanges = true;
      if (inVolume && vault.state === "current") vault.state = isUploading ? "working" : "behind";
      return withGaps(vault, row.direction === "receive-only" ? [] : gaps);
    });
    facts.vaults.push(...rows);
    facts.health.volumes.push({
      name,
      at: [`/${name}`],
      names: 1,
      folders: [row.folder],
      otherCopies: rows.filter(isSecondCopy).length,
      ...health,
      gaps: [...gaps, ...health.gaps ?? [], ...rows.flatMap((one) => vaultGap(one) ?? [])],
    });
    const status = { node: "beta", state: "equal", hasSameRecords: true, contents: "whole", ...copy };
    if (inVolume) status.hasSameRecords = false;
    if ((inVolume || gaps.length > 0) && status.state === "equal") status.state = "differs";
    const here = {
      name,
      state: "whole",
      gaps,
      copies: [status],
      complete: status.hasSameRecords ? ["beta"] : [],
    };
    shared.push({ name, holders: ["beta"], here });
  }
  const members = [{ name: "beta", way: "direct" }];
  return { ...facts, mesh: { node: "alpha", state: "running", members, volumes: shared } };
}

/** The most that a wait could prove: each folder and vault is done, and each node as far as the overviews show. */
function bestWait(...overviews) {
  const tracker = new CopyTracker();
  for (const overview of overviews) tracker.awaited(overview);
  const own = overviews[0].lines.filter(({ kind }) => kind === "folder" || kind === "vault").map(lineKey);
  return { done: new Set([...own, ...tracker.done]), failed: new Set() };
}

function syncPasses(rows) {
  try {
    // After a sync, the gaps are only those of the changes from before it.
    const synced = rows.map((row) => ({
      ...row,
      incidents: [],
      gaps: row.gaps?.filter(({ state }) => state !== "behind"),
    }));
    reportSynced({ warn() {}, print() {} }, synced, { promisesAll: true });
    return true;
  } catch (thrown) {
    if (!(thrown instanceof Exit)) throw thrown;
    return false;
  }
}

function exitsOf(facts, waited) {
  const overview = overviewOf(facts, NOW);
  const isSent = unsentStages(overview, waited).length === 0;
  return {
    "--check": passesCheck(overview),
    "--wait": isSent,
    "--wait --check": isSent && passesCheck(overview, waited),
    // The rule of the commands up to 0.5.0, which accepted every line that is on its way.
    "older --wait --check": overview.lines.every(({ level, kind }) =>
      level === "ok" || level === "working" && (kind !== "node" || waited.done.has("node beta"))
    ),
    "vault sync": syncPasses(facts.vaults),
  };
}

Deno.test("a pending change turns no failing exit code into 0", async () => {
  const seen = new Set();
  await fc.assert(
    fc.property(world, (volumes) => {
      const quiet = factsOf(volumes, false);
      const busy = factsOf(volumes, true);
      const before = exitsOf(quiet, bestWait(overviewOf(quiet, NOW)));
      // A wait may see a quiet moment, and end in a busy one.
      const after = exitsOf(busy, bestWait(overviewOf(quiet, NOW), overviewOf(busy, NOW)));
      for (const [command, passes] of Object.entries(after)) {
        assert.ok(!passes || before[command], `${command} passes only beside a pending change`);
        seen.add(`${command} ${passes}`);
      }
    }),
    RUNS,
  );
  assert.equal(seen.size, 10, "each command must be seen to pass and to fail");
});

Deno.test("a pending change removes no problem, names no less data, and adds no evidence", async () => {
  const troubles = (facts) => {
    const { lines, items } = overviewOf(facts, NOW);
    return new Set([
      ...problemsOf(lines, facts).present.map(({ id }) => `problem ${id}`),
      ...lines.filter(({ kind }) => kind === "backup").map(lineKey),
      ...items.filter(({ backup }) => backup !== "confirmed").map(({ name }) => `no evidence for ${name}`),
      ...facts.vaults.filter((row) => !isSecondCopy(row)).map(({ volume, vault }) =>
        `no copy ${volume} ${vault}`
      ),
    ]);
  };
  await fc.assert(
    fc.property(world, (volumes) => {
      assert.deepEqual(
        [...troubles(factsOf(volumes, false)).difference(troubles(factsOf(volumes, true)))],
        [],
      );
    }),
    RUNS,
  );
});

const HEALTHY = { folder: {}, vaults: [{}], health: {}, copy: {} };
const LOG = { inFolder: true };

Deno.test("beside a growing log, a wait passes only for the stages that it has found done", () => {
  const overview = overviewOf(factsOf([[HEALTHY, LOG]], true), NOW);
  const waited = bestWait(overview);
  assert.deepEqual(
    [overview.level, passesCheck(overview), passesCheck(overview, waited)],
    ["working", false, true],
  );
  for (const key of ["folder /home/v0", "vault v0 in /usb0", "node beta"]) {
    const without = { ...waited, done: waited.done.difference(new Set([key])) };
    assert.deepEqual([passesCheck(overview, without), unsentStages(overview, without)], [false, [key]]);
  }
  const quiet = overviewOf(factsOf([[HEALTHY, {}]], false), NOW);
  const refused = { ...waited, failed: new Set(["vault v0 in /usb0"]) };
  assert.deepEqual(
    [passesCheck(quiet, refused), unsentStages(quiet, refused)],
    [false, [
      "vault v0 in /usb0",
    ]],
  );
});

Deno.test("a node with a busy folder is done once that folder has caught up with the arrival of the changes", () => {
  const tracker = new CopyTracker();
  const isAwaited = (hasArrived, nowMs, copiedMs) => {
    const deliveries = [{ volume: "data", hasArrived, folders: { nowMs, copiedMs } }];
    return tracker.awaited({ lines: [{ kind: "node", name: "beta", level: "working", deliveries }] }).length >
      0;
  };
  assert.deepEqual(
    [isAwaited(false, 10, 9), isAwaited(true, 20, 15), isAwaited(true, 30, 19), isAwaited(false, 40, 20)],
    [true, true, true, false],
  );
});

Deno.test("each standing problem is announced by itself, and ends although a log keeps growing", () => {
  const problems = (folder, vault) => {
    const facts = factsOf([[{ ...HEALTHY, folder, vaults: [vault] }, LOG]], true);
    return problemsOf(overviewOf(facts, NOW).lines, facts);
  };
  const mount = { state: "incomplete", problems: ONE, skippedMounts: ["disk"] };
  const { present } = problems(mount, { state: "failed", damagedObjects: 1 });
  assert.equal(new Set(present.map(({ id }) => id)).size, 3);
  const ended = (folder, vault) => present.map(({ id }) => problems(folder, vault).hasEnded(id));
  assert.deepEqual(ended({}, { isKeepingUp: true }), [true, true, true]);
  assert.deepEqual(ended({ isStarting: true }, {}), [false, false, false]);
});
