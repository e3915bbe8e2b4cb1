import type { Command } from "../base/command_line/command.ts";
import { waitSecondsOf } from "../base/command_line/option_values.ts";
import type { Tree } from "../../9p/mod.ts";
import { ask } from "./ask.ts";
import { Job, NOT_HELD, NOT_STARTED } from "../base/held_command/mod.ts";
import { checkedName, checkUsage, parseTtl } from "./lease_options.ts";
import { listLeases } from "./list_leases.ts";
import { lockText, LockWaiter } from "./lock_waiter.ts";
import { warnOfSingleVoter } from "./voters_warning.ts";
import { Exit } from "../base/exit.ts";
import { note, print, printJson, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { progress } from "../base/terminal/mod.ts";
import { DRY_RUN, dryRunNeeds, would } from "../base/command_line/dry_run.ts";
import { awaitEarlierChanges, giveBack, handOver, tellLateEnd } from "./handover.ts";

const TTL_SECONDS = 30;

interface Options extends ConnectOptions {
  readonly ttl?: number;
  readonly nonblock?: boolean;
  readonly wait?: number;
  readonly sync?: boolean;
  readonly list?: boolean;
  readonly json?: boolean;
  readonly free?: boolean;
  readonly force?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .usage("[options] <name> [[--] <command...>]")
    .argument("[name]", "the lock")
    .argument("[command...]", "what to run; without it, show who holds the lock")
    .option(
      "--ttl <time>",
      `free the lock this long after its holder has gone (default: ${TTL_SECONDS}s)`,
      parseTtl,
    )
    .option("-n, --nonblock", "give up at once if the lock is held")
    .option("-w, --wait <time>", "give up if the command cannot start within this time", waitSecondsOf)
    .option("--no-sync", "do not wait for the changes that earlier holders made in shared volumes")
    .option("--list", "list the locks that are held")
    .option("--json", "without a command: as JSON")
    .option("--free", "wait until the lease of a dead holder has run out; fail if the holder renews it")
    .option("--force", "with --free: take the lock from its holder at once")
    .option(...DRY_RUN)
    .details(`
All from the command's first word on belongs to the command. It gets LUX9_LOCK,
the name, and LUX9_FENCE, a number that is higher for each holder. The lock is
held until the command and all that it started have ended. If the lease cannot
be renewed, they are killed before it runs out. The exit code is the command's,
or ${NOT_HELD} if the lock was held by another or was lost.

The command starts when this node shows what earlier holders changed in shared
volumes and their synced folders. If those changes do not arrive, it does not
run, and the exit code is ${NOT_HELD} too. It is also ${NOT_HELD} if the command may have changed
shared files, and the lock was not released before its lease ran out. After a
holder has lost the lock, it is ${NOT_HELD} while a file of the lock has a conflict, or
until you have checked the files with which that holder may have undone work.

Examples:
  lux9 lock backup ./backup.sh
  lux9 lock --wait 5m deploy make -j4 deploy
  lux9 lock backup
  lux9 lock --list
  lux9 lock --free backup`)
    .action(lock);
}

async function lock(given: string | undefined, words: string[], options: Options): Promise<void> {
  const { list, json, free, force } = options;
  checkUsage(!list || given === undefined && !free, "--list takes no name");
  checkUsage(!json || words.length === 0, "--json takes no command");
  checkUsage(free ? words.length === 0 : !force, "--free takes no command, and --force is for --free");
  dryRunNeeds("--free", free, options);
  const name = list ? "" : checkedName(given);
  const waiter = new LockWaiter(options, name, (options.nonblock ? 0 : options.wait ?? Infinity) * 1000);
  using job = words.length > 0 ? new Job(words) : undefined;
  {
    // A node that is not there at the start is an error: the address may be wrong.
    await using tree = await connectToNode(options);
    // Warn people only: cron would mail the warning at every run.
    if (list && !json || Deno.stderr.isTerminal()) await warnOfSingleVoter(tree);
    if (list) {
      return await listLeases(tree, "lock/", json, ({ node, fence, ttlMs }) => [
        node,
        `fence ${fence}`,
        `ttl ${ttlMs / 1000}s`,
      ]);
    }
    if (options.dryRun) {
      const { lease } = await ask(tree, { kind: "show", name: `lock/${name}` });
      return would(
        lease
          ? [`take the lock ${name} from ${lease.node}${force ? "" : ", unless its holder is alive"}`]
          : [],
        json,
      );
    }
    if (free) await freeLock(tree, waiter, force);
  }
  if (job) return await run(job, waiter, (options.ttl ?? TTL_SECONDS) * 1000, options);
  await using tree = await connectToNode(options);
  const { lease } = await ask(tree, { kind: "show", name: `lock/${name}` });
  if (json) printJson(lease ? { ...lease, name } : null);
  else print(lockText(name, lease));
}

async function run(job: Job, waiter: LockWaiter, ttlMs: number, options: Options): Promise<never> {
  const { held, fence, hasHandover } = await waiter.take(ttlMs, job.ready) ?? giveUp(waiter.obstacle);
  const release = async () => {
    progress.end();
    await (hasHandover ? giveBack(held, waiter.lock) : held.release(ttlMs));
  };
  if (hasHandover) {
    let releasing: Promise<void> | undefined;
    using _signals = job.beforeDying(() => releasing = release());
    const obstacle = await awaitEarlierChanges(held, waiter, { skips: options.sync === false });
    // The signal's listener ends this process.
    if (releasing) await new Promise(() => {});
    if (obstacle) {
      await release();
      giveUp(obstacle);
    }
  }
  held.changed.subscribe(() =>
    job.tell(held.sentMs > -Infinity ? { kind: "renewed", sentMs: held.sentMs } : { kind: "lost" })
  );
  const outcome = await job.run(
    { LUX9_LOCK: waiter.lock, LUX9_FENCE: `${fence}` },
    { ttlMs, sentMs: held.sentMs },
  );
  if (outcome === "lost") {
    const message = `The lock ${visible(waiter.lock)} was lost while the command ran: ${held.trouble}`;
    held.stopRenewing();
    if (hasHandover) await tellLateEnd(held);
    giveUp(message);
  }
  held.waiting.subscribe(() => job[Symbol.dispose]());
  if (hasHandover && outcome !== "unstarted") {
    const trouble = await handOver(held, waiter.lock);
    if (trouble) giveUp(`The command ended with exit code ${outcome}, but ${trouble}`);
  } else await release();
  job.exit(outcome === "unstarted" ? NOT_STARTED : outcome);
}

async function freeLock(tree: Tree, waiter: LockWaiter, force: boolean | undefined): Promise<void> {
  const name = `lock/${waiter.lock}`;
  const { lease } = await ask(tree, { kind: "show", name });
  if (!lease) return;
  if (force) {
    if ((await ask(tree, { kind: "drop", name, fence: lease.fence })).isGone) return;
    throw new Exit("failed", "The members of the mesh have changed meanwhile: try again");
  }
  const held = lockText(waiter.lock, lease);
  note(`${held}: waiting up to ${lease.ttlMs / 1000} s for its lease to run out. --force does not wait`);
  const outcome = await waiter.outlast(lease) ?? giveUp(held);
  if (outcome === "renewed") {
    giveUp(`${held}, and its holder is alive: end the command there, or add --force`);
  }
}

function giveUp(message: string): never {
  progress.end();
  warn(message);
  Deno.exit(NOT_HELD);
}
