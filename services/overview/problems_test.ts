import assert from "node:assert/strict";
import type { Health } from "../advice/mod.ts";
import { observe } from "../advice/observe.ts";
import type { Facts } from "./facts.ts";
import { overviewOf } from "./overview_of.ts";
import { problemsOf } from "./problems.ts";

const DAY_MS = 86_400_000;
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
function judge(measured: Partial<Health>, more: Partial<Facts> = {}) {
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
  const checked = observe({ health, errors: [], nowMs: Date.now() });
  assert.deepEqual(checked.unchecked, []);
  const facts = { health, checked, failures: [], ...more };
  const { level, lines, advice, verdict } = overviewOf(facts);
  const problems = problemsOf(lines, facts);
  return {
    ...problems,
    advice,
    verdict,
    summary: [level, ...problems.present.map(({ id }) => id)].join(" "),
  };
}

const awayFor = (days: number) => ({ ...MESH, away: [{ name: "nas", sinceMs: Date.now() - days * DAY_MS }] });

Deno.test("a node that is unseen for a week fails the check only if it has the only other copy", () => {
  const summaryOf = (days: number, otherCopies: number) =>
    (judge({ mesh: awayFor(days), volumes: [{ ...DATA, otherCopies, keptBy: ["nas"] }] })).summary;
  assert.equal(summaryOf(6, 1), "ok");
  assert.equal(summaryOf(8, 2), "ok node-unseen:nas");
  assert.equal(summaryOf(8, 1), "attention node-unseen:nas");
  assert.equal(summaryOf(8, 0), "attention node-unseen:nas");
});

Deno.test("a lost quorum is one problem, and a reset is advised only where waiting cannot help", () => {
  const quorum = { needed: 1, missing: ["nas"], isLost: true, needsReset: false };
  const away = judge({ mesh: { ...awayFor(8), voters: ["nas"], quorum } });
  assert.equal(away.summary, "attention lost-quorum");
  assert.equal(away.present[0].command, "lux9 mesh voters");
  assert.ok(!away.hasEnded("node-unseen:nas"));
  const revoked = judge({
    mesh: { ...MESH, voters: ["nas"], quorum: { ...quorum, needsReset: true } },
  });
  assert.deepEqual(revoked.advice.findings.map(({ remedy }) => remedy.command), ["lux9 mesh voters --reset"]);
});

Deno.test("metadata warns before and after it expires, and does not fail the check", () => {
  const expiringIn = (days: number): Partial<Health> => ({
    metadata: [{ kind: "release", expiresMs: Date.now() + days * DAY_MS, isRoot: false, publisher: "nas" }],
  });
  assert.equal((judge(expiringIn(15))).summary, "ok");
  assert.equal((judge(expiringIn(13))).present[0].command, "lux9 release refresh # on nas");
  const delayed = { status: { update: "delayed" } };
  assert.equal((judge(expiringIn(-1), delayed)).summary, "ok metadata-expiring:release");
  assert.equal((judge({}, delayed)).summary, "ok check:update");
});

Deno.test("a failed vault is one problem, which has not ended while the vault tries again", () => {
  const withVault = (state: "failed" | "working" | "current", otherCopies: number) =>
    judge(
      { volumes: [{ ...DATA, otherCopies }] },
      {
        vaults: [{
          volume: "data",
          vault: "/usb",
          state,
          hasChanges: state !== "current",
          time: "2026-01-01",
        }],
      },
    );
  assert.equal((withVault("failed", 0)).summary, "attention vault:data in /usb");
  assert.ok(!(withVault("working", 1)).hasEnded("vault:data in /usb"));
  assert.ok((withVault("current", 1)).hasEnded("vault:data in /usb"));
});

