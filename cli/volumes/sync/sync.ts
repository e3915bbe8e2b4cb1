import { Option } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import { print, printJsonLine, visible, warn } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { reasonOf } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";
import { type Carried, carry } from "./carry.ts";
import { conflictsOf } from "../../../faces/client/conflicts/mod.ts";
import { withEnds } from "./with_ends.ts";
import { checkVolumeArgument } from "./written_name.ts";
import { type Pair, pairsOf } from "./pairs.ts";
import { isSameHome, otherSide, ownSide, type Side } from "./side.ts";
import { FetchRelays } from "./fetch_relays.ts";
import { absentText, endingText, movedText, NOTHING, NOTHING_TO_SEND, progressText } from "./words.ts";
import type { ContentsChoice } from "../../../state/worker/mod.ts";
import { progress } from "../../base/terminal/mod.ts";
import { interruptible } from "../../base/interrupt.ts";
import { setTimeout as sleep } from "node:timers/promises";
import { refuseOrdinaryFolder } from "./ordinary_folder.ts";

interface Options extends ConnectOptions {
  volume?: string[];
  dryRun?: boolean;
  watch?: boolean;
  heal?: boolean;
  contents?: ContentsChoice;
  json?: boolean;
}

/** How long until two copies that are watched are compared again, ms. */
const WATCH_MS = 1000;
/** The delay before reconnecting to a lost side, ms. */
const AGAIN_MS = 3000;
/** The most recovery steps for one pair of copies. More would not converge. */
const STEPS_MAX = 6;
/** The most lines printed for merged files, and again for conflicts. */
const LINES_MAX = 50;
/** The longest name of a side. */
const NAME_LENGTH_MAX = 80;

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<other>", "a data directory, or a node: its socket, tcp!HOST!PORT, unix!/PATH")
    .option(
      "--volume <name...>",
      "only these volumes, by their names here (default: all volumes that both have)",
    )
    .option("--dry-run", "only show how much there is to exchange")
    .option("--watch", "keep running, and exchange each change until ^C")
    .option("--heal", "check all contents here, and repair damaged ones from the other replica")
    .addOption(
      new Option(
        "--contents <when>",
        "whole: fetch all contents of files; on-demand: fetch them when they are read (default: as before)",
      ).choices(["whole", "on-demand"]),
    )
    .option("--json", "as JSON, one line for each volume")
    .details(`
This is an advanced command for replicas outside a mesh. To sync an ordinary
folder, use lux9 share DIR --sync, or lux9 folder add DIR on a single machine.

Both replicas of a volume end up with the same tree. A change made on one side is copied to the other. Text files that
both sides changed are merged by lines. Where both changed the same lines, or a file that is not text, one version wins,
and the other one stays beside it as NAME.conflict-…; lux9 conflicts lists these. No version is lost. An exchange that
was stopped continues where it was. To make a first copy, use lux9 volume clone. With --contents on-demand, a file's
contents are fetched when it is first read, while --watch is running.

Examples:
  lux9 sync /media/stick/lux9
  lux9 sync tcp!backup!5640 --volume notes --dry-run`)
    .action(sync);
}

async function sync(other: string, options: Options): Promise<void> {
  for (const which of ["watch", "heal"] as const) {
    if (options.dryRun && options[which]) {
      throw new Exit("usage", `--dry-run and --${which} exclude each other`);
    }
  }
  for (const name of options.volume ?? []) checkVolumeArgument(name);
  if (isSameHome(options, other)) {
    throw new Exit(
      "usage",
      `${other} is the data directory itself: name another data directory or node to exchange with`,
    );
  }
  await interruptible(() => "Stopped: everything exchanged so far is kept", async (signal) => {
    let begun: HasNode | undefined;
    const onDone = (hasNode: HasNode) => begun = hasNode;
    for (let said = "";;) {
      try {
        return await bringTogether(other, options, signal, begun, onDone);
      } catch (thrown) {
        // After ^C, report the interruption instead of the error that it caused.
        signal.throwIfAborted();
        if (!options.watch || !begun) throw thrown;
        // The node may have restarted, or the machine slept.
        const reason = reasonOf(thrown);
        if (reason !== said) warn(`${visible(reason)}: retrying until ^C`);
        said = reason;
      }
      await sleep(AGAIN_MS, undefined, { signal });
    }
  });
}

