import type { Command } from "../base/command_line/command.ts";
import { O, type Tree } from "../../9p/client_only.ts";
import { type Hit, type Hits, HITS_MAX, search } from "../../faces/client/search/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { Exit } from "../base/exit.ts";
import { note, print, printJson, visible, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { progress, styled } from "../base/terminal/mod.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { treePath } from "../base/paths/locate.ts";
import { DRY_RUN, dryRunNeeds, would } from "../base/command_line/dry_run.ts";

interface Options extends ConnectAndJsonOptions {
  readonly in?: string;
  readonly limit?: string;
  readonly filesOnly?: boolean;
  readonly status?: boolean;
  readonly forget?: boolean;
}

const USUAL_LIMIT = 20;
/** How often the node is asked while its index catches up. */
const POLL_MS = 500;

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("[words...]", "all must occur, in the name or in the contents")
    .option("--in <path>", "only below this folder")
    .option("-n, --limit <count>", `at most this many files (default: ${USUAL_LIMIT})`)
    .option("-l, --files-only", "print only the paths")
    .option("--json", "as JSON")
    .option("--status", "show the state and size of the index")
    .option("--forget", "delete the index, until the next search")
    .option(...DRY_RUN)
    .details(`
Case and accents are ignored. The first search builds the index. Finding
nothing is exit code 1.

Examples:
  lux9 search rent 2024
  lux9 search '"notice period"' --in /data/contracts
  lux9 search 'invoic*' --limit 100 --files-only`)
    .action(run);
}

async function run(words: readonly string[], options: Options): Promise<void> {
  if ([words.length > 0, options.status, options.forget].filter(Boolean).length !== 1) {
    throw new Exit("usage", "Give the words to search for, or --status, or --forget");
  }
  dryRunNeeds("--forget", options.forget, options);
  await using tree = await connectToNode(options);
  if (options.forget) {
    await using ctl = await tree.open("/search/ctl", O.WRONLY);
    if (options.dryRun) return would(["delete the search index"], options.json);
    await ctl.write(0, new TextEncoder().encode("forget\n"));
    return;
  }
  if (options.status) {
    return print((await tree.readText(`/search/status${options.json ? ".json" : ""}`)).trimEnd());
  }
  const { hits, more, trouble, absent, cut } = await searchAll(tree, words.join(" "), options);
  if (trouble) warn(trouble);
  if (absent && !options.json) {
    note(
      `Skipped the contents of ${
        counted(absent, "file")
      }, which are not on this node: lux9 volume pin PATH fetches them`,
    );
  }
  if (cut && !options.json) {
    note(`Searched only the first 4 MiB of ${counted(cut, "long file")}: use grep for the rest`);
  }
  if (more && !options.json) note("There are more: add words, or raise --limit");
  if (hits.length === 0 && !options.json) note("Nothing was found");
  if (hits.length === 0 || trouble) throw new Exit("failed", "");
}

/** Asks until the index has caught up. Hits are printed as they come, so an index that is nearly current answers at once. */
async function searchAll(tree: Tree, words: string, options: Options): Promise<Hits> {
  const limit = limitOf(options.limit ?? `${USUAL_LIMIT}`);
  const path = options.in && cleanPath(await treePath(options.in, options));
  const printed = new Set<string>();
  for (;; await pause(POLL_MS)) {
    const found = await search(tree, { words, limit, path });
    for (const hit of options.json ? [] : found.hits) {
      if (printed.size === limit || printed.has(hit.path)) continue;
      printed.add(hit.path);
      print(options.filesOnly ? visible(hit.path) : linesOf(hit));
    }
    if (found.complete || found.trouble || printed.size === limit && found.more) {
      if (options.json) printJson(found);
      return found;
    }
    // Only the owner may read the status.
    const status = await tree.readText("/search/status.json").catch(() => "{}");
    const { names, waiting } = JSON.parse(status);
    progress.tell(
      `indexing${names ? `, ${names} names` : ""}${waiting ? `, ${waiting} documents to read` : ""}`,
    );
  }
}

function linesOf({ path, type, excerpt, marks }: Hit): string {
  const title = styled("bold", visible(path) + (type === "directory" ? "/" : ""));
  if (excerpt === "") return title;
  const cuts = [0, ...marks.flat(), excerpt.length];
  const parts = cuts.slice(1).map((end, i) => {
    const text = visible(excerpt.slice(cuts[i], end));
    return i % 2 === 1 ? styled(["bold", "red"], text) : text;
  });
  return `${title}\n  ${parts.join("")}`;
}

function limitOf(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= HITS_MAX) return Number(text);
  throw new Exit("usage", `--limit takes a whole number from 1 to ${HITS_MAX}`);
}
