import type { Command } from "../../base/command_line/command.ts";
import { statusOf } from "../../../faces/client/modules/mod.ts";
import { exists, ignoreErrno, joinPath } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { homeOf, USUAL_HOME } from "../../base/home.ts";
import { checkForInstall, install } from "../../translators/modules/installed.ts";
import { readModuleFiles } from "../../translators/modules/module_files.ts";
import { unpackedImage } from "./oci/mod.ts";
import { note, print, visible } from "../../base/output.ts";
import { connectToNode } from "../../base/connect.ts";
import { lastWords, runSandboxed } from "./run_sandboxed.ts";
import { approve, findWorkspace, isApproved, revoke, type Workspace } from "./workspace.ts";
import { DRY_RUN, dryRunNeeds, would } from "../../base/command_line/dry_run.ts";

/** The same on every node, so that paths in build products are too. */
const PROJECT = "/workspace";
const HASH_DIGITS_MIN = 16;

interface Options {
  readonly home?: string;
  readonly allow?: string;
  readonly dryRun?: boolean;
  readonly revoke?: boolean;
}

export function define(command: Command): void {
  command
    .usage("[options] [-- <command...>]")
    .argument("[command...]", "what to run (default: a shell)")
    .option("--allow <hash>", "approve the workspace's file, if it has this SHA-256")
    .option("--revoke", "withdraw the approval")
    .option("--home <dir>", `the data directory of the node ${USUAL_HOME}`)
    .option(...DRY_RUN)
    .details(`
Runs as lux9 exec does, with the binds, variables, translators and image of
lux9.workspace.yaml in this folder or above it. The project is at ${PROJECT}.
Each machine approves the file first, and again when it has changed.

Examples:
  lux9 enter
  lux9 enter -- make test`)
    .action(enter);
}

async function enter(words: string[], options: Options): Promise<void> {
  dryRunNeeds("--revoke", options.revoke, options);
  const home = homeOf(options.home);
  const workspace = await findWorkspace(Deno.cwd());
  if (options.revoke || options.allow !== undefined) {
    if (words.length > 0 || options.revoke && options.allow !== undefined) {
      throw new Exit("usage", "--allow and --revoke take no command, and exclude each other");
    }
    if (options.dryRun) return would([`withdraw any approval of ${workspace.file}`]);
    return options.revoke ? await revoke(workspace, home) : await allow(workspace, options.allow!, home);
  }
  if (!await isApproved(workspace, home)) {
    for (const line of workspace.text.trimEnd().split("\n")) note(`  ${visible(line)}`);
    const command = `lux9 enter --allow ${workspace.hash.slice(0, HASH_DIGITS_MIN * 2)}`;
    throw new Exit(
      "failed",
      `${visible(workspace.file)} is not approved on this machine. If you trust the text above: ${command}`,
    );
  }
  const { folder, settings } = workspace;
  await provideTranslators(workspace, home);
  const image = settings.image && await unpackedImage(settings.image, folder, home);
  const hasBash = exists(`${image?.root ?? ""}/usr/bin/bash`);
  await runSandboxed({
    home,
    treeBinds: settings.binds,
    hasNetwork: settings.net,
    limits: settings.limits,
    image: image?.root,
    command: words.length > 0 ? lastWords(words.length) : [hasBash ? "bash" : "sh"],
    machineBinds: [{ source: folder, target: PROJECT }],
    cwd: joinPath(PROJECT, Deno.cwd().slice(folder.length)),
    env: { ...image?.env, ...settings.env },
  });
}

async function allow(workspace: Workspace, hash: string, home: string): Promise<void> {
  if (hash.length < HASH_DIGITS_MIN) {
    throw new Exit("usage", `--allow takes at least ${HASH_DIGITS_MIN} digits of the hash`);
  }
  if (!workspace.hash.startsWith(hash)) {
    throw new Exit("failed", `${visible(workspace.file)} has another hash: run lux9 enter to read it again`);
  }
  await approve(workspace, home);
  print(`Approved ${visible(workspace.file)}`);
}

/** Installs missing ones from the project. An installed one is never replaced: other recipes may depend on it. */
async function provideTranslators({ folder, settings }: Workspace, home: string): Promise<void> {
  const wanted = Object.entries(settings.translators);
  if (wanted.length === 0) return;
  await using tree = await connectToNode({ home });
  for (const [name, hash] of wanted) {
    const refuse = (reason: string): never => {
      throw new Exit(
        "failed",
        visible(`The workspace needs the translator ${name} with the hash ${hash}, but ${reason}`),
      );
    };
    const found = (await ignoreErrno(["ENOENT"], statusOf(tree, name)))?.hash;
    if (found === hash) continue;
    if (found !== undefined) refuse(`this node's has ${found}: install the right one`);
    const own = joinPath(folder, "translators", name);
    if (!exists(own)) refuse(`this node lacks it: install it, or put its folder at ${own}`);
    const files = await readModuleFiles(own);
    if (files.hash !== hash) refuse(`${files.path} has ${files.hash}`);
    await install(tree, name, files, await checkForInstall(files, name));
    note(`Installed the translator ${name}`);
  }
}
