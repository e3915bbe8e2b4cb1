import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import type { LeaseStatus } from "../../mesh/consensus/agreed/mod.ts";
import { ask } from "./ask.ts";
import { HeldLease } from "./held_lease.ts";
import { callerOf, Job, NOT_STARTED, uptimeMs } from "../base/held_command/mod.ts";
import { checkedName, checkUsage, parseTtl } from "./lease_options.ts";
import { listLeases } from "./list_leases.ts";
import { warnOfSingleVoter } from "./voters_warning.ts";
import { Exit } from "../base/exit.ts";
import { secondsOf } from "../base/command_line/option_values.ts";
import { note, print, printJson, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { DRY_RUN, dryRunNeeds, would } from "../base/command_line/dry_run.ts";

const KEEP = "30d";
const TTL = "1m";

interface Options extends ConnectOptions {
  readonly keep?: number;
  readonly ttl?: number;
  readonly retry?: boolean;
  readonly rerun?: boolean;
  readonly quiet?: boolean;
  readonly list?: boolean;
  readonly json?: boolean;
  readonly forget?: boolean;
  readonly force?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .usage("[options] <name> [[--] <command...>]")
    .argument("[name]", "the job")
    .argument("[command...]", "what to run; without it, show who started the job and how it ended")
    .option(
      "--keep <time>",
      `remember the job at least this long after its end (default: ${KEEP})`,
      secondsOf,
    )
    .option("--ttl <time>", `take the job for lost after this time without news (default: ${TTL})`, parseTtl)
    .option("--retry", "start the job again if it was lost")
    .option("--rerun", "start the job again if it has failed")
    .option("-q, --quiet", "say nothing if the job runs elsewhere or has succeeded")
    .option("--list", "list the jobs that are remembered")
    .option("--json", "without a command: as JSON")
    .option("--forget", "forget the job, so that its name can be used again")
    .option("--force", "with --forget: also if the job is running")
    .option(...DRY_RUN)
    .details(`
Of all who ask with one name, at most one starts the command, and exits with
its code. The others say who did. They exit with 0, or with 1 if the job has
failed or was lost. All from the command's first word on belongs to the command.

Examples:
  lux9 once "nightly-$(date -u +%F)" ./job.sh
  lux9 once nightly-2026-12-18
  lux9 once --retry --rerun nightly-2026-12-18 ./job.sh
  lux9 once --forget nightly-2026-12-18`)
    .action(once);
}

async function once(given: string | undefined, words: string[], options: Options): Promise<void> {
  const { list, json, forget, force } = options;
  checkUsage(!list || given === undefined && !forget, "--list takes no name");
  checkUsage(!json || words.length === 0 && !forget, "--json takes neither a command nor --forget");
  checkUsage(forget ? words.length === 0 : !force, "--forget takes no command, and --force is for --forget");
  checkUsage(words.length > 0 || !options.rerun, "--rerun needs the command");
  dryRunNeeds("--forget", forget, options);
  const title = list ? "" : checkedName(given);
  using job = words.length > 0 ? new Job(words) : undefined;
  await using tree = await connectToNode(options);
  // Warn people only: cron would mail the warning at every run.
  if (list && !json || Deno.stderr.isTerminal() && !options.quiet) await warnOfSingleVoter(tree);
  if (list) return await listLeases(tree, "once/", json, (lease) => [lease.node, stateText(lease)]);
  if (job) return await claim(tree, title, job, options);
  const name = `once/${title}`;
  const { lease } = await ask(tree, { kind: "show", name });
  if (json) return printJson(lease ? { ...lease, name: title } : null);
  if (!forget || !lease) return print(jobText(title, lease));
  if (lease.state === "held" && !force) {
    throw new Exit("failed", `${jobText(title, lease)}: --force forgets it all the same`);
  }
  if (options.dryRun) return would([`forget the job ${title}`]);
  await forgetClaim(tree, name, force ? { fence: lease.fence } : lease);
  print(`${visible(title)} is forgotten`);
}

async function claim(tree: Tree, title: string, job: Job, options: Options): Promise<void> {
  const { keep = secondsOf(KEEP), ttl = secondsOf(TTL), retry, quiet } = options;
  const name = `once/${title}`;
  const ttlMs = ttl * 1000;
  const keepMs = Math.round(keep * 1000);
  // If several nodes ask at once, only the first may rerun the job.
  for (let mayRerun = options.rerun;; mayRerun = false) {
    const sentMs = uptimeMs();
    const { holder, lease } = await ask(tree, { kind: "take", name, ttlMs, keepMs, isRetry: retry });
    // The claim that was in the way has been given back since.
    if (!lease) continue;
    if (holder) {
      return await run(job, new HeldLease(options, { name, holder }, ttlMs, sentMs), lease.fence, keepMs);
    }
    if (mayRerun && lease.code) await forgetClaim(tree, name, lease);
    else if (lease.state === "lost" || lease.code) throw new Exit("failed", jobText(title, lease));
    else return quiet ? undefined : note(jobText(title, lease));
  }
}

/** Runs the job. It continues if the quorum is lost, because no other node starts it unasked. */
async function run(job: Job, held: HeldLease, fence: number, keepMs: number): Promise<never> {
  // LUX9_LOCK and LUX9_FENCE belong together.
  const isInLock = callerOf().environment.some((entry) => entry.startsWith("LUX9_LOCK="));
  await job.ready;
  const outcome = await job.run(isInLock ? {} : { LUX9_FENCE: `${fence}` });
  const code = typeof outcome === "number" ? outcome : undefined;
  held.waiting.subscribe(() => job[Symbol.dispose]());
  await held.release(keepMs, code);
  job.exit(code ?? NOT_STARTED);
}

async function forgetClaim(
  tree: Tree,
  name: string,
  { fence, renewal }: { fence: number; renewal?: number },
): Promise<void> {
  if ((await ask(tree, { kind: "drop", name, fence, renewal })).isGone) return;
  throw new Exit("failed", "The job or the members of the mesh have changed meanwhile: try again");
}

function jobText(title: string, lease: LeaseStatus | undefined): string {
  if (!lease) return `${visible(title)} has not been started`;
  return visible(`${title} was started on ${lease.node} and ${stateText(lease)}`);
}

function stateText({ state, code }: LeaseStatus): string {
  return {
    held: "is running",
    ended: `ended with exit code ${code}`,
    lost: "was lost: --retry starts it again",
  }[state];
}
