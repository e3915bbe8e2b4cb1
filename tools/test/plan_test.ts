import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { sourceFiles } from "../source_files.ts";
import { type Job, partOf, plan } from "./plan.ts";
import { chooseHeavy, isRotated } from "./rotation.ts";
import { ALWAYS, isHeavy, PLACES, TIME_PERMITTING } from "./suites.ts";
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
    TESTS.filter((file) => !isHeavy(file) || ALWAYS.some(({ place }) => file.startsWith(place))),
  );
});

Deno.test("plan: the required jobs of the short tier fit two cores at half the recorded speed, and come first", () => {
  const { jobs } = planOf(SHORT);
  const required = jobs.filter(({ isRequired }) => isRequired);
  const cpuSec = required.reduce((sum, job) => sum + job.cpuSec, 0);
  assert.ok(cpuSec * 1000 < SHORT.budgetMs, `they take ${cpuSec} s`);
  assert.deepEqual(jobs.slice(0, required.length), required);
  for (const { place } of TIME_PERMITTING) {
    assert.ok(filesOf(jobs).some((file) => file.startsWith(place)), place);
  }
});

Deno.test("plan: --all runs a feature's test from source and bundled", () => {
  const jobs = planOf(ALL).jobs.filter(({ files }) => files.includes("tests/docs/reference/http_test.ts"));
  assert.deepEqual(jobs.map(({ isBundled }) => isBundled), [undefined, true]);
});

Deno.test("plan: the quick tier skips nothing for lack of time", () => {
  assert.deepEqual(planOf(QUICK).jobs.filter(({ isRequired }) => !isRequired), []);
});

Deno.test("plan: the seed of the nemesis follows from the commit", () => {
  const seed = (commit: string) =>
    planOf(SHORT, commit).jobs.find(({ name }) => name.endsWith("nemesis_test.ts"))!.seed;
  assert.equal(seed("a"), seed("a"));
  assert.notEqual(seed("a"), seed("b"));
});

Deno.test("plan: parts and paths of --all are jobs of the whole run, and the parts have each job once", () => {
  const { jobs } = planOf(ALL);
  const names = (some: readonly Job[]) => some.map(({ name }) => name).sort();
  assert.deepEqual(names([1, 2, 3].flatMap((part) => partOf(jobs, part, 3))), [...new Set(names(jobs))]);
  const named = plan(SOURCES, {
    tier: ALL,
    paths: ["lib/text/glob_test.ts"],
    history: { commit: "a", changed: [] },
  });
  assert.deepEqual(named.jobs, jobs.filter(({ files }) => files.includes("lib/text/glob_test.ts")));
});

Deno.test("plan: a new unit test is in the quick tier, and a new file of tests/ is not", () => {
  const { jobs, leftOut } = planOf(QUICK, "", [], ["new/unit_test.ts", "tests/new/nodes_test.ts"]);
  assert.deepEqual([filesOf(jobs), leftOut], [["new/unit_test.ts"], ["tests/new/nodes_test.ts"]]);
});

Deno.test("plan: a commit always chooses the same, and every heavy suite that fits has its turn", () => {
  assert.deepEqual(planOf(SHORT, "a"), planOf(SHORT, "a"));
  const waiting = new Set(TESTS.filter((file) => isHeavy(file) && isRotated(file)));
  for (let commit = 0; commit < 500 && waiting.size > 0; commit++) {
    const { leftOut } = planOf(SHORT, String(commit));
    for (const file of waiting) if (!leftOut.includes(file)) waiting.delete(file);
  }
  assert.deepEqual(
    [...waiting],
    [],
    `the required jobs leave no time for ${[...waiting].join(", ")}: shorten them, or raise SHORT_CPU_SEC`,
  );
});

Deno.test("chooseHeavy: changed tests come first, then those whose folders changed, and the rotation keeps a part", () => {
  const others = Array.from({ length: 50 }, (_, i) => `tests/new/${i}_test.ts`);
  const own = "tests/other/new_test.ts";
  const watching = "tests/mcp/new_test.ts";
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
