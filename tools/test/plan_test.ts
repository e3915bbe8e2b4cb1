import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { sourceFiles } from "../source_files.ts";
import { type Job, plan } from "./plan.ts";
import { chooseHeavy, ROTATED_CPU_SEC_MAX } from "./rotation.ts";
import { ALWAYS, cpuSecOf, isHeavy, PLACES } from "./suites.ts";
import { ALL, QUICK, SHORT, SHORT_CPU_SEC, type Tier } from "./tiers.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const SOURCES = await sourceFiles(ROOT);
const TESTS = SOURCES.filter((file) => file.endsWith("_test.ts"));

const planOf = (tier: Tier, commit = "a", changed: readonly string[] = [], sources = SOURCES) =>
  plan(sources, { tier, paths: [], history: { commit, changed } });
const filesOf = (jobs: readonly Job[]) => jobs.flatMap(({ files }) => files);

Deno.test("suites: every place that is named exists", () => {
  assert.deepEqual(PLACES.filter((place) => !existsSync(`${ROOT}/${place}`)), []);
  for (const { place } of ALWAYS) assert.ok(TESTS.some((file) => file.startsWith(place)), place);
});

Deno.test("plan: every tier runs a test file or names it as left out", () => {
  for (const tier of [QUICK, SHORT, ALL]) {
    const { jobs, leftOut } = planOf(tier);
    assert.deepEqual([...new Set([...filesOf(jobs), ...leftOut])].sort(), TESTS);
  }
  assert.deepEqual(planOf(ALL).leftOut, []);
});

Deno.test("plan: the short tier keeps its size however many suites there are, and its required ones", () => {
  const more = Array.from({ length: 500 }, (_, i) => `tests/new/${i}_test.ts`);
  const { jobs } = planOf(SHORT, "a", more, [...SOURCES, ...more]);
  assert.ok(jobs.reduce((sum, { cpuSec }) => sum + cpuSec, 0) <= SHORT_CPU_SEC);
  assert.ok(filesOf(jobs).some((file) => more.includes(file)), "no time is left for heavy suites");
  const required = filesOf(jobs.filter(({ isRequired }) => isRequired));
  assert.deepEqual(
    required.toSorted(),
    TESTS.filter((file) => ALWAYS.some(({ place }) => file.startsWith(place))),
  );
});

Deno.test("plan: a new unit test is in the quick tier, and a new file of tests/ is not", () => {
  const { jobs, leftOut } = planOf(QUICK, "", [], ["new/unit_test.ts", "tests/new/nodes_test.ts"]);
  assert.deepEqual([filesOf(jobs), leftOut], [["new/unit_test.ts"], ["tests/new/nodes_test.ts"]]);
});

Deno.test("plan: a commit always chooses the same, and every heavy suite that fits has its turn", () => {
  assert.deepEqual(planOf(SHORT, "a"), planOf(SHORT, "a"));
  const waiting = new Set(TESTS.filter((file) => isHeavy(file) && cpuSecOf(file) <= ROTATED_CPU_SEC_MAX));
  for (let commit = 0; commit < 500 && waiting.size > 0; commit++) {
    const { leftOut } = planOf(SHORT, String(commit));
    for (const file of waiting) if (!leftOut.includes(file)) waiting.delete(file);
  }
  assert.deepEqual([...waiting], []);
});

Deno.test("chooseHeavy: changed tests come first, then those whose folders changed, and the rotation keeps a part", () => {
  const others = Array.from({ length: 50 }, (_, i) => `tests/new/${i}_test.ts`);
  const [own, watching] = ["tests/other/new_test.ts", "tests/mcp/new_test.ts"];
  for (const commit of "abcde") {
    const chosen = chooseHeavy(
      [...others, watching, own],
      { commit, changed: ["faces/mcp/undo.ts", own] },
      100,
    );
    assert.deepEqual(chosen.slice(0, 2), [own, watching]);
  }
  const turns = [..."abcdefghij"].flatMap((commit) =>
    chooseHeavy(
      [...others, ...others.map((file) => file.replace("new", "old"))],
      { commit, changed: others },
      100,
    )
  );
  assert.ok(turns.some((file) => file.includes("old")));
});
