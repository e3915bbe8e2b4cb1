import assert from "node:assert/strict";
import type { Release } from "../../../node/releases/manifest/mod.ts";
import { nextOrder, type OrderView, parseCommand } from "./next_order.ts";
import { NO_ORDER, NO_TURN, type Report } from "./shared.ts";

const release = (version: string, more: Partial<Release> = {}): Release => (
  { version, arch: "x86_64", storageFormat: 7, digest: "", bytes: 0, publishedMs: 0, ...more }
);
const report: Report = {
  version: "2.0.0",
  channel: "stable",
  arch: "x86_64",
  failures: [],
  noWayBack: "migrated",
};
const VIEW: OrderView = {
  order: NO_ORDER,
  turn: NO_TURN,
  newId: "id",
  voters: [{ name: "alpha", isReached: true }],
  quorum: 1,
  reports: new Map(["alpha", "away", "beta"].map((name) => [name, report])),
  members: new Set(["alpha", "away", "beta", "gamma"]),
  present: new Set(["alpha", "beta"]),
  releases: [
    release("1.0.0"),
    release("3.0.0"),
    release("4.0.0", { arch: "aarch64" }),
    release("5.0.0", { withdrawn: "bad" }),
  ],
};
const order = (line: string) => nextOrder(parseCommand(line.split(" ")), VIEW);

Deno.test("the usual canary is there, and no voter", () => {
  assert.deepEqual(order("roll 3.0.0").goal, { kind: "roll", version: "3.0.0", canary: "beta" });
});

Deno.test("an order that cannot be followed is refused with the reason", () => {
  const refusals = {
    "roll 1.0.0": /older than 2\.0\.0/,
    "roll 4.0.0": /is for aarch64, and alpha needs x86_64/,
    "roll 5.0.0": /withdrawn: bad/,
    "roll 6.0.0": /no signed release/,
    "roll ../x": /is no version/,
    "roll 3.0.0 gamma": /gamma takes no updates/,
    "roll 3.0.0 btea": /No member called btea.*one of alpha, away, beta$/,
    "rollback": /alpha: migrated/,
    "abort": /No roll is under way/,
    "pause now": /Write update roll/,
  };
  for (const [line, reason] of Object.entries(refusals)) assert.throws(() => order(line), reason);
});

Deno.test("a roll that could only take nodes back is refused, also if another node runs its version", () => {
  const reports = new Map([...VIEW.reports, ["beta", { ...report, version: "1.0.0" }]]);
  const roll = (canary?: string) =>
    nextOrder({ kind: "roll", version: "1.0.0", canary }, { ...VIEW, reports });
  for (const canary of [undefined, "beta"]) {
    assert.throws(() => roll(canary), /older than 2\.0\.0, which alpha runs/);
  }
  reports.set("away", { ...report, version: "0.9.0" });
  assert.equal(roll().goal?.version, "1.0.0");
});
