/** Runs tests with Deno's coverage, and prints the lines of source that they did not reach. */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { PROGRAM_ROOT } from "../os/mod.ts";
import { ORDER } from "./import_rules.ts";

const USAGE = `Usage: ./lux9 task coverage [PATH…] [options]

Runs the tests in the given files and folders, and prints the lines that they
did not reach. Paths start at the root of the repository.

  --source PATH  report on this file or folder; may be repeated. The default is
                 the folders of the tests, or all source for tests in tests/.
                 Without tests, reports on the last run.
  --filter TEXT  only tests with this text in their names`;

const PROFILES = `${PROGRAM_ROOT}/.lux9/coverage`;

const { values, positionals: tests } = readArguments();
const sources = values.source ?? tests.flatMap(sourcesOf);
if (values.help || sources.length === 0) {
  console.log(USAGE);
  Deno.exit(values.help ? 0 : 2);
}
// Check before `runTests` deletes the profiles of the last run.
for (const path of [...tests, ...sources]) {
  const isGlob = /[*?]/.test(path);
  if (!isGlob && !existsSync(path)) {
    refuse(`${path} does not exist. Paths start at the root of the repository.`);
  }
}
if (tests.length === 0 && !existsSync(PROFILES)) {
  refuse("There is no earlier run to report on. Name the tests to run: ./lux9 task coverage PATH");
}
const testCode = tests.length > 0 ? await runTests(tests, values.filter) : 0;
const reportCode = await report(sources);
if (reportCode === 0) console.log("Files that no test loaded are not listed.");
Deno.exit(testCode || reportCode);

function readArguments() {
  try {
    return parseArgs({
      args: Deno.args,
      allowPositionals: true,
      options: {
        help: { type: "boolean", short: "h" },
        source: { type: "string", multiple: true },
        filter: { type: "string" },
      },
    });
  } catch (thrown) {
    refuse(`${(thrown as Error).message.split(". ")[0]}\n\n${USAGE}`);
  }
}

function refuse(message: string): never {
  console.error(message);
  Deno.exit(2);
}

function sourcesOf(test: string): readonly string[] {
  if (`${resolve(test)}/`.startsWith(`${PROGRAM_ROOT}/tests/`)) return ORDER;
  return [test.endsWith(".ts") ? dirname(test) : test];
}

/** Deno passes the folder on in DENO_COVERAGE_DIR, so the nodes and commands that a test starts also write there. */
async function runTests(paths: readonly string[], filter?: string): Promise<number> {
  await rm(PROFILES, { recursive: true, force: true });
  return await deno([
    "test",
    "-A",
    "--no-check",
    "--cached-only",
    "--reporter=dot",
    `--coverage=${PROFILES}`,
    "--coverage-raw-data-only",
    ...(filter === undefined ? [] : [`--filter=${filter}`]),
    ...paths,
  ]);
}

function report(paths: readonly string[]): Promise<number> {
  const urls = paths.map((path) => RegExp.escape(pathToFileURL(resolve(path)).href));
  return deno([
    "coverage",
    "--detailed",
    `--include=^(${urls.join("|")})(/|$)`,
    "--exclude=_test\\.ts$|/(testing|testdata)/",
    PROFILES,
  ]);
}

async function deno(args: string[]): Promise<number> {
  // Tests expect the plain English output of the programs that they call, as under `./lux9 test`.
  const env = { LC_ALL: "C", NO_COLOR: "1" };
  const { code } = await new Deno.Command(Deno.execPath(), { args, env, stdin: "null" }).spawn().status;
  return code;
}
