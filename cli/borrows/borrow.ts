import { setTimeout as sleep } from "node:timers/promises";
import type { Command } from "../base/command_line/command.ts";
import { BORROW_VARIABLE, borrowKeysIn, type BorrowStatus } from "../../9p/client_only.ts";
import type { Tree } from "../../9p/mod.ts";
import { Job, NOT_HELD, NOT_STARTED } from "../base/held_command/mod.ts";
import { checkUsage, parseTtl } from "../agreed/lease_options.ts";
import { OpenBorrow } from "./open_borrow.ts";
import { secondsOf, waitSecondsOf } from "../base/command_line/option_values.ts";
import { locate } from "../base/paths/locate.ts";
import { printJson, printLines, table, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { progress } from "../base/terminal/mod.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { DRY_RUN, dryRunNeeds, refuse, would } from "../base/command_line/dry_run.ts";

const TTL_SECONDS = 30;
/** How long the node has to say why it has ended a borrow. */
const REASON_MS = 1000;

interface Options extends ConnectOptions {
  readonly shared?: boolean;
  readonly nonblock?: boolean;
  readonly wait?: number;
  readonly for?: number;
  readonly ttl?: number;
  readonly othersWait?: number;
  readonly list?: boolean;
  readonly json?: boolean;
  readonly end?: string;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .usage("[options] <path> [--] <command...>")
    .argument("[path]", "a file or folder, in the node's tree or inside a mount")
    .argument("[command...]", "what to run")
    .option("-s, --shared", "let others read; nobody writes, not even the command")
    .option("-n, --nonblock", "give up at once if another borrow is in the way")
    .option("-w, --wait <time>", "give up if one is still in the way after this time", waitSecondsOf)
    .option("--for <time>", "end the borrow, and stop the command, after this time", secondsOf)
    .option(
      "--ttl <time>",
      `end it this long after its holder has stopped answering (default: ${TTL_SECONDS}s)`,
      parseTtl,
    )
    .option(
      "--others-wait <time>",
      "how long others' requests wait before they get EBUSY (default: 30s)",
      waitSecondsOf,
    )
    .option("--list", "list the borrows")
    .option("--json", "with --list: as JSON")
    .option("--end <id>", "take a borrow from its holder")
    .option(...DRY_RUN)
    .details(`
Without --shared, nobody but the command opens or changes the path and what is
below it. The command uses it by lux9 commands or through lux9 mount. A borrow
holds on this node only: other nodes can change their replicas, and programs can
change a host folder directly. If it is lost, the command is stopped. The exit
code is the command's, or ${NOT_HELD} if the borrow was refused or lost.

Examples:
  lux9 borrow --shared /data -- tar -cf backup.tar -C ~/tree data
  lux9 borrow --wait 5m /data/db -- ./migrate.sh
  lux9 borrow --list`)
    .action(borrow);
}

async function borrow(given: string | undefined, words: string[], options: Options): Promise<void> {
  const { list, json, end } = options;
  checkUsage(list || !json, "--json is for --list");
  dryRunNeeds("--end", end !== undefined, options);
  if (list || end !== undefined) {
    checkUsage(
      given === undefined && !(list && end),
      "--list and --end take no path, and exclude each other",
    );
    await using tree = await connectToNode(options);
    // Also for the list: this explains a node without borrows.
    const open = await OpenBorrow.open(tree);
    if (options.dryRun) {
      const { path, user } = (await borrowsOf(tree)).find(({ id }) => `${id}` === end) ??
        refuse(`There is no borrow ${end}: see lux9 borrow --list`);
      return would([`take the borrow of ${path} from ${user}`]);
    }
    return end === undefined ? await listBorrows(tree, json) : await open.say("end", end);
  }
  checkUsage(given !== "", "The path is empty: is a variable not set?");
  checkUsage(words.length > 0, "Give a path and a command, or --list");
  checkUsage(!given!.includes("\n"), "A path with a newline cannot be borrowed: borrow its folder");
  const { paths: [path], connectOptions } = await locate([given!], options, { prefersHere: true });
  const key = crypto.randomUUID();
  const keys = [...borrowKeysIn(Deno.env.get(BORROW_VARIABLE)), key].join(" ");
  // For the subreaper, in which a mount finds the keys of a command that has emptied its environment.
  Deno.env.set(BORROW_VARIABLE, keys);
  using job = new Job(words, "borrow");
  const open = await OpenBorrow.open(await connectToNode({ ...connectOptions, aname: undefined }));
  const ttlMs = (options.ttl ?? TTL_SECONDS) * 1000;
  const whole = cleanPath(`${connectOptions.aname ?? ""}/${cleanPath(path)}`);
  // The borrow's time must not pass while the subreaper starts.
  await job.ready;
  await open.say(options.shared ? "shared" : "exclusive", whole, ...settings(options, key, words[0]));
  if (!await open.granted((reason) => progress.tell(visible(reason)))) giveUp(open.trouble);

  const ended = open.ended();
  const lost = async (): Promise<never> => {
    await Promise.race([ended, sleep(REASON_MS)]);
    giveUp(`The borrow of ${whole} was lost before the command had ended: ${open.trouble}`);
  };
  const sentMs = await open.renew() ?? await lost();
  void open.keepRenewing(ttlMs, (sentMs) => job.tell({ kind: "renewed", sentMs }));
  const running = job.run({ [BORROW_VARIABLE]: keys }, { ttlMs, sentMs });
  void ended.then(() => job.tell({ kind: "lost" }));
  const outcome = await running;
  // Only the node knows whether the borrow has lasted: a backup must not pass for consistent otherwise.
  if (outcome === "lost" || !await open.release(ttlMs)) return await lost();
  job.exit(outcome === "unstarted" ? NOT_STARTED : outcome);
}

function settings(options: Options, key: string, program: string): string[] {
  return Object.entries({
    key,
    wait: options.nonblock ? 0 : options.wait,
    ttl: options.ttl ?? TTL_SECONDS,
    for: options.for,
    others: options.othersWait,
    note: `${visible(program).slice(-100)}, pid ${Deno.pid}`,
  }).flatMap(([name, value]) => value === undefined ? [] : `${name}=${value}`);
}

async function listBorrows(tree: Tree, json: boolean | undefined): Promise<void> {
  const all = await borrowsOf(tree);
  if (json) return printJson(all);
  printLines(
    table(
      all.map(({ id, state, kind, path, user, note, waiters }) =>
        [`${id}`, state, kind, path, user, `${waiters} waiting`, note].map(visible)
      ),
    ),
  );
}

async function borrowsOf(tree: Tree): Promise<BorrowStatus[]> {
  return JSON.parse(new TextDecoder().decode(await tree.readFile("/borrows/status.json")));
}

function giveUp(message: string): never {
  progress.end();
  warn(visible(message));
  Deno.exit(NOT_HELD);
}
