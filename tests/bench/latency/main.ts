/**
 * Measures how long small requests take beside heavy work, and exits with 1 if one exceeds its limit. It needs a quiet
 * machine. Most loads are those of tests, which report their times by `recordLatency`. `--only TEXT` selects rows.
 */
import { parseArgs } from "node:util";
import { PROGRAM_ROOT } from "../../../os/mod.ts";
import { jsonLines } from "../../support/node.ts";
import { table } from "../report.ts";

interface Row {
  /** The name that the load gives to `recordLatency`. */
  readonly name: string;
  readonly msMax: number;
  readonly file: string;
  /** Selects tests of the file by their names. */
  readonly filter?: string;
}

const LOADS = "tests/bench/latency/loads.ts";

const ROWS: readonly Row[] = [
  { name: "p99 beside 1,000 clients", msMax: 50, file: "tests/scenarios/crowd_slow_test.ts" },
  {
    name: "p99 beside a stalled client",
    msMax: 50,
    file: "tests/scenarios/stalled_slow_test.ts",
    filter: "again and again and never reads",
  },
  { name: "median beside a polled client", msMax: 10, file: "9p/server/eager/socket_test.ts" },
  { name: "maximum beside 40 large reads", msMax: 100, file: LOADS, filter: "40 clients" },
  { name: "p99 beside a saturated pool", msMax: 5, file: LOADS, filter: "saturated" },
  { name: "median beside a large glob", msMax: 20, file: "tests/translators/glob_slow_test.ts" },
  { name: "mean beside a member's flood", msMax: 25, file: "tests/scenarios/mesh/hostile_member_test.ts" },
  { name: "60 requests beside a busy mount", msMax: 1000, file: "tests/interop/fuse/in_process_test.ts" },
  {
    name: "a quick recipe beside 200 slow ones",
    msMax: 300,
    file: "translators/compute/outputs_slow_test.ts",
    filter: "many slow files",
  },
  { name: "2,000 lines for waiting reads", msMax: 1000, file: "servers/log/feed_test.ts" },
  { name: "a change among 1,000 members", msMax: 30, file: LOADS, filter: "members" },
];

const { only } = parseArgs({ args: Deno.args, options: { only: { type: "string", default: "" } } }).values;
const rows = ROWS.filter(({ name }) => name.includes(only));
if (rows.length === 0) {
  console.error(
    `No row has "${only}" in its name. The rows are:\n${ROWS.map(({ name }) => name).join("\n")}`,
  );
  Deno.exit(2);
}
const lines: string[][] = [];
for (const row of rows) {
  const ms = await measure(row);
  const isWithinLimit = ms !== undefined && ms <= row.msMax;
  if (!isWithinLimit) Deno.exitCode = 1;
  lines.push([
    row.name,
    ms?.toFixed(1) ?? "not measured",
    String(row.msMax),
    isWithinLimit ? "ok" : "FAILED",
  ]);
}
console.log(table(["latency", "ms", "limit in ms", "result"], lines));

/** The worst time that the row's load recorded. If the load failed or was skipped, prints its output instead. */
async function measure({ name, file, filter }: Row): Promise<number | undefined> {
  const records = await Deno.makeTempFile({ prefix: "lux9-latencies-" });
  try {
    const { success, stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["test", "-A", "--no-check", file, ...(filter ? ["--filter", filter] : [])],
      cwd: PROGRAM_ROOT,
      env: { LUX9_LATENCIES: records, LC_ALL: "C" },
      stderr: "inherit",
    }).output();
    const times = jsonLines<{ name: string; ms: number }>(await Deno.readTextFile(records))
      .filter((record) => record.name === name)
      .map(({ ms }) => ms);
    if (success && times.length > 0) return Math.max(...times);
    console.error(new TextDecoder().decode(stdout));
    return undefined;
  } finally {
    await Deno.remove(records);
  }
}
