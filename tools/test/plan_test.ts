import assert from "node:assert/strict";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { sourceFiles } from "../source_files.ts";
import { cpuSecOfJobs, type Job, partsOf, plan } from "./plan.ts";
import { chooseQuick, saysRoundTrip } from "./quick.ts";
import { ALL, bootsGuest, CI, CI_CPU_SEC_MAX, PART_CPU_SEC_MAX, QUICK, QUICK_CPU_SEC } from "./tiers.ts";
import { cpuSecOf } from "./times.ts";

const SOURCES = await sourceFiles(PROGRAM_ROOT);
const TESTS = SOURCES.filter((file) => file.endsWith("_test.ts"));

const planOf = (tier, options = {}) => plan(SOURCES, { tier, paths: [], ...options });
const filesOf = (jobs: readonly Job[]) => jobs.flatMap(({ files }) => files).sort();

Deno.test("plan: CI runs each file that is not named slow, whatever it costs, and --all runs every file", () => {
  const added = ["new/unit_test.ts", "tests/new/nodes_test.ts"];
  assert.deepEqual(filesOf(plan([...added, "new/unit_slow_test.ts"], { tier: CI, paths: [] })), added);
  assert.deepEqual(filesOf(planOf(CI)), TESTS.filter((file) => !file.endsWith("_slow_test.ts")));
  assert.deepEqual(filesOf(planOf(ALL)), TESTS);
});

Deno.test("plan: CI fits its time on two slow cores", () => {
  const cpuSec = cpuSecOfJobs(planOf(CI));
  assert.ok(
    cpuSec <= CI_CPU_SEC_MAX,
    `It takes ${cpuSec} s: shorten a test, or make it slow (tests/support/form.ts)`,
  );
});

Deno.test("plan: the quick tier is part of CI, and keeps its size and its round trips however many tests there are", () => {
  const inCi = new Set(filesOf(planOf(CI)));
  assert.deepEqual(filesOf(planOf(QUICK)).filter((file) => !inCi.has(file)), []);
  const roundTrips = TESTS.filter(saysRoundTrip);
  assert.ok(roundTrips.length > 0);
  const more = Array.from({ length: 1000 }, (_, i) => `new/${i}_test.ts`);
  const chosen = chooseQuick([...TESTS, ...more], (file) => roundTrips.includes(file));
  assert.ok(chosen.reduce((sum, file) => sum + cpuSecOf(file), 0) <= QUICK_CPU_SEC + 1e-6);
  assert.deepEqual(roundTrips.filter((file) => !chosen.includes(file)), []);
});

Deno.test("plan: the parts of --all have each job once, fit their time, and stay the same without guests", () => {
  const parts = partsOf(planOf(ALL));
  assert.deepEqual(parts.flat(), planOf(ALL));
  assert.deepEqual(parts.map(cpuSecOfJobs).filter((cpuSec) => cpuSec > PART_CPU_SEC_MAX), []);
  assert.deepEqual(
    partsOf(planOf(ALL, { withoutGuests: true })),
    parts.filter((part) => !filesOf(part).some(bootsGuest)),
  );
});

Deno.test("plan: paths choose among the jobs of the whole of --all, so that their results add up", () => {
  const file = "lib/text/glob_test.ts";
  assert.deepEqual(planOf(ALL, { paths: [file] }), planOf(ALL).filter(({ files }) => files.includes(file)));
});

Deno.test("exactly the files that ask whether a guest can run are named for a virtual machine", () => {
  const asks = (file) =>
    /await (guestMissing|boxMissing|whyNoDebianGuest)\(/.test(
      Deno.readTextFileSync(`${PROGRAM_ROOT}/${file}`),
    );
  assert.deepEqual(TESTS.filter(bootsGuest), TESTS.filter(asks));
});
