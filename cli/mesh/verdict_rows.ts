import { pollUntil } from "../../lib/async/poll.ts";
import { Errno, errnoOf, NineError, type Tree } from "../../9p/mod.ts";
import type { NodeVerdict } from "../../services/overview/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";

const MARKS = { attention: "!", warning: "*", unknown: "?", away: " ", ok: " " };
const WORDS = {
  attention: "needs attention",
  warning: "warning",
  unknown: "unknown",
  away: "away",
  ok: "ok",
};
/** Longer than a node waits for a report. */
const AWAIT_MS = 90_000;
const LOOK_MS = 1000;

/** Empty for anybody but the owner, and for a node that has no `/fleet.json`. */
export async function readVerdicts(tree: Tree): Promise<NodeVerdict[]> {
  return await awaitVerdicts(tree, 0).catch((thrown) => {
    if (errnoOf(thrown) === Errno.EACCES || errnoOf(thrown) === Errno.ENOENT) return [];
    throw thrown;
  });
}

/** Also waits for the nodes that are slow to answer or should be back soon, since a check must not pass them over. */
export function awaitVerdicts(tree: Tree, timeoutMs = AWAIT_MS): Promise<NodeVerdict[]> {
  return pollUntil(
    { timeoutMs, intervalMs: LOOK_MS },
    () => read(tree),
    (nodes) => !nodes.some(({ isAwaited }) => isAwaited),
  );
}

async function read(tree: Tree): Promise<NodeVerdict[]> {
  try {
    return JSON.parse(await tree.readText("/fleet.json")).nodes;
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.EACCES) {
      throw new NineError("EACCES", "Only the node's owner may check the mesh");
    }
    if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
    throw new NineError(
      "ENOENT",
      "This node has no /fleet.json, so it cannot check the mesh: upgrade and restart it",
    );
  }
}

/** Mark and name, level, version, the age of the report, and the first problem. */
export function verdictRow(
  { name, level, version = "", ageMs, problems, leftOut = 0 }: NodeVerdict,
): string[] {
  const more = problems.length - 1 + leftOut;
  return [
    `${MARKS[level]} ${name}`,
    WORDS[level],
    version,
    ageMs === undefined ? "" : `${Math.round(ageMs / 1000)} s ago`,
    problems.length === 0 ? "" : `${problems[0].text}${more > 0 ? ` (and ${more} more)` : ""}`,
  ].map((cell) => escapeText(cell));
}
