import assert from "node:assert/strict";
import type { Problems } from "../problems.ts";
import { AWAY_MS_MAX, type NodeFacts, verdictOf, withFleetProblems } from "./node_verdict.ts";
import { decodeReport, encodeReport, REPORT_BYTES_MAX, reportOf } from "./report.ts";

const NONE: Problems = { present: [], hasEnded: () => true };
const FAILING = { id: "vault:data", text: "failing", isWarning: false };
const seenFrom = (facts: Omit<NodeFacts, "name">) =>
  withFleetProblems(NONE, [verdictOf({ name: "nas", ...facts })]);

Deno.test("only a voter or a deployed host that stays away is a problem", () => {
  const levelOf = (facts: Omit<NodeFacts, "name">) => verdictOf({ name: "nas", ...facts }).level;
  assert.equal(levelOf({ awayMs: 1e9, report: { level: "attention" } }), "away");
  assert.equal(levelOf({ awayMs: AWAY_MS_MAX - 1, duty: "voter" }), "away");
  assert.ok(verdictOf({ name: "nas", awayMs: 0, duty: "voter" }).isAwaited, "a check must not pass it over");
  assert.ok(!verdictOf({ name: "laptop", awayMs: 0 }).isAwaited);
  assert.equal(levelOf({ awayMs: AWAY_MS_MAX, duty: "voter" }), "attention");
  assert.equal(levelOf({ awayMs: AWAY_MS_MAX, duty: "deployed host" }), "attention");
  assert.equal(levelOf({ duty: "voter" }), "unknown");
  assert.ok(!seenFrom({ awayMs: 0, duty: "voter" }).hasEnded("member:nas:away"));
  assert.ok(seenFrom({ duty: "voter" }).hasEnded("member:nas:away"));
});

Deno.test("another node's problem has ended only when its report says so", () => {
  const id = "member:nas:vault:data";
  const reporting = (problems: Problems) => seenFrom({ ageMs: 0, report: reportOf(problems, [FAILING.id]) });
  assert.deepEqual(reporting({ ...NONE, present: [FAILING] }).present.map((one) => one.id), [id]);
  assert.deepEqual(reporting({ ...NONE, present: [{ ...FAILING, isWarning: true }] }).present, []);
  assert.ok(reporting(NONE).hasEnded(id));
  assert.ok(!reporting({ present: [], hasEnded: () => false }).hasEnded(id), "it tries again");
  assert.ok(!seenFrom({}).hasEnded(id), "it gives no report");
  assert.ok(!seenFrom({ awayMs: 0 }).hasEnded(id));
  assert.ok(withFleetProblems(NONE, []).hasEnded(id), "it was revoked");
});

Deno.test("the largest report fits its bounds, and one beyond them is refused", () => {
  const long = "\x01".repeat(10_000);
  const present = Array.from(
    { length: 100 },
    (_, i) => ({ id: `${long}${i}`, text: long, isWarning: i < 99 }),
  );
  const report = reportOf({ present, hasEnded: () => false }, present.map(({ id }) => `${id} before`));
  const bytes = encodeReport(report, "admin", Array(2000).fill("a".repeat(64)));
  assert.ok(bytes.length <= REPORT_BYTES_MAX);
  const { level, problems, leftOut } = decodeReport(bytes);
  assert.deepEqual(
    [level, problems![0].isWarning, new Set(problems!.map(({ id }) => id)).size, leftOut],
    ["attention", false, 20, 80],
  );
  for (
    const wrong of [
      null,
      { level: "fine" },
      { level, problems: present.slice(0, 1) },
      { level, problems: Array(21).fill(FAILING) },
      { level, deployed: ["nas"] },
    ]
  ) {
    assert.throws(() => decodeReport(new TextEncoder().encode(JSON.stringify(wrong))));
  }
});

Deno.test("a report names a problem, and leaves its advice to the node", () => {
  const present = [{
    ...FAILING,
    text: "/a b.txt is not there: is its disk mounted? If not, run lux9 folder rm",
  }];
  assert.equal(
    reportOf({ ...NONE, present }, []).problems![0].text,
    "/a b.txt is not there: is its disk mounted?",
  );
});
