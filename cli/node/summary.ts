import { pollUntil } from "../../lib/async/poll.ts";
import { withTarget } from "../../lib/text/lux9_command.ts";
import type { Tree } from "../../9p/mod.ts";
import {
  type Line,
  lineKey,
  type Overview,
  passesCheck,
  readOverview,
  unsentStages,
} from "../../services/overview/mod.ts";
import { awaitSent } from "./await_sent.ts";
import { Exit } from "../base/exit.ts";
import { print, printJson, visible } from "../base/output.ts";
import type { ConnectAndJsonOptions } from "../base/connect.ts";
import { momentText } from "../base/text/field_text.ts";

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
  const { overview: read, waited } = wait
    ? await awaitSent(tree)
    : { overview: await readSettled(tree, check ? SETTLE_MS : 0), waited: undefined };
  const lines = read.lines.map((line) => ({
    ...line,
    command: line.command && withTarget(line.command, { home: options.home }),
  }));
  const overview = { ...read, lines };
  if (json) printJson(overview);
  else {
    print(visible(overview.verdict));
    overview.lines.forEach(printLine);
  }
  const unsent = waited ? unsentStages(overview, waited) : [];
  if (unsent.length > 0) {
    throw new Exit("failed", visible(`Not all is known to be sent: see ${unsent.join(", ")}`));
  }
  if (check && !passesCheck(overview, waited)) throw new Exit("failed", "");
}

async function readSettled(tree: Tree, ms: number): Promise<Overview> {
  return await pollUntil(
    { timeoutMs: ms, intervalMs: LOOK_MS },
    () => readOverview(tree),
    (overview) => overview.level !== "working",
  );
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
