import type { Tree } from "../../9p/client_only.ts";
import { pause } from "../../lib/async/pause.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { escapeLines } from "../../lib/text/escape.ts";
import { errnoName, errnoOf, reasonOf, unless } from "../../os/mod.ts";
import { MAKE_XATTR } from "../../servers/computed/mod.ts";
import type { Command } from "../command_line/command.ts";
import { numberWithin } from "../command_line/option_values.ts";
import { Exit } from "../exit.ts";
import { loggedReason, onPath } from "../on_path.ts";
import { plural, print, printJson, visible, warn } from "../output.ts";
import { locate } from "../paths/locate.ts";
import { reach, type WhereAndJson, withWhere } from "../reach.ts";
import { progress } from "../terminal/mod.ts";
import { explanationOf } from "../text/explanation.ts";
import { cleanPath } from "../tree_paths.ts";
import { findOutputs } from "./find_outputs.ts";
import { z } from "zod";

/** The size of a node's cache of results. */
const CACHE_BYTES = 1024 ** 3;
/** A module is blocked for a while after bad inputs, and an input may change while it is read. */
const RETRIED = ["EAGAIN", "ESTALE"];
const RETRY_MS = [1000, 2000, 4000, 8000, 16_000];

const MADE = z.object({
  size: z.number().optional(),
  isCached: z.boolean().optional(),
  node: z.string().optional(),
  failure: z.string().optional(),
  code: z.string().optional(),
  isOverQuota: z.boolean().optional(),
  inputs: z.array(z.string()).optional(),
});
type Made = z.infer<typeof MADE>;

interface Report {
  outputs: number;
  computed: number;
  cached: number;
  bytes: number;
  /** How many of the computed ones each other node made. */
  readonly nodes: Record<string, number>;
  readonly failed: { path: string; inputs: string[]; reason: string }[];
  /** Why the remaining outputs were not tried. */
  stopped?: string;
}

export function define(command: Command): void {
  withWhere(command)
    .argument(
      "<path>",
      "a directory with recipes, a computed directory or a computed file; also inside a mount",
    )
    .option(
      "--jobs <n>",
      "how many outputs are under way at once, on all nodes together",
      numberWithin(1, 64),
      16,
    )
    .option("--json", "as JSON")
    .details(`
The work is spread over the nodes that hold the inputs and allow --compute. Results go into this node's cache, so a second
run makes only the missing ones. The exit code is 1 if an output failed, or the user's translator time is used up.

Examples:
  lux9 compute /data/thumbs
  lux9 compute /data --json | jq -r '.failed[].inputs[]'`)
    .action(compute);
}

async function compute(
  given: string,
  { json, jobs, ...options }: WhereAndJson & { jobs: number },
): Promise<void> {
  const { paths: [path], where } = await locate([given], options, { prefersHere: true });
  await using tree = await reach(where);
  const report: Report = {
    outputs: 0,
    computed: 0,
    cached: 0,
    bytes: 0,
    nodes: Object.create(null),
    failed: [],
  };
  const fail = (path: string, reason: string, inputs: string[] = []) => {
    report.failed.push({ path, inputs, reason });
    const from = inputs.length > 0 ? `, from ${inputs.map(visible).join(", ")}` : "";
    if (!json) warn(`${visible(path)}${from}: ${escapeLines(reason)}`);
  };
  const { members, singles, cached } = await onPath(
    path,
    () =>
      findOutputs(
        tree,
        cleanPath(path),
        async (dir, thrown) => fail(dir, await loggedReason(tree, dir, thrown) ?? reasonOf(thrown)),
      ),
  );
  report.outputs = members.length + singles.length + report.failed.length;
  // A recipe that reduces a folder would compute its members one by one.
  for (const outputs of [members, singles]) {
    await mapConcurrently(outputs, jobs, async (output) => {
      if (report.stopped !== undefined) return;
      const { failure, isOverQuota, inputs, isCached, node, size = 0 }: Made = cached.has(output)
        ? { isCached: true, size: cached.get(output) }
        : await makePatiently(tree, output);
      if (isOverQuota) report.stopped = failure;
      else if (failure !== undefined) fail(output, failure, inputs);
      else report[isCached ? "cached" : "computed"]++;
      if (node !== undefined && !isCached) report.nodes[node] = (report.nodes[node] ?? 0) + 1;
      report.bytes += size;
      progress.tell(summaryOf(report));
    });
  }
  if (json) printJson(report);
  else print(summaryOf(report));
  if (report.bytes > CACHE_BYTES) {
    warn(
      `The outputs have ${bytesText(report.bytes)}, and the cache keeps 1 GiB: lux9 cp -r stores them all`,
    );
  }
  if (report.stopped !== undefined) {
    throw new Exit("failed", `${escapeLines(report.stopped)}. The same command resumes the work`);
  }
  if (report.failed.length > 0) throw new Exit("failed", "");
}

async function makePatiently(tree: Tree, path: string): Promise<Made> {
  for (const waitMs of RETRY_MS) {
    const made = await make(tree, path);
    if (!RETRIED.includes(made.code ?? "")) return made;
    await pause(waitMs);
  }
  return await make(tree, path);
}

async function make(tree: Tree, path: string): Promise<Made> {
  try {
    await using file = await tree.walk(path, { follow: true });
    const bytes = await unless(["ENODATA", "EOPNOTSUPP"], file.getxattr(MAKE_XATTR));
    if (bytes) return MADE.parse(JSON.parse(new TextDecoder().decode(bytes)));
    // An older node computes a file in order to explain it.
    const found = await explanationOf(tree, path);
    if (!found.computed) return { failure: `It is ${found.what}` };
    const { size, failure, stages } = found.explanation;
    return { size, failure, isCached: stages.every(({ from }) => from === "cache") };
  } catch (thrown) {
    // Without the node, one error is enough.
    await tree.stat("/");
    return { failure: reasonOf(thrown), code: errnoName(errnoOf(thrown)) };
  }
}

function summaryOf({ outputs, computed, cached, nodes, failed }: Report): string {
  const where = Object.entries(nodes).sort().map(([node, count]) => `${count} on ${visible(node)}`).join(
    ", ",
  );
  return `${plural(outputs, "output")}: ${computed} computed${
    where && ` (${where})`
  }, ${cached} cached, ${failed.length} failed`;
}
