import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { sourceFiles } from "../source_files.ts";
import { pagesOf } from "./pages.ts";
import { cpuSecOfJobs, type Job, partOf, plan } from "./plan.ts";
import { isRotated } from "./rotation.ts";
import { GUESTS, isHeavy, isLight, PLACES, ROUND_TRIPS } from "./suites.ts";
import { ALL, QUICK, QUICK_CPU_SEC, SHORT, type Tier } from "./tiers.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const SOURCES = await sourceFiles(ROOT);
const TESTS = SOURCES.filter((file) => file.endsWith("_test.ts"));

const planOf = (tier: Tier, commit = "a", changed: readonly string[] = [], sources = SOURCES) =>
  plan(sources, { tier, paths: [], history: { commit, changed } });
const filesOf = (jobs: readonly Job[]) => jobs.flatMap(({ files }) => files);
const withPriority = (jobs: readonly Job[], wanted: Job["priority"]) =>
  jobs.filter(({ priority }) => priority === wanted);
const textOf = (file: string) => Deno.readTextFileSync(`${ROOT}/${file}`);

Deno.test("suites: every place that is named exists", () => {
  assert.deepEqual(PLACES.filter((place) => !existsSync(`${ROOT}/${place}`)), []);
});

Deno.test("suites: GUESTS lists the files that ask whether a guest can run", () => {
  const asking = TESTS.filter((file) =>
    /await (guestMissing|boxMissing|whyNoDebianGuest)\(/.test(textOf(file))
  );
  assert.deepEqual(GUESTS, asking);
});

Deno.test("pages: a test of the manual is chosen by each page that it names", () => {
  for (const file of TESTS.filter((file) => file.startsWith("tests/docs/") && isHeavy(file))) {
    const pages = pagesOf(file);
    assert.ok(pages.length > 0 && pages.every((page) => existsSync(`${ROOT}/${page}`)), `${file}: ${pages}`);
    for (const [named] of textOf(file).matchAll(/docs\/[\w/-]+\.md/g)) {
      assert.ok(pages.some((page) => named.startsWith(page)), `add ${named} for ${file} to pages.ts`);
    }
  }
});

Deno.test("plan: every tier runs a test file or names it as left out", () => {
  for (const tier of [QUICK, SHORT, ALL]) {
    const { jobs, leftOut } = planOf(tier);
    assert.deepEqual([...new Set([...filesOf(jobs), ...leftOut])].sort(), TESTS);
  }
  assert.deepEqual(planOf(ALL).leftOut, []);
});

Deno.test("plan: the quick tier keeps its size and its round trips however many tests there are", () => {
  const more = Array.from({ length: 1000 }, (_, i) => `new/${i}_test.ts`);
  const { jobs } = planOf(QUICK, "", [], [...SOURCES, ...more]);
  assert.ok(cpuSecOfJobs(jobs) <= QUICK_CPU_SEC + 1e-6);
  assert.deepEqual(ROUND_TRIPS.filter((file) => !filesOf(jobs).includes(file)), []);
});

Deno.test("plan: the short tier always runs the light tests, the README and the suites of users' data", () => {
  const added = ["vaults", "folders", "thin", "documents"].map((folder) => `tests/${folder}/new_test.ts`);
  const required = filesOf(withPriority(planOf(SHORT, "a", [], [...SOURCES, ...added]).jobs, "required"));
  const expected = [
    ...filesOf(planOf(QUICK).jobs),
    ...TESTS.filter((file) => isLight(file) || pagesOf(file).includes("README.md")),
    ...added,
  ];
  assert.deepEqual(expected.filter((file) => !required.includes(file)), []);
});

Deno.test("plan: the short tier always checks the rules of 9P on stored files, and who has access", () => {
  const required = filesOf(withPriority(planOf(SHORT).jobs, "required"));
  const expected = [
    "tests/conformance/host_test.ts",
    "tests/conformance/volume_test.ts",
    "tests/mesh/membership/access_test.ts",
  ];
  assert.deepEqual(expected.filter((file) => !required.includes(file)), []);
});

Deno.test("plan: the required jobs of the short tier come first, and fit its time on two slow cores", () => {
  const { jobs } = planOf(SHORT);
  const required = withPriority(jobs, "required");
  const cpuSec = cpuSecOfJobs(required);
  // Two cores are not always both busy, and a fresh machine spends some minutes on installing.
  assert.ok(cpuSec / 1.7 * 1000 < SHORT.budgetMs, `they take ${cpuSec} s: shorten some, or let them rotate`);
  assert.deepEqual(jobs.slice(0, required.length), required);
});

Deno.test("plan: --all runs a feature's test once, with the bundled program", () => {
  const jobs = planOf(ALL).jobs.filter(({ files }) => files.includes("tests/docs/reference/http_test.ts"));
  assert.deepEqual(jobs.map(({ isBundled }) => isBundled), [true]);
});

Deno.test("plan: the quick tier skips nothing for lack of time", () => {
  assert.deepEqual(planOf(QUICK).jobs.filter(({ priority }) => priority !== "required"), []);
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

Deno.test("plan: without guests, their files run under other names, so a later run still boots them", () => {
  const options = { tier: ALL, paths: [], history: { commit: "a", changed: [] } };
  const names = plan(SOURCES, options).jobs.map(({ name }) => name);
  const renamed = plan(SOURCES, { ...options, withoutGuests: true }).jobs.filter(({ name }) =>
    !names.includes(name)
  );
  assert.deepEqual(filesOf(renamed).sort(), GUESTS);
  assert.ok(renamed.every(({ isWithoutGuests }) => isWithoutGuests));
});

Deno.test("plan: a new unit test is light, and a new file of tests/ is not", () => {
  const { jobs, leftOut } = planOf(QUICK, "", [], ["new/unit_test.ts", "tests/new/nodes_test.ts"]);
  assert.deepEqual([filesOf(jobs), leftOut], [["new/unit_test.ts"], ["tests/new/nodes_test.ts"]]);
});

Deno.test("plan: a commit always chooses the same order, and other commits start with other suites", () => {
  assert.deepEqual(planOf(SHORT, "a"), planOf(SHORT, "a"));
  const firsts = [..."abcde"].map((commit) => withPriority(planOf(SHORT, commit).jobs, "spare")[0].name);
  assert.ok(new Set(firsts).size > 1);
  assert.deepEqual(planOf(SHORT).leftOut.filter(isRotated), []);
});

Deno.test("plan: changed pages follow the required jobs, and medium files and changed tests do not rotate", () => {
  const own = "tests/other/new_test.ts";
  const { jobs } = planOf(SHORT, "a", ["docs/reference/queue.md", own], [...SOURCES, own]);
  const wanted = filesOf(withPriority(jobs, "wanted"));
  assert.equal(wanted[0], "tests/docs/reference/kv_and_queue_test.ts");
  assert.ok(wanted.includes(own));
  assert.deepEqual(filesOf(withPriority(jobs, "spare")).filter((file) => !isHeavy(file)), []);
});

Deno.test("plan: suites whose source was changed get most turns, but not all", () => {
  const suites = (folder: string) => Array.from({ length: 50 }, (_, i) => `tests/${folder}/${i}_test.ts`);
  const turns = [..."abcdefghij"].flatMap((commit) => {
    const { jobs } = planOf(SHORT, commit, ["faces/mcp/undo.ts"], [...suites("mcp"), ...suites("other")]);
    return filesOf(withPriority(jobs, "spare").slice(0, 10));
  });
  const watching = turns.filter((file) => file.startsWith("tests/mcp/")).length;
  assert.ok(watching > 75 && watching < 100, `${watching} of 100`);
});
