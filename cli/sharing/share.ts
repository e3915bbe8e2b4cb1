import { resolve } from "node:path";
import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { S, type Tree } from "../../9p/mod.ts";
import { volumeOf, volumesOf } from "../../faces/client/control/mod.ts";
import { machineSide } from "../copy/machine_side.ts";
import { joinByCommas } from "../base/command_line/option_values.ts";
import { Exit } from "../base/exit.ts";
import { THIN_HELP, thinOption } from "../folders/thin.ts";
import {
  homeForPlacement,
  isCommitted,
  isShared,
  markShared,
  readPlacements,
  replaceFolder,
} from "./placements/mod.ts";
import { requireOption } from "../mesh/attestation_lines.ts";
import { meshStatusOf, orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../mesh/with_mesh.ts";
import { realFolder } from "../../servers/host/mounts/mount_table.ts";
import { onPath } from "../base/on_path.ts";
import { note, print, shellWord, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { keepLocal } from "../../services/jobs/sharing/keep_local.ts";
import { plainCopyOption } from "../folders/plain_copy_option.ts";
import { checkPlainCopy } from "../../services/jobs/folders/check_plain_copy.ts";
import { localOption } from "../volumes/local_globs.ts";
import { newVolumeNameOf } from "../../services/jobs/folders/volume_name.ts";
import { findShare } from "../../lib/text/mesh_names.ts";
import { checkSpace } from "../../services/jobs/folders/check_space.ts";
import { whereWords } from "../../services/jobs/where_words.ts";
import {
  checkName,
  checkTerms,
  type ShareOptions,
  shareSynced,
  shareVolume,
} from "../../services/jobs/sharing/share.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";
import { copyIntoVolume } from "./copy_into_volume.ts";
import { createVolumeFor } from "../../services/jobs/folders/privacy.ts";

interface Options extends ConnectOptions, ShareOptions {
  owner?: string;
  inPlace?: boolean;
  local?: string[];
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "a volume of this node, or a folder of this machine")
    .option("--with <nodes>", "only with these nodes, such as beta,gamma, or with all", joinByCommas)
    .option("--read-only", "the others cannot change it")
    .option("--no-read-only", "the others can change it again")
    .addOption(requireOption("only with nodes that attest at this level"))
    .option("--no-require", "require no attestation any more")
    .option(
      "--with-history",
      "a guest in --with may read deleted and ignored files, and any node those that a backup includes",
    )
    .addOption(
      new Option("--owner <node>", "hand a shared volume over to this node").conflicts([
        "with",
        "readOnly",
        "require",
        "as",
        "sync",
        "inPlace",
        "local",
      ]),
    )
    .option("--as <name>", "the name of the volume that a folder becomes")
    .addOption(new Option("--sync", "keep the folder and the volume in sync").conflicts(["inPlace", "local"]))
    .option("--send-only", "with --sync: nothing is written to the folder")
    .addOption(thinOption("with --sync: "))
    .option("--in-place", "keep the folder as DIR.before, and mount the volume in its place")
    .addOption(localOption())
    .addOption(plainCopyOption())
    .details(`
To keep a folder the same on several machines, run lux9 share DIR --sync here,
and lux9 subscribe NAME --sync DIR on the others.

A new share is for all nodes, unless --with names some. Sharing again changes
only the terms that you name, and --with replaces the list of nodes.

Without --sync, a folder (written with a slash) is copied into a new volume only
once, and later changes in the folder are not shared. The copy leaves out the
files that .lux9ignore excludes.

${THIN_HELP}

Advanced: --in-place replaces the folder with a mount of the volume, which works
while the node runs. lux9 unshare --restore makes it an ordinary folder again.

Examples:
  lux9 share ~/Documents --sync
  lux9 share notes
  lux9 share notes --with beta,gamma --read-only
  lux9 share notes --with all --no-read-only
  lux9 share notes --owner beta
  lux9 share ~/Documents --in-place
  lux9 share ~/code --local node_modules --local /target`)
    .action(share);
}

async function share(what: string, options: Options): Promise<void> {
  if (options.sendOnly && !options.sync) throw new Exit("usage", "--send-only is for a folder with --sync");
  if (options.thin && !options.sync) throw new Exit("usage", "--thin is for a folder with --sync");
  if (options.owner !== undefined) {
    return await withMesh(options, (tree) => handOver(tree, what, options.owner!));
  }
  if (options.sync) {
    return await withMesh(options, (tree) => shareSynced(TERMINAL, tree, what, options));
  }
  if (options.inPlace) return await shareAsPlacement(realFolder(what), options);
  await withMesh(options, async (tree) => {
    const isFolder = what.includes("/");
    if (options.as !== undefined && !isFolder) {
      throw new Exit("usage", "--as is for a folder: a volume has its name");
    }
    const name = isFolder ? await importFolder(tree, what, options) : what;
    if (!isFolder) await keepLocal(tree, (await volumeOf(tree, name)).name, options.local);
    await shareVolume(TERMINAL, tree, name, options);
  });
}

async function handOver(tree: Tree, typed: string, owner: string): Promise<void> {
  const { volumes, members } = await meshStatusOf(tree);
  const { name, sharer, isReadOnly, holders } = findShare(volumes, typed);
  await orderMesh(tree, ["share", typed, `owner=${owner}`]);
  print(
    visible(
      `${owner} owns the shared volume ${name}${isReadOnly ? ", and only that node can change it" : ""}`,
    ),
  );
  if (!holders.includes(owner)) note(`${owner} has no replica yet: run lux9 subscribe ${name} there`);
  else if (isReadOnly && sharer !== owner) {
    warn(
      `If ${owner} syncs this volume with a folder, that folder is still receive-only. To send its changes, run there: lux9 folder add FOLDER --no-receive-only`,
    );
  }
  if (isReadOnly && sharer !== owner && members.some((one) => one.name === sharer)) {
    warn(
      `Changes that ${sharer} has not sent yet stay on that node. To get them, hand the volume back until it is in sync`,
    );
  }
}

async function shareAsPlacement(folder: string, options: Options): Promise<void> {
  const { as, local, with: nodes, readOnly, require } = options;
  const home = homeForPlacement(options);
  // The working directory may be about to be set aside.
  Deno.chdir("/");
  await using tree = await connectToNode({ home });
  await checkTerms(tree, options);
  const begun = readPlacements(home).find((one) => one.folder === folder);
  if (!begun || !isCommitted(begun)) {
    const name = as ?? begun?.name ?? newVolumeNameOf(folder);
    await checkName(tree, name, folder);
    await checkCopy(tree, name, folder, options);
  }
  const isNamed = [nodes, readOnly, require].some((term) => term !== undefined);
  const terms = isNamed ? { with: nodes, readOnly, require } : undefined;
  const placement = await replaceFolder(tree, {
    home,
    folder,
    as,
    local,
    terms,
    usualName: newVolumeNameOf(folder),
  });
  // Mounting a folder again does not change who has the volume.
  const due = await isShared(tree, placement.name) ? terms : withNamed(placement.terms, terms);
  if (due) await shareVolume(TERMINAL, tree, placement.name, { ...due, withHistory: options.withHistory });
  else if (!await isShared(tree, placement.name)) {
    print(`It was unshared: lux9 share ${placement.name} shares it again`);
  }
  markShared(home, placement);
}

/** The terms that an interrupted command has saved, with those that are named now. */
function withNamed(
  saved: ShareOptions | undefined,
  named: ShareOptions | undefined,
): ShareOptions | undefined {
  if (!saved || !named) return saved ?? named;
  return {
    with: named.with ?? saved.with,
    readOnly: named.readOnly ?? saved.readOnly,
    require: named.require ?? saved.require,
  };
}

/** Checks that a folder may be copied into the new volume `name`, and fits. */
async function checkCopy(tree: Tree, name: string, folder: string, options: Options): Promise<void> {
  await checkPlainCopy(TERMINAL, tree, { folder, volume: name, allowPlainCopy: options.allowPlainCopy });
  const words = ["lux9", "share", folder, "--sync", "--thin"];
  for (const option of ["as", "with", "require"] as const) {
    if (options[option]) words.push(`--${option}`, options[option]);
  }
  if (options.readOnly) words.push("--read-only");
  await checkSpace(
    TERMINAL,
    tree,
    { volume: name, folder, direction: "once" },
    {
      // A synced folder would share the files that --local keeps on this node.
      path: options.local ? undefined : `/vol/${name}`,
      thinCommand: words.map(shellWord).join(" ") + whereWords(options),
    },
  );
}

/** A new volume with the files of a folder. */
async function importFolder(tree: Tree, folder: string, options: Options): Promise<string> {
  const { as, local } = options;
  await checkTerms(tree, options);
  const path = resolve(folder);
  const name = as ?? newVolumeNameOf(path);
  if ((await volumesOf(tree)).some((one) => one.name === name)) {
    throw new Exit("failed", `This node already has a volume ${name}: choose another name with --as`);
  }
  await checkName(tree, name, path);
  using machine = machineSide();
  const attr = await onPath(folder, () => machine.stat(path, true));
  if (!attr || (attr.mode & S.IFMT) !== S.IFDIR) {
    throw new Exit("failed", `${visible(folder)} is not a folder: name one, or a volume without a slash`);
  }
  const source = { side: machine, path: realFolder(path) };
  await checkCopy(tree, name, source.path, options);
  await createVolumeFor(tree, name, source.path);
  await keepLocal(tree, name, local);
  await copyIntoVolume(source, tree, name, `/vol/${name}`);
  print(`Copied ${visible(folder)} into the volume ${name}, at /vol/${name}`);
  print(`Only the volume is shared: later changes in ${visible(folder)} will not reach it`);
  if (Deno.stderr.isTerminal()) {
    const command = `lux9 folder add ${shellWord(path)} /vol/${name}`;
    warn(visible(`Without --sync, the folder is copied only once. To keep it in sync: ${command}`));
  }
  return name;
}
