import { parseArgs } from "node:util";

const USAGE = `Usage: ./lux9 test [PATH…] [options]

Runs the tests in the given files and folders, or else the quick tier.

  --filter TEXT  only tests with this text in their names
  --ci           the tests of CI, or those of them in PATH…
  --all          every test, also the slow ones, part by part
  --part N       with --all: only this part
  --again        with --all: repeat the jobs that have passed
  --no-guests    leave out the tests that boot a virtual machine
  --summary      print the results of --all so far
  --bundled      test the bundled program instead of the source
  --record       record the processor time of each file in tools/test/times.json
  --list         print the jobs, and run nothing
  --verbose      also print the output of jobs that pass

docs/design/testing.md describes the tiers.`;

const CONFIG = {
  allowPositionals: true,
  options: {
    help: { type: "boolean", short: "h" },
    bundled: { type: "boolean" },
    ci: { type: "boolean", default: false },
    all: { type: "boolean", default: false },
    part: { type: "string" },
    again: { type: "boolean", default: false },
    "no-guests": { type: "boolean", default: false },
    summary: { type: "boolean", default: false },
    filter: { type: "string" },
    record: { type: "boolean", default: false },
    list: { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
    // For .ci/run: a file that exists while the programs that tests call are being installed.
    installing: { type: "string" },
  },
} as const;

/** The runner's command line. Exits with the usage after `--help` or a mistake. */
export function readArguments(args: string[]): ReturnType<typeof parseArgs<typeof CONFIG>> {
  try {
    const parsed = parseArgs({ ...CONFIG, args });
    if (!parsed.values.help) return parsed;
  } catch (thrown) {
    console.error(`${(thrown as Error).message.split(". ")[0]}\n\n${USAGE}`);
    Deno.exit(2);
  }
  console.log(USAGE);
  Deno.exit(0);
}
