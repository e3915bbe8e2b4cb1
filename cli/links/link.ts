import { Option } from "commander";
import { saysYes } from "../base/terminal/confirmed.ts";
import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { ask, order, volumesOf } from "../../faces/client/control/mod.ts";
import type { LinkStatus, Review } from "../../services/links/mod.ts";
import { DOTFILES } from "../../services/links/settings.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { ignoreErrno, isWithin, NineError, resolvePath } from "../../os/mod.ts";
import { addSubcommands, subcommand } from "../base/command_line/subcommands.ts";
import { Exit } from "../base/exit.ts";
import { meshStatusOf, orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { note, print, printJson, printLines, printTable, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";
import { progress } from "../base/terminal/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";

interface Options extends ConnectAndJsonOptions {
  readonly from?: string;
  readonly recipe?: string;
  readonly trusted?: boolean;
  readonly share?: boolean;
  readonly yes?: boolean;
}

const EXAMPLES = `
Examples:
  lux9 link ~/.bashrc ~/.config/nvim
  lux9 link --trusted ~/.vimrc
  lux9 link ~/.gitconfig --recipe /vol/dotfiles/gitconfig.fn`;

export function define(command: Command): void {
  command.details(`
A linked file or folder stays a real one, and follows the volume dotfiles in both directions. Changes from the volume wait
for lux9 link approve, unless the link is trusted. On another machine, lux9 join and lux9 apply bring all links.
${EXAMPLES}
  lux9 link approve`);
  defineAdd(subcommand(command, "add", "link files and folders (the default)", { isDefault: true }));
  addSubcommands(command, [
    ["ls", "list the links and their states", (one) => common(one, "lux9 link ls").action(list)],
    ["diff", "show the changes that wait", (one) => forLinks(one, "lux9 link diff").action(diff)],
    ["approve", "show the changes that wait, and let them through", defineApprove],
    ["rm", "end links; their files stay on both sides", defineRemove],
  ]);
}

function common(command: Command, ...examples: string[]): Command {
  withConnectOptions(command).option("--json", "as JSON");
  return examples.length > 0 ? command.details(`\nExamples:\n  ${examples.join("\n  ")}`) : command;
}

function forLinks(command: Command, ...examples: string[]): Command {
  return common(command.argument("[files...]", "linked files or folders (default: all)"), ...examples);
}

function defineAdd(command: Command): void {
  common(command.argument("<files...>", "files or folders of this machine"))
    .option("--from <path>", "its path in a volume (default: the path below ~, in /vol/dotfiles)")
    .addOption(new Option("--recipe <path>", "follow the output of this recipe instead").conflicts("from"))
    .option("--trusted", "take changes without approval")
    .option("--no-trusted", "ask for approval again")
    .option("--no-share", "do not ask whether to share a new volume dotfiles")
    .details(`
If the volume has the file already, its version wins. A file that differs here is kept in /vol/link-history.
${EXAMPLES}`)
    .action(add);
}

async function add(files: string[], options: Options): Promise<void> {
  const { from, recipe, trusted, json } = options;
  if (files.length > 1 && (from ?? recipe) !== undefined) {
    throw new Exit("usage", "--from and --recipe take one file");
  }
  await using tree = await connectToNode(options);
  const known = await statusesOf(tree);
  const paths = files.map((file) => pathOf(file, options));
  const isNew = paths.some((path) => !known.some(({ file }) => pathOf(file, options) === path));
  if (isNew && recipe === undefined && (from === undefined || isWithin(from, `/vol/${DOTFILES}`))) {
    await provideVolume(tree, paths, options);
  }
  const terms = Object.entries({
    from,
    recipe,
    trusted: trusted === undefined ? undefined : trusted ? "on" : "off",
  })
    .flatMap(([key, value]) => value === undefined ? [] : [`${key}=${value}`]);
  const linked: LinkStatus[] = [];
  for (const path of paths) {
    const link = await askLinks<LinkStatus>(tree, ["add", path, ...terms]);
    linked.push(link);
    if (json) continue;
    print(visible(`Linked ${link.file} to ${link.source}${link.trusted ? ", trusted" : ""}`));
    if (link.replaced) {
      print(visible(`  replaced ${counted(link.replaced.files, "file")}, kept in ${link.replaced.at}`));
    }
    if (link.reason) print(visible(`  ${link.reason}`));
  }
  if (json) printJson(linked);
}

/** Makes the volume, unless this node or its mesh has one. The link's own subscription brings the mesh's volume. */
async function provideVolume(
  tree: Tree,
  paths: readonly string[],
  { share, addr, json }: Options,
): Promise<void> {
  if ((await volumesOf(tree)).some(({ name }) => name === DOTFILES)) return;
  const mesh = await ignoreErrno(["ENOENT"], tree.stat("/mesh")) && await meshStatusOf(tree);
  if (mesh?.volumes.some(({ name }) => name === DOTFILES)) return;
  for (const path of addr === undefined ? paths : []) {
    if (!await ignoreErrno(["ENOENT"], Deno.lstat(path))) {
      throw new NineError("ENOENT", `${path} does not exist`);
    }
  }
  const isShared = mesh && share && !json && TERMINAL.canAsk &&
    saysYes(
      `Share the new volume ${DOTFILES} with all members of the mesh? Otherwise it stays on this machine.`,
    );
  await order(tree, ["volume", "create", DOTFILES], "/ctl");
  await tree.setattr(`/vol/${DOTFILES}`, { mode: 0o700 });
  if (isShared) await orderMesh(tree, ["share", DOTFILES]);
  (json ? note : print)(
    isShared
      ? `Made the volume ${DOTFILES}, and shared it with all nodes of the mesh`
      : `Made the volume ${DOTFILES}. In a mesh, lux9 share ${DOTFILES} offers it to other nodes`,
  );
}

async function list(options: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const links = await statusesOf(tree);
  if (options.json) return printJson(links);
  if (links.length === 0) return print("No files are linked: see lux9 link --help");
  printTable(
    links.map(({ file, source, trusted, state, reason }) =>
      [file, source, trusted ? "trusted" : "", reason === undefined ? state : `${state}: ${reason}`].map(
        visible,
      )
    ),
  );
}

async function diff(files: string[], options: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const reviews = await reviewsOf(tree, files, options);
  if (options.json) return printJson(reviews);
  if (reviews.length === 0) print("No changes wait");
  reviews.forEach(printReview);
}

function defineApprove(command: Command): void {
  forLinks(command, "lux9 link approve", "lux9 link approve --yes ~/.bashrc")
    .option("--yes", "do not ask on a terminal")
    .option(...DRY_RUN)
    .action(approve);
}

async function approve(files: string[], options: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const reviews = await reviewsOf(tree, files, options);
  if (options.dryRun) {
    return would(
      reviews.map(({ file, changes }) => `let ${counted(changes.length, "change")} of ${file} through`),
      options.json,
    );
  }
  const approved: LinkStatus[] = [];
  if (reviews.length === 0 && !options.json) print("No changes wait");
  for (const review of reviews) {
    if (!options.json) {
      printReview(review);
      progress.end();
      if (!options.yes && Deno.stdin.isTerminal() && !saysYes(visible(`Approve ${review.file}?`))) continue;
    }
    const link = await askLinks<LinkStatus>(tree, ["approve", review.file, review.token]);
    approved.push(link);
    if (options.json) continue;
    const rest = link.reason === undefined ? "" : `; ${link.reason}`;
    print(visible(`Approved ${counted(review.changes.length, "change")} of ${review.file}${rest}`));
  }
  if (options.json) printJson(approved);
}

function defineRemove(command: Command): void {
  common(command.argument("<files...>", "linked files or folders"), "lux9 link rm ~/.bashrc").option(
    ...DRY_RUN,
  )
    .action(remove);
}

async function remove(files: string[], options: Options): Promise<void> {
  await using tree = await connectToNode(options);
  if (options.dryRun) {
    const linked = (await statusesOf(tree)).map(({ file }) => pathOf(file, options));
    return would(
      files.map((file) => pathOf(file, options)).map((file) =>
        linked.includes(file) ? `unlink ${file}` : refuse(`${file} is not linked: see lux9 link ls`)
      ),
      options.json,
    );
  }
  const removed: { file: string }[] = [];
  for (const given of files) {
    const { file } = await askLinks<{ file: string }>(tree, ["rm", pathOf(given, options)]);
    removed.push({ file });
    if (!options.json) print(visible(`Unlinked ${file}. It stays here, and in the volume`));
  }
  if (options.json) printJson(removed);
}

/** Only links that have changes. */
async function reviewsOf(tree: Tree, files: readonly string[], options: Options): Promise<Review[]> {
  const paths = files.length > 0
    ? files.map((file) => pathOf(file, options))
    : (await statusesOf(tree)).map(({ file }) => file);
  const reviews: Review[] = [];
  for (const path of paths) reviews.push(await askLinks(tree, ["review", path]));
  return reviews.filter(({ changes }) => changes.length > 0);
}

/** Control characters are escaped, so that a line cannot hide another. */
function printReview({ changes, more }: Review): void {
  for (const { file, diff } of changes) {
    printLines([visible(`=== ${file}`), ...diff.map((line) => line.split("\t").map(escapeText).join("\t"))]);
  }
  if (more > 0) print(`${counted(more, "more change")} will be shown after these`);
}

/** Another node expands `~` itself. */
function pathOf(file: string, { addr }: Options): string {
  return addr !== undefined && file.startsWith("~/") ? file : resolvePath(withUserFolder(file));
}

async function statusesOf(tree: Tree): Promise<LinkStatus[]> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/links.json"));
  if (text === undefined) {
    throw new Exit("failed", "This tree has no /links.json: it is not a node's root");
  }
  return JSON.parse(text);
}

async function askLinks<Answer>(tree: Tree, words: readonly string[]): Promise<Answer> {
  return JSON.parse(await ask(tree, words, "/links.ctl"));
}