Deno.test("a full disk is one problem, although it fails the exchanges too", () => {
  const here = { name: "data", state: "whole", copies: [{ node: "pi", state: "failed" }] };
  const mesh = {
    state: "running",
    members: [{ name: "pi", way: "direct" }],
    volumes: [{ name: "data", holders: ["pi"], here }],
  } as unknown as Facts["mesh"];
  const disk = { mount: "/", bytes: 1e12, freeBytes: 0, lossBytesPerDay: 0, watchedMs: 0 };
  assert.equal((judge({}, { mesh })).summary, "attention node:pi");
  assert.equal((judge({ disk }, { mesh })).summary, "attention disk-filling");
});

const VAULT = {
  volume: "data",
  vault: "/usb",
  state: "current",
  hasChanges: false,
  time: "2026-01-01",
} as const;
const BACKED_UP = { volumes: [{ ...DATA, otherCopies: 1 }] };

Deno.test("each problem of the status is a finding, and each finding is in the status", () => {
  const cases: [Partial<Health>, Partial<Facts>, string, string][] = [
    [
      { volumes: [{ ...DATA, otherCopies: 1, conflicts: 1 }] },
      {},
      "conflicts:data",
      "attention conflicts:data",
    ],
    [{ volumes: [{ ...DATA, otherCopies: 1, isBlocked: true }] }, {}, "volume:data", "attention volume:data"],
    [
      BACKED_UP,
      { vaults: [{ ...VAULT, state: "failed" }] },
      "not-synced:data:/usb",
      "attention vault:data in /usb",
    ],
    [BACKED_UP, { vaults: [{ ...VAULT, sameDisk: "yes" }] }, "same-disk:data", "ok same-disk:data"],
    [{}, { deadDenials: ["a.yaml:1:1: typo"] }, "check:a.yaml", "attention check:a.yaml"],
    [{}, { status: { update: "delayed" } }, "check:update", "ok check:update"],
    [{ hiddenOutputs: ["/data/sum"] }, {}, "hidden-output:/data/sum", "ok hidden-output:/data/sum"],
  ];
  for (const [health, facts, id, summary] of cases) {
    const judged = judge(health, facts);
    assert.deepEqual(judged.advice.findings.map((one) => one.id), [id]);
    assert.equal(judged.summary, summary);
    assert.equal(judged.advice.findings[0].isHarmless ?? false, summary.startsWith("ok"));
  }
  const vaults = [{ ...VAULT, sameDisk: "yes" }, { ...VAULT, vault: "nas" }];
  assert.equal(judge(BACKED_UP, { vaults }).summary, "ok");
});

Deno.test("muting silences a risk or a warning, but no stage that fails, and the verdict counts it", () => {
  const muting = (id: string, health: Partial<Health>, facts: Partial<Facts> = {}) => {
    const { summary, advice, verdict } = judge(health, { ...facts, muted: new Set([id]) });
    assert.deepEqual(advice.findings, []);
    assert.match(verdict, /\(1 muted finding\)$/);
    return summary;
  };
  assert.equal(muting("only-copy:data", { volumes: [{ ...DATA, otherCopies: 0 }] }), "ok");
  assert.equal(muting("unapplied-edits", { hasUnappliedEdits: true }), "ok");
  assert.equal(muting("same-disk", BACKED_UP, { vaults: [{ ...VAULT, sameDisk: "yes" }] }), "ok");
  assert.equal(
    muting("not-synced", BACKED_UP, { vaults: [{ ...VAULT, state: "failed" }] }),
    "attention vault:data in /usb",
  );
  const oldestConflicts = [{ path: "/data/a", writtenMs: 0 }];
  assert.equal(
    muting("old-conflicts:data", { volumes: [{ ...DATA, otherCopies: 1, conflicts: 1, oldestConflicts }] }),
    "attention conflicts:data",
  );
});

Deno.test("a notification's command names a home that is not the usual one", () => {
  const { present } = judge({ hasUnappliedEdits: true }, { home: "/srv/a b" });
  assert.equal(present[0].command, "lux9 apply --home '/srv/a b'");
});