/** Whether a node runs on each side. */
type HasNode = Readonly<Record<"mine" | "theirs", boolean>>;

/**
 * Opens both sides and syncs their volumes: once, or with `watch` until a side is lost. `onDone` is called after each
 * round. A side that had a node `before` needs it again: holding its home would keep that node from restarting.
 */
async function bringTogether(
  other: string,
  options: Options,
  signal: AbortSignal,
  before: HasNode | undefined,
  onDone: (hasNode: HasNode) => void,
): Promise<void> {
  refuseOrdinaryFolder(other);
  await using mine = await ownSide(options, signal, before?.mine);
  await using theirs = await otherSide(other, signal, before?.theirs);
  await using relays = new FetchRelays(mine, theirs);
  const pairs = await shared(mine, theirs, options.volume ?? []);
  let failed = false;
  for (let isFirst = true;; isFirst = false) {
    for (const pair of pairs) {
      if (options.watch) relays.open(pair);
      const isDone = await one(pair, mine, theirs, options, signal, isFirst).catch((thrown) => {
        // The other volumes go on without one that cannot be opened.
        if (options.watch || signal.aborted) throw thrown;
        return hasFailed(pair.here, reasonOf(thrown), options);
      });
      failed = !isDone || failed;
    }
    onDone({ mine: !mine.isHeld, theirs: !theirs.isHeld });
    if (!options.watch) break;
    progress.end();
    await sleep(WATCH_MS, undefined, { signal });
  }
  if (failed) throw new Exit("failed", "");
}

/** The volumes to exchange. */
async function shared(mine: Side, theirs: Side, wanted: readonly string[]): Promise<Pair[]> {
  const [here, there] = await Promise.all(
    [mine, theirs].map(async (side) => ({ name: side.name, volumes: await side.volumes() })),
  );
  return pairsOf({ here, there }, wanted);
}

/** Syncs one pair of copies. Returns whether the exchange was complete. */
async function one(
  pair: Pair,
  mine: Side,
  theirs: Side,
  { dryRun, heal, watch, contents, json }: Options,
  signal: AbortSignal,
  isTold: boolean,
): Promise<boolean> {
  const volume = pair.here;
  if (!heal && !watch && contents === undefined && await isOne(pair, mine, theirs)) {
    if (json) {
      printJsonLine(
        dryRun
          ? { volume, toSend: 0, toReceive: 0 }
          : { volume, ended: "done", ...NOTHING, merged: [], conflicts: [] },
      );
    } else if (isTold) print(`${visible(volume)}: ${dryRun ? NOTHING_TO_SEND : movedText(NOTHING)}`);
    return true;
  }
  const before = dryRun ? [] : await conflictsOf(mine, volume, signal);
  const carried = await carriedThrough(pair, mine, theirs, { dryRun, heal, watch, contents }, signal);
  const event = carried.own;
  if (event === undefined || "failed" in event || "progress" in event) {
    const failed = [event, carried.other].find((each) => each !== undefined && "failed" in each) as
      | { readonly failed: string }
      | undefined;
    return hasFailed(volume, failed?.failed ?? "the exchange ended without a reason", { json });
  }
  if ("dry" in event) {
    const { toSend, toReceive } = event.dry;
    if (json) printJsonLine({ volume, toSend, toReceive });
    else print(`${visible(volume)}: ${counted(toSend, "record")} to send, ${toReceive} to receive`);
    return true;
  }
  if (!("ended" in event)) return false;
  const known = new Set(before.map(({ path }) => path));
  const conflicts = (await conflictsOf(mine, volume, signal)).filter(({ path }) => !known.has(path));
  const { summary, ended, merged = [] } = event;
  const isMoved = summary.sent.records + summary.received.records + summary.received.chunks > 0;
  if (json) printJsonLine({ volume, ended: ended?.kind, ...summary, merged, conflicts });
  else if (isMoved || isTold && ended?.kind === "done") {
    print(`${visible(volume)}: ${movedText(summary)}`);
    printSome(merged.map((path) => `  merged: ${visible(path)}`), "lux9 sync --json names them");
    printSome(
      conflicts.map(({ path, of }) => `  conflict: ${visible(path)}, beside ${visible(of)}`),
      "lux9 conflicts ls lists them",
    );
  }
  for (const { reason } of [...summary.refused, ...summary.refusedByPeer]) {
    warn(`${visible(volume)}: ${visible(reason)}`);
  }
  if (summary.absent > 0 && (isTold || heal)) warn(`${visible(volume)}: ${absentText(summary)}`);
  if (ended?.kind !== "done") {
    const other = carried.other !== undefined && "failed" in carried.other
      ? ` (${carried.other.failed})`
      : "";
    warn(`${visible(volume)}: ${visible(endingText(ended) + other)}`);
  }
  // Healing has failed if contents are still missing.
  if (heal && summary.absent > 0) return false;
  return ended?.kind === "done" && summary.refused.length + summary.refusedByPeer.length === 0;
}

