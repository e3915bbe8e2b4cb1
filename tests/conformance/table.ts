/**
 * Runs the suite on our own servers and on diod, and writes the tables in tests/conformance/README.md. Where diod is not installed,
 * its results stay as they are.
 *
 *     deno run -A tests/conformance/table.ts
 */
import { RULE_TEXTS } from "./rule_texts.ts";
import { RULES } from "./rules.ts";
import { type Result, runRules } from "./runner.ts";
import type { Started } from "./subject.ts";
import { hasDiod, startDiod } from "./subjects/diod.ts";
import { startHost } from "./subjects/host.ts";
import { startMem } from "./subjects/mem.ts";
import { startTreeMem, startTreeRoot } from "./subjects/tree.ts";
import { startVolume } from "./subjects/volume.ts";

const PAGE = new URL("./README.md", import.meta.url);
const START = "<!-- table: deno run -A tests/conformance/table.ts -->";
const END = "<!-- end of table -->";

/** Lux9's servers, each from one or several runs. */
const OURS: Record<string, (() => Promise<Started>)[]> = {
  mem: [startMem],
  host: [startHost],
  volume: [startVolume],
  tree: [startTreeRoot, startTreeMem],
};
const DIOD = "diod";

async function run(name: string, starts: (() => Promise<Started>)[]): Promise<Result[]> {
  console.log(`${name} …`);
  const results: Result[] = [];
  for (const start of starts) {
    const started = await start();
    results.push(...await runRules(RULES, started));
    await started.close();
  }
  return results;
}

const count = (results: readonly Result[], wanted: Result["outcome"]) =>
  results.filter(({ outcome }) => outcome === wanted).length;

function sums(server: string, results: readonly Result[]): string {
  return `| ${server} | ${count(results, "pass")} | ${count(results, "FAIL")} | ${count(results, "skip")} |`;
}

function cell(results: readonly Result[]): string {
  const passed = count(results, "pass");
  const failed = count(results, "FAIL");
  if (failed > 0) return `fails ${failed} of ${passed + failed}`;
  return passed > 0 ? "pass" : "not run";
}

const page = await Deno.readTextFile(PAGE);
const from = page.indexOf(START);
const to = page.indexOf(END);
if (from < 0 || to < from) throw new Error(`${PAGE.pathname} lost its marks ${START} and ${END}`);
const before = page.slice(from, to).split("\n");
/** The row that begins with this cell, as it was. */
const rowOf = (first: string) => before.find((line) => line.startsWith(`| ${first} |`));

const ours = new Map<string, Result[]>();
for (const [name, starts] of Object.entries(OURS)) ours.set(name, await run(name, starts));
const all = [...ours.values()].flat();
const diod = await hasDiod() ? await run(DIOD, [startDiod]) : undefined;
const ofRule = (results: readonly Result[], rule: string) => cell(results.filter(({ id }) => id === rule));

const table = [
  "| server | passed | failed | skipped |",
  "| --- | --- | --- | --- |",
  ...[...ours].map(([name, results]) => sums(name, results)),
  diod ? sums(DIOD, diod) : rowOf(DIOD) ?? sums(DIOD, []),
  "",
  "| rule | what a server must do | Lux9 | diod |",
  "| --- | --- | --- | --- |",
  ...Object.entries(RULE_TEXTS).map(([rule, text]) => {
    const theirs = diod
      ? ofRule(diod, rule)
      : rowOf(rule)?.split(" | ").at(-1)?.replace(/ \|$/, "") ?? "not run";
    return `| ${rule} | ${text} | ${ofRule(all, rule)} | ${theirs} |`;
  }),
].join("\n");
await Deno.writeTextFile(PAGE, `${page.slice(0, from)}${START}\n\n${table}\n\n${page.slice(to)}`);
for (const [name, results] of ours) {
  for (const { id, what, dialect, outcome, reason } of results) {
    if (outcome === "FAIL") console.log(`${name}, ${id} ${what} (${dialect}): ${reason}`);
  }
}
