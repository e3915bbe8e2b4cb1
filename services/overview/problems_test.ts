import assert from "node:assert/strict";
import type { Tree } from "../../9p/mod.ts";
import type { Health } from "../advice/mod.ts";
import { observe } from "../advice/observe.ts";
import type { Facts } from "./facts.ts";
import { overviewOf } from "./overview_of.ts";
import { problemsOf } from "./problems.ts";

const DAY_MS = 86_400_000;
const NO_ERRORS = { readText: () => Promise.resolve("") } as unknown as Tree;
const MESH = { node: "desk", role: "admin", others: [{ name: "pi", role: "member" }] };
const DATA = {
  name: "data",
  at: ["/data"],
  names: 1,
  contentBytes: 1,
  gaps: [],
  conflicts: 0,
  oldestConflicts: [],
};

/** Runs the real checks, and judges them as `lux9 status` does. */
async function judge(measured: Partial<Health>, more: Partial<Facts> = {}) {
  const health: Health = {
    home: "/home",
    disk: { mount: "/", bytes: 1e12, freeBytes: 1e11, lossBytesPerDay: 0, watchedMs: 0 },
    volumes: [],
    crashes: [],
    certificates: [],
    tokens: [],
    hasUnappliedEdits: false,
    rulesChangedMs: 0,
    ...measured,
  };
  const advice = await observe(NO_ERRORS, new Set(), health);
  assert.deepEqual(advice.unchecked, []);
  const facts = { health, advice, failures: [], ...more };
  const { level, lines } = overviewOf(facts);
  const problems = problemsOf(lines, facts);
  return { ...problems, advice, summary: [level, ...problems.present.map(({ id }) => id)].join(" ") };
}

const awayFor = (days: number) => ({ ...MESH, away: [{ name: "nas", sinceMs: Date.now() - days * DAY_MS }] });

Deno.test("a node that is unseen for a week fails the check only if it has the only other copy", async () => {
  const summaryOf = async (days: number, otherCopies: number) =>
    (await judge({ mesh: awayFor(days), volumes: [{ ...DATA, otherCopies, keptBy: ["nas"] }] })).summary;
  assert.equal(await summaryOf(6, 1), "ok");
  assert.equal(await summaryOf(8, 2), "ok node-unseen:nas");
  assert.equal(await summaryOf(8, 1), "attention node-unseen:nas");
  assert.equal(await summaryOf(8, 0), "attention node-unseen:nas");
});

Deno.test("a lost quorum is one problem, and a reset is advised only where waiting cannot help", async () => {
  const quorum = { needed: 1, missing: ["nas"], isLost: true, needsReset: false };
  const away = await judge({ mesh: { ...awayFor(8), voters: ["nas"], quorum } });
  assert.equal(away.summary, "attention lost-quorum");
  assert.equal(away.present[0].command, "lux9 mesh voters");
  assert.ok(!away.hasEnded("node-unseen:nas"));
  const revoked = await judge({
    mesh: { ...MESH, voters: ["nas"], quorum: { ...quorum, needsReset: true } },
  });
  assert.deepEqual(revoked.advice.findings.map(({ remedy }) => remedy.command), ["lux9 mesh voters --reset"]);
});

Deno.test("metadata warns before and after it expires, and does not fail the check", async () => {
  const expiringIn = (days: number): Partial<Health> => ({
    metadata: [{ kind: "release", expiresMs: Date.now() + days * DAY_MS, isRoot: false, publisher: "nas" }],
  });
  assert.equal((await judge(expiringIn(15))).summary, "ok");
  assert.equal((await judge(expiringIn(13))).present[0].command, "lux9 release refresh # on nas");
  const delayed = { status: { update: "delayed" } };
  assert.equal((await judge(expiringIn(-1), delayed)).summary, "ok metadata-expiring:release");
  assert.equal((await judge({}, delayed)).summary, "ok check:update");
});

Deno.test("a failed vault is one problem, which has not ended while the vault tries again", async () => {
  const withVault = (state: "failed" | "working" | "current", otherCopies: number) =>
    judge({ volumes: [{ ...DATA, otherCopies }] }, {
      vaults: [{ volume: "data", vault: "/usb", state, hasChanges: state !== "current", time: "2026-01-01" }],
    });
  assert.equal((await withVault("failed", 0)).summary, "attention vault:data in /usb");
  assert.ok(!(await withVault("working", 1)).hasEnded("vault:data in /usb"));
  assert.ok((await withVault("current", 1)).hasEnded("vault:data in /usb"));
});

Deno.test("a full disk is one problem, although it fails the exchanges too", async () => {
  const here = { name: "data", state: "whole", copies: [{ node: "pi", state: "failed" }] };
  const mesh = {
    state: "running",
    members: [{ name: "pi", way: "direct" }],
    volumes: [{ name: "data", holders: ["pi"], here }],
  } as unknown as Facts["mesh"];
  const disk = { mount: "/", bytes: 1e12, freeBytes: 0, lossBytesPerDay: 0, watchedMs: 0 };
  assert.equal((await judge({}, { mesh })).summary, "attention node:pi");
  assert.equal((await judge({ disk }, { mesh })).summary, "attention disk-filling");
});
