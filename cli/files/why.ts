import { readlink } from "node:fs/promises";
import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { Exit } from "../base/exit.ts";
import { type LoggedError, readErrors, volumesOf } from "../../faces/client/control/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { explanationOf, uncachedLines } from "../base/text/explanation.ts";
import { type Level, withLevel } from "../base/command_line/level.ts";
import { locate } from "../base/paths/locate.ts";
import { print, printJson, printTable, visible } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { isWithin } from "../../os/mod.ts";
import { cacheText } from "../volumes/cache_text.ts";

export function define(command: Command): void {
  withLevel(withConnectOptions(command), "only the last reason", "also who asked, and how often")
    .argument("[path]", "the path that failed, in the node's tree or inside a mount", "/")
    .option("--json", "as JSON")
    .details(`
Over 9P a program receives an error number at most. The node logs the full reason. This command shows the errors on
the path and below it, newest last. If there are none, it shows whether a stored file hides a file that a recipe would
compute.

Examples:
  lux9 why /data/report.html
  lux9 why ~/tree/data/report.html
  lux9 why /mesh      what other nodes were refused, or did wrong
  lux9 why --level brief`)
    .action(why);
}

async function why(
  given: string,
  { json, level, ...options }: ConnectAndJsonOptions & { level: Level },
): Promise<void> {
  if (!json && await isRefusedLink(given)) return print(refusedLinkText(given));
  const { paths: [path], connectOptions } = await locate([given], options, { prefersHere: true });
  await using tree = await connectToNode(connectOptions);
  const clean = cleanPath(path);
  const errors = (await readErrors(tree)).filter((error) => isAbout(error, clean));
  if (json) return printJson(errors);
  const waits = await cacheErrors(tree, clean);
  if (level !== "brief" || errors.length === 0) { for (const line of waits) print(visible(line)); }
  if (waits.length > 0 && errors.length === 0) return;
  const remarks = errors.length === 0 ? await remarksOn(tree, clean) : [];
  if (remarks.length > 0) return print(remarks.join("\n"));
  if (errors.length === 0) {
    throw new Exit(
      "failed",
      `No errors on ${visible(clean)}: the node keeps the last 1000 since its start`,
    );
  }
  if (level === "brief") return print(escapeText(errors.at(-1)!.reason));
  for (const { time, code, request, path, reason, user } of errors) {
    const by = level === "expert" ? `  by ${visible(user)}` : "";
    print(`${time}  ${code}  ${request}  ${visible(path ?? "?")}${by}\n    ${escapeText(reason)}`);
  }
  if (level === "expert") printTotals(errors);
}

/** The mount itself refuses such a link, so the node has no error about it. Nothing else makes readlink(2) fail with EPERM. */
function isRefusedLink(path: string): Promise<boolean> {
  return readlink(path).then(() => false, ({ code }) => code === "EPERM");
}

function refusedLinkText(path: string): string {
  return `${visible(path)}: a symlink on this path may lead out of the mount. ` +
    "To follow such links on this machine, mount with --no-contain-links";
}

/** A write that waits has no error. */
async function cacheErrors(tree: Tree, path: string): Promise<string[]> {
  return (await volumesOf(tree).catch(() => [])).flatMap(({ name, at, cache }) =>
    (cache?.areWritersWaiting || cache?.trouble) &&
      at.some((place) => isWithin(path, place) || isWithin(place, path))
      ? [`${name} ${cacheText(cache)}: see lux9 status`]
      : []
  );
}

function printTotals(errors: readonly LoggedError[]): void {
  const groups = [...Map.groupBy(errors, ({ code, user }) => `${code} ${user}`).values()];
  const rows = groups.sort((a, b) => b.length - a.length).map((same) => {
    const [{ code, user, time }] = same;
    return [String(same.length), code, user, time, same.at(-1)!.time].map(visible);
  });
  print("");
  printTable([["COUNT", "CODE", "USER", "FIRST", "LAST"], ...rows], [0]);
}

/** Reports a stored file that hides a recipe's output, and an output that is not cached. Neither is an error, but both may surprise. */
async function remarksOn(tree: Tree, path: string): Promise<string[]> {
  if (tree.client.dialect !== "9P2000.L") return [];
  const found = await explanationOf(tree, path).catch(() => undefined);
  if (found?.computed) return uncachedLines(found.explanation);
  return found?.hidden === undefined ? [] : [`${visible(path)}: ${found.what}`];
}

function isAbout({ path, request }: LoggedError, wanted: string): boolean {
  if (wanted === "/") return true;
  // The reason why a peer is unreachable also explains errors below /n/NODE.
  if (path === wanted.replace(/^\/n\/([^/]+).*/, "/mesh/peers/$1")) return true;
  if (path === undefined) return false;
  // A refused save of a view is also about its source.
  const paths = /clunk|fsync/i.test(request) ? [path, path.replace(/^\/x\/[^/]+/, "")] : [path];
  return paths.some((one) => one === wanted || one.startsWith(`${wanted}/`));
}
