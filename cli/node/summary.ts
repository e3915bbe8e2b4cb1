import { pollUntil } from "../../lib/async/poll.ts";
import type { Tree } from "../../9p/mod.ts";
import { ask, order } from "../../faces/client/control/mod.ts";
import { awaitStage, STALL_MS } from "../../lib/stages/mod.ts";
import { realClock } from "../../lib/time/real_clock.ts";
import { reasonOf } from "../../os/mod.ts";
import {
  copiesAwaited,
  copiesDone,
  isAway,
  type Line,
  lineKey,
  linesOf,
  type Overview,
  passesCheck,
  readOverview,
  unsentLines,
} from "../../services/overview/mod.ts";
import { Exit } from "../exit.ts";
import { note, print, printJson, shellWord, visible, warn } from "../output.ts";
import type { ConnectAndJsonOptions, ConnectOptions } from "../connect.ts";
import { momentText } from "../text/field_text.ts";

const MARKS = { ok: " ", working: "~", unknown: "?", attention: "!" };
const WARNING_MARK = "*";
/** `--check` gives changes that are on their way this long, so that a passing scan raises no alarm. */
const SETTLE_MS = 3000;
const LOOK_MS = 250;

/** Prints the verdict of `lux9 status`, and the lines behind it. */
export async function summary(
  tree: Tree,
  { json, check, wait, ...options }: ConnectAndJsonOptions & { check?: boolean; wait?: boolean },
): Promise<void> {
  const { overview: read, unsent } = wait
    ? await awaitSent(tree)
    : { overview: await readSettled(tree, check ? SETTLE_MS : 0), unsent: [] };
  const lines = read.lines.map((line) => ({
    ...line,
    command: line.command && withTarget(line.command, options),
  }));
  const overview = { ...read, lines };
  if (json) printJson(overview);
  else {
    print(visible(overview.verdict));
    overview.lines.forEach(printLine);
  }
  if (unsent.length > 0) {
    throw new Exit("failed", visible(`Not all is known to be sent: see ${unsent.map(lineKey).join(", ")}`));
  }
  if (check && !passesCheck(overview, { hasWaited: wait ?? false })) throw new Exit("failed", "");
}

async function readSettled(tree: Tree, ms: number): Promise<Overview> {
  return await pollUntil(
    { timeoutMs: ms, intervalMs: LOOK_MS },
    () => readOverview(tree),
    (overview) => overview.level !== "working",
  );
}

/** Points a command for this node at the home that was asked. */
function withTarget(command: string, { home }: ConnectOptions): string {
  if (home === undefined || !command.startsWith("lux9 ") || / # on \S+$/.test(command)) return command;
  const flag = `--home ${shellWord(home)}`;
  const words = command.match(/(?:'[^']*'|\\.|\S)+/g)!.map((word) => word === "&&" ? `${flag} &&` : word);
  const end = words.findIndex((word) => word === "#" || word === "--");
  return words.toSpliced(end < 0 ? words.length : end, 0, flag).join(" ");
}

function printLine(line: Line): void {
  const { kind, level, text, command, succeeded, awaySince, scannedAt } = line;
  const times = [
    awaySince && `not seen since ${momentText(awaySince)}`,
    scannedAt && level === "ok" && `last scan ${momentText(scannedAt)}`,
    succeeded && (level !== "ok" || kind === "vault") && `last success ${momentText(succeeded)}`,
  ];
  print(
    visible(
      `${line.isWarning ? WARNING_MARK : MARKS[level]} ${lineKey(line)}: ${
        [text, ...times].filter(Boolean).join("; ")
      }`,
    ),
  );
  if (command) print(visible(`    ${command}`));
}

/** Follows the present changes from stage to stage. A stage that had them once is done, although programs go on writing. */
async function awaitSent(tree: Tree): Promise<{ overview: Overview; unsent: Line[] }> {
  let overview = await readOverview(tree);
  const done = new Set<string>();

  await Promise.all(
    linesOf(overview, "folder").filter(({ folder }) => folder?.state !== "paused").map((line) =>
      order(tree, ["scan", line.name], "/folders.ctl").then(
        () => done.add(lineKey(line)),
        (thrown) => warn(reasonOf(thrown)),
      )
    ),
  );

  // A node that fails again and again repeats its states, which is no progress.
  const states = new Set<string>();
  const awaited = new Set<string>();
  await awaitStage(async () => {
    overview = await readOverview(tree);
    for (const line of copiesDone(overview)) done.add(lineKey(line));
    const busy = copiesAwaited(overview, done);
    for (const line of busy) {
      const { name, text, progress } = line;
      if (!isAway(line)) states.add(JSON.stringify([name, text, progress]));
      else if (!awaited.has(name)) {
        awaited.add(name);
        note(`Waiting up to ${STALL_MS / 1000} s for ${visible(name)}, which is away`);
      }
    }
    return { taken: 0, passed: -busy.length, steps: states.size };
  }, realClock(new AbortController().signal));

  // A vault that was current at the last contact is asked too, since it may have lost objects since.
  if (linesOf(overview, "vault").length > 0) {
    const rows: { volume: string; vault: string; gaps?: unknown }[] = JSON.parse(
      await ask(tree, ['{"do":"sync","onlyLists":true}'], "/vaults.ctl").catch((thrown) => {
        warn(reasonOf(thrown));
        return "[]";
      }),
    );
    for (const { volume, vault, gaps } of rows) if (!gaps) done.add(`vault ${volume} in ${vault}`);
    overview = await readOverview(tree);
  }
  return { overview, unsent: unsentLines(overview, done) };
}