/** Prints lines, or of many the first ones and how many are left. */
function printSome(lines: readonly string[], where: string): void {
  for (const line of lines.slice(0, LINES_MAX)) print(line);
  if (lines.length > LINES_MAX) print(`  … and ${lines.length - LINES_MAX} more: ${where}`);
}

function hasFailed(volume: string, reason: string, { json }: Pick<Options, "json">): false {
  if (json) printJsonLine({ volume, ended: "failed", reason });
  warn(`${visible(volume)}: ${visible(reason)}`);
  return false;
}

/**
 * Whether two closed copies are known to be equal. This saves opening them, which is most of the time of an empty
 * exchange.
 */
async function isOne({ here, there }: Pair, mine: Side, theirs: Side): Promise<boolean> {
  const own = await mine.known(here);
  const other = own && await theirs.known(there);
  if (own === undefined || other === undefined) return false;
  const { haveNothingToTell } = await import("../../../state/volume/mod.ts");
  return haveNothingToTell(own, other, Math.floor(Date.now() / 1000));
}

/**
 * Runs an exchange, and the recovery steps that it calls for: a copy continues as a new incarnation, or merges the other's
 * state into its own.
 */
async function carriedThrough(
  pair: Pair,
  mine: Side,
  theirs: Side,
  { dryRun, heal, watch, contents }: Pick<Options, "dryRun" | "heal" | "watch" | "contents">,
  signal: AbortSignal,
): Promise<Carried> {
  // With --watch, settling would make a version each second of a file that is written continuously.
  const common = { isDry: dryRun ?? false, settles: !dryRun && !watch, heals: heal ?? false };
  const own = { ...common, contents, name: nameOf(mine) };
  const other = { ...common, name: nameOf(theirs) };
  for (let steps = 0;; steps++) {
    const carried = await exchanged(
      pair,
      mine,
      theirs,
      [{ do: "sync", ...own }, { do: "sync", ...other }],
      signal,
    );
    const isDone = [carried.own, carried.other].every((event) =>
      event === undefined || !("ended" in event) || event.ended?.kind === "done" && event.next === undefined
    );
    if (isDone || steps >= STEPS_MAX) return carried;
    // Loaded here, as most exchanges need no recovery.
    const { nextStep } = await import("../../../state/worker/mod.ts");
    const step = nextStep(carried.own, carried.other);
    if (step === undefined) return carried;
    if (step === "again") continue;
    const isOwn = step === "own rejoins";
    warn(
      `${visible(pair.here)}: ${
        visible(isOwn ? mine.name : theirs.name)
      } was offline for longer than records are kept, ` +
        "so it takes the other replica's state and merges its own changes into it",
    );
    const requests = isOwn
      ? [{ do: "rejoin" as const }, { do: "state" as const }] as const
      : [{ do: "state" as const }, { do: "rejoin" as const }] as const;
    const rejoined = await exchanged(pair, mine, theirs, requests, signal);
    for (const event of [rejoined.own, rejoined.other]) {
      if (event === undefined || "failed" in event) return rejoined;
    }
  }
}

async function exchanged(
  { here, there }: Pair,
  mine: Side,
  theirs: Side,
  requests: Parameters<typeof carry>[2],
  signal: AbortSignal,
): Promise<Carried> {
  return await withEnds(
    mine.end(here),
    theirs.end(there),
    (own, other) =>
      carry(own, other, requests, signal, (event) => {
        if ("progress" in event) progress.tell(`${visible(here)}: ${progressText(event.progress)}`);
      }),
  );
}

/** A side's name for its peer, cut to the longest allowed length. */
function nameOf({ name }: Side): string {
  return name.slice(-NAME_LENGTH_MAX);
}
