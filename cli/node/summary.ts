import type { Tree } from "../../9p/mod.ts";
import { ask, order } from "../../faces/client/control/mod.ts";
import { awaitStage } from "../../lib/stages/mod.ts";
import { realClock } from "../../lib/time/real_clock.ts";
import { reasonOf } from "../../os/mod.ts";
import { type Line, type Overview, readOverview } from "../../services/overview/mod.ts";
import { Exit } from "../exit.ts";
import { print, printJson, visible, warn } from "../output.ts";
import { momentText } from "../text/field_text.ts";

const MARKS = { ok: " ", working: "~", unknown: "?", attention: "!" };
const keyOf = ({ kind, name }: Line): string => `${kind} ${name}`;

/** Prints the verdict of `lux9 status`, and the lines behind it. */
export async function summary(
  tree: Tree,
  { json, check, wait }: { json?: boolean; check?: boolean; wait?: boolean },
): Promise<void> {
  const { overview, unsent } = wait
    ? await awaitSent(tree)
    : { overview: await readOverview(tree), unsent: [] };
  if (json) printJson(overview);
  else {
    print(visible(overview.verdict));
    overview.lines.forEach(printLine);
  }
  if (unsent.length > 0) {
    throw new Exit("failed", visible(`Not all is known to be sent: see ${unsent.map(keyOf).join(", ")}`));
  }
  if (check && overview.level === "attention") throw new Exit("failed", "");
}

function printLine(line: Line): void {
  const { kind, level, text, command, succeeded, awaySince } = line;
  const times = [
    awaySince && `not seen since ${momentText(awaySince)}`,
    succeeded && (level !== "ok" || kind === "vault") && `last success ${momentText(succeeded)}`,
  ];
  print(visible(`${MARKS[level]} ${keyOf(line)}: ${[text, ...times].filter(Boolean).join("; ")}`));
  if (command) print(visible(`    ${command}`));
}

/** Follows the present changes from stage to stage. A stage that had them once is done, although programs go on writing. */
async function awaitSent(tree: Tree): Promise<{ overview: Overview; unsent: Line[] }> {
  let overview = await readOverview(tree);
  const done = new Set<string>();
  const linesOf = (...kinds: Line["kind"][]) => overview.lines.filter(({ kind }) => kinds.includes(kind));

  await Promise.all(
    linesOf("folder").filter(({ folder }) => folder?.state !== "paused").map((line) =>
      order(tree, ["scan", line.name], "/folders.ctl").then(
        () => done.add(keyOf(line)),
        (thrown) => warn(reasonOf(thrown)),
      )
    ),
  );

  let [steps, before] = [0, ""];
  await awaitStage(async () => {
    overview = await readOverview(tree);
    const copies = linesOf("volume", "node");
    for (const line of copies) if (line.level === "ok") done.add(keyOf(line));
    const busy = copies.filter((line) => line.level === "working" && !done.has(keyOf(line)));
    const now = JSON.stringify(busy.map(({ text, progress }) => [text, progress]));
    if (now !== before) [steps, before] = [steps + 1, now];
    return { taken: 0, passed: -busy.length, steps };
  }, realClock(new AbortController().signal));

  if (linesOf("vault").some(({ level }) => level !== "ok")) {
    const rows: { volume: string; vault: string; gaps?: unknown }[] = JSON.parse(
      await ask(tree, ['{"do":"sync"}'], "/vaults.ctl"),
    );
    for (const { volume, vault, gaps } of rows) if (!gaps) done.add(`vault ${volume} in ${vault}`);
    overview = await readOverview(tree);
  }
  const unsent = linesOf("folder", "volume", "node", "vault", "check").filter((line) =>
    line.level === "working" ? !done.has(keyOf(line)) : line.level !== "ok" && !line.isSent
  );
  return { overview, unsent };
}
