import type { Tree } from "../../9p/client_only.ts";
import { pause } from "../../lib/async/pause.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { escapeLines } from "../../lib/text/escape.ts";
import { exists, reasonOf } from "../../os/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { numberWithin } from "../base/command_line/option_values.ts";
import { Exit } from "../base/exit.ts";
import { onPath } from "../base/on_path.ts";
import { print, printJson, printJsonLine, warn } from "../base/output.ts";
import { locate } from "../base/paths/locate.ts";
import {
  type ConnectAndJsonOptions,
  type ConnectOptions,
  connectToNode,
  withConnectOptions,
} from "../base/connect.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { beginPass } from "./outputs/begin_pass.ts";
import { CACHE_BYTES, computeAll, type PassOptions, summaryOf } from "./outputs/compute_all.ts";
import { Mirror } from "./outputs/mirror.ts";
import { untilSettled } from "./outputs/settle.ts";
import { watchChanges } from "./outputs/watch_changes.ts";
import type { FoundOutputs } from "./outputs/find_outputs.ts";
import { InputFolders } from "./outputs/input_folders.ts";
import { TargetInTree } from "./outputs/target_in_tree.ts";
import { DEFAULT_JOBS } from "./outputs/batches.ts";

const REDIAL_MS = 1000;

interface Options extends ConnectAndJsonOptions {
  readonly jobs: number;
  readonly to?: string;
  readonly watch?: boolean;
  readonly strict?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument(
      "<path>",
      "a directory with recipes, a computed directory or a computed file; also inside a mount",
    )
    .option(
      "--jobs <n>",
      "how many outputs are under way at once, on all nodes together",
      numberWithin(1, 64),
      DEFAULT_JOBS,
    )
    .option("--to <dir>", "keep copies of the outputs in this ordinary folder")
    .option("--watch", "keep running, and compute again after each change")
    .option("--strict", "count an output with notes as failed")
    .option("--json", "as JSON")
    .details(`
The work is spread over the nodes that hold the inputs and allow --compute. Results go into this node's cache, so a second
run makes only the missing ones. The exit code is 1 if an output failed, or the user's translator time is used up.

--to rewrites only the copies that have changed, and removes those of former outputs. It never replaces or removes a file
that it did not write. A failed output keeps its last copy.

Examples:
  lux9 compute /data/thumbs
  lux9 compute /data/blog/site --to public --watch
  lux9 compute /data --json | jq -r '.failed[].inputs[]'`)
    .action(compute);
}

async function compute(given: string, { json, jobs, to, watch, strict, ...options }: Options): Promise<void> {
  // The tree's meaning of `.` or `data` would publish the outputs of other projects.
  const isStrict = to !== undefined && !given.startsWith("/") && exists(given);
  const { paths: [path], connectOptions } = await locate([given], options, {
    prefersHere: true,
    needsVolume: true,
    isStrict,
  });
  const top = cleanPath(path);
  if (isStrict && top === "/" && path === given) {
    throw new Exit(
      "usage",
      "This folder is neither synced, served nor mounted: name the project's path in the tree, or / for all outputs",
    );
  }
  await using tree = await connectToNode(connectOptions);
  const pass: PassOptions = {
    jobs,
    isStrict: strict === true,
    mirror: to === undefined ? undefined : new Mirror(to, top),
    onMessage: (line) => json ? undefined : warn(line),
  };
  const target = to === undefined ? undefined : await TargetInTree.find(tree, to);
  const folders = await InputFolders.of(tree, target);
  if (watch) {
    await folders.takeIn([top]);
    for (const [folder, gap] of folders.gaps) warn(escapeLines(`${folder}: ${gap}`));
    await onPath(path, () => tree.stat(top));
    return await keepComputing(tree, connectOptions, top, { ...pass, target }, json);
  }
  let passes = 0;
  const printed = new Set<string>();
  const onMessage = (line: string) => {
    if (!printed.has(line)) pass.onMessage(line);
    printed.add(line);
  };
  const { report, isSettled } = await untilSettled(async () => {
    await beginPass(tree, passes++ > 0);
    return (await computeAll(tree, top, { ...pass, target, folders, onMessage })).report;
  });
  if (json) printJson(report);
  else print(summaryOf(report));
  if (report.bytes > CACHE_BYTES && to === undefined) {
    warn(
      `The outputs have ${bytesText(report.bytes)}, and the cache keeps 1 GiB: lux9 cp -r stores them all`,
    );
  }
  if (report.stopped !== undefined) {
    throw new Exit("failed", `${escapeLines(report.stopped)}. The same command resumes the work`);
  }
  if (report.failed.length > 0) throw new Exit("failed", "");
  if (!isSettled) {
    throw new Exit(
      "failed",
      "The inputs kept changing, so the copies may be of different versions: run the command again, or add --watch",
    );
  }
}

/** Prints only the passes that bring news, and outlasts failures and restarts of the node. */
async function keepComputing(
  first: Tree,
  connectOptions: ConnectOptions,
  top: string,
  options: PassOptions,
  json = false,
): Promise<never> {
  let printed: Set<string> | undefined;
  let lastGood: FoundOutputs | undefined;
  let { target } = options;

  async function pass(tree: Tree, stale?: Set<string>): Promise<void> {
    const known = stale && lastGood;
    for (const path of stale ?? []) known?.cached.delete(path);
    lastGood = undefined;
    const messages = new Set<string>();
    const onMessage = (line: string, show = options.onMessage) => {
      messages.add(line);
      if (!printed?.has(line)) show(line);
    };
    try {
      await beginPass(tree);
      // A new connection has to name the copies again, and the folder may have been added to the tree.
      if (options.mirror && !known && target?.tree !== tree) {
        target = await TargetInTree.find(tree, options.mirror.folder);
      }
      const { report, found } = await computeAll(tree, top, { ...options, known, target, onMessage });
      if (report.failed.length === 0) lastGood = found;
      const { computed, mirror, stopped } = report;
      if (stopped !== undefined) onMessage(escapeLines(stopped));
      const changes = mirror ? mirror.written + mirror.removed : computed;
      if (changes > 0 || !printed || messages.symmetricDifference(printed).size > 0) {
        if (json) printJsonLine(report);
        else print(summaryOf(report));
      }
    } catch (thrown) {
      onMessage(escapeLines(reasonOf(thrown)), warn);
    }
    printed = messages;
  }

  for (
    let tree: Tree | undefined = first;;
    tree = await connectToNode(connectOptions).catch(() => undefined)
  ) {
    if (tree) {
      await watchChanges(tree, top, pass.bind(undefined, tree));
      warn("The node does not answer: trying again");
    }
    await pause(REDIAL_MS);
  }
}
