import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { addressOf, markMissing, ShareLinks } from "../../faces/access/mod.ts";
import { documentsToLink } from "../../faces/client/documents/mod.ts";
import { reachableSite } from "../../lib/io/reachable.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { NineError } from "../../os/mod.ts";
import { subcommand } from "../base/command_line/subcommands.ts";
import { homeOf } from "../base/home.ts";
import { secondsOf } from "../base/command_line/option_values.ts";
import { note, print, printJson, printLines, table, visible } from "../base/output.ts";
import { connectIfRunning, connectToNode } from "../base/connect.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { listenersOf } from "./listeners.ts";
import { ofPresentUsers } from "./present_users.ts";
import { treePath } from "../base/paths/locate.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

interface Options {
  readonly home?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
  readonly hidden?: boolean;
  readonly automerge?: "read" | "write";
  /** Seconds. */
  readonly expires?: number;
}

export function define(command: Command): void {
  command.details(`
Anybody who has a link can read its file or folder, until the link expires.
A link to a folder leaves out hidden files, and ends with that folder.

Examples:
  lux9 share-link /data/report.pdf
  lux9 share-link create /data/photos --expires 30d
  lux9 share-link create /docs/todo.json --automerge write
  lux9 share-link ls
  lux9 share-link revoke 3f9c01b2d4e6`);
  const add = (name: string, summary: string, example: string) =>
    subcommand(command, name, summary, { isDefault: name === "create" })
      .option("--home <dir>", "the node's data directory")
      .option("--json", "as JSON")
      .details(`\nExamples:\n  lux9 share-link ${name} ${example}`);
  add("create", "make a link and print it, this once (the default)", "/data/photos --expires 30d")
    .argument("<path>", "a file or folder of the tree")
    .option("--expires <time>", "as 12h or 30d (default: 7d)", secondsOf)
    .option("--hidden", "also show a folder's hidden files, such as .env and .git")
    .addOption(
      new Option("--automerge <right>", "make a WebSocket link for automerge-repo, to one document or all")
        .choices(["read", "write"]),
    )
    .action(create);
  add("ls", "list the links that work", "--json").alias("list").action(list);
  add("revoke", "end links and their downloads at once", "3f9c01b2d4e6")
    .argument("<id...>", "an id from lux9 share-link ls, or the link itself")
    .option(...DRY_RUN)
    .action(revoke);
}

async function create(given: string, options: Options): Promise<void> {
  const path = await treePath(given, options, { changes: true, mustExist: true });
  await using tree = await connectToNode(options);
  const { http = [], httpWaiting } = await listenersOf(tree);
  // Only the owner may read that file.
  const reachable = reachableSite(await tree.readText("/http.outer").then(JSON.parse).catch(() => http));
  const site = reachable ?? http.find((url) => url.startsWith("https:")) ?? http[0];
  if (site === undefined) {
    const step = `run lux9 open, or add http: ["127.0.0.1:8090"] to ${
      homeOf(options.home)
    }/lux9.yaml, and run lux9 apply`;
    throw new NineError("ENOENT", `The node serves no HTTP: ${httpWaiting ?? step}`);
  }
  const expires = options.expires === undefined ? undefined : new Date(Date.now() + options.expires * 1000);
  const documents = options.automerge &&
    await documentsToLink(tree, tree, cleanPath(path), options.automerge === "write");
  const { hidden } = options;
  const link = await linksOf(options).create(tree, { path: cleanPath(path), documents, expires, hidden });
  if (options.json) {
    return printJson({
      ...link,
      url: addressOf(site, link),
      publicUrl: reachable && addressOf(reachable, link),
    });
  }
  print(addressOf(site, link));
  if (link.document) note(`The document's URL is ${link.document}`);
  if (!Deno.stdout.isTerminal() && !Deno.stderr.isTerminal()) return;
  if (reachable === undefined && Deno.stderr.isTerminal()) {
    note(
      "It works on this machine only. Others need a network, and a listener such as --http 0.0.0.0:8443,mesh-ca",
    );
  }
  note(
    `It is not shown again. Expires: ${minute(link.expires)}. To end it: lux9 share-link revoke ${link.id}`,
  );
}

async function list(options: Options): Promise<void> {
  const stored = await ofPresentUsers(homeOf(options.home), linksOf(options).list());
  // Links can be listed without a node, but their paths cannot be checked then.
  await using tree = stored.length > 0 ? await connectIfRunning(options) : undefined;
  const links = tree ? await markMissing(tree, stored, linksOf(options)) : stored;
  if (options.json) return printJson(links);
  if (links.length === 0) return note("There are no links: lux9 share-link create PATH makes one");
  const rows = links.map(({ id, user = "(owner)", expires, path, automerge, hidden }) => {
    const terms = automerge ? `automerge ${automerge}` : hidden && "with hidden files";
    return [id, user, minute(expires), terms ? `${path} (${terms})` : path].map(visible);
  });
  printLines(table([["ID", "USER", "EXPIRES", "PATH"], ...rows]));
  for (const { id, path } of links.filter(({ isMissing }) => isMissing)) {
    note(`The link ${id} is broken: ${visible(path)} was moved or deleted. Put it back, or revoke the link`);
  }
}

async function revoke(ids: readonly string[], options: Options): Promise<void> {
  if (options.dryRun) {
    return would(ids.map((id) => `revoke the link ${linksOf(options).idOf(id)}`), options.json);
  }
  // A mistyped id must not leave the other links in force.
  const ends = await Promise.allSettled(ids.map((id) => linksOf(options).revoke(id)));
  for (const end of ends) if (end.status === "rejected") throw end.reason;
  if (options.json) printJson({ revoked: ids.length });
}

function linksOf({ home }: Options): ShareLinks {
  return new ShareLinks(httpFolder(homeOf(home)));
}

function minute(time: string): string {
  return time.replace(/:[^:]*$/, "Z");
}
