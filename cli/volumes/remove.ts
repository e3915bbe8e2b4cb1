import type { Command } from "../base/command_line/command.ts";
import { control } from "../base/control.ts";
import { Exit } from "../base/exit.ts";
import { checkHome, homeOf } from "../base/home.ts";
import {
  checkVolumeName,
  isInMesh,
  removeVolume,
  takeHome,
  volumeFolder,
  volumesIn,
} from "../../node/home/mod.ts";
import { note, print, visible, warn } from "../base/output.ts";
import {
  connectIfRunning,
  type ConnectOptions,
  connectToNode,
  isUnreachable,
  withConnectOptions,
} from "../base/connect.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";
import { hasBound } from "./has_bound.ts";
import { announceLosses } from "../../services/jobs/announce_losses.ts";
import { ignoreErrno, reasonOf } from "../../os/mod.ts";
import { KEPT_DIRECTORY } from "../../state/store/thin_rows.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectOptions {
  yes?: boolean;
}

export function defineRemove(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name")
    .option("--yes", "confirm that its files, history and snapshots are deleted permanently")
    .option(...DRY_RUN)
    .details(`
A volume in use cannot be deleted: unmount it first, or stop the node. Its entry under "volumes" in lux9.yaml goes too.
One that "mounts" there names is created again, empty, at the next start or lux9 apply.

Examples:
  lux9 unmount /vol/notes && lux9 volume rm notes --yes`)
    .action(remove);
}

async function remove(name: string, { yes, ...options }: Options): Promise<void> {
  checkVolumeName(name);
  if (options.addr === undefined && hasBound(volumeFolder(homeOf(options.home), name))) {
    note(
      `${name} has a cache limit. Its vault, if any, keeps the contents that it got and this replica's claim: ` +
        "lux9 vault restore needs the paper key, and lux9 vault rm --forget ends the claim",
    );
  }
  await announce(name, options);
  if (options.dryRun) return await preview(name, options);
  if (!yes) {
    throw new Exit(
      "usage",
      `This deletes all files, history and snapshots of ${name} permanently: pass --yes`,
    );
  }
  if (options.addr !== undefined) await control(["volume", "rm", name], options);
  else await removeHere(name, options);
  print(`Deleted the volume ${name}`);
}

/** Warns if other nodes depend on this copy of the volume. */
async function announce(volume: string, options: ConnectOptions): Promise<void> {
  // The steps that follow report a node that should be there.
  await using tree = await connectIfRunning(options);
  // The removal itself reports a missing right.
  const open = tree &&
    (await ignoreErrno(["ENOENT", "EACCES"], volumesOf(tree)))?.find(({ name }) => name === volume);
  if (open?.folderBytes !== undefined) {
    note(
      `The thin folder of ${volume} keeps its files. If it has a directory ${KEPT_DIRECTORY} with old versions, delete that afterwards`,
    );
  }
  if (tree && await ignoreErrno(["ENOENT", "EACCES"], tree.stat("/mesh"))) {
    await announceLosses(TERMINAL, tree, { kind: "remove-volume", volume });
  }
  if (tree || options.addr !== undefined || !isInMesh(homeOf(options.home))) return;
  const { removalLossesAtRest }: typeof import("../../services/vaults/mod.ts") = await import(
    import.meta.resolve("../../services/vaults/mod.ts")
  );
  // A damaged home is a likely reason to delete a volume.
  const losses = await removalLossesAtRest(homeOf(options.home), volume).catch((
    thrown,
  ) => [{ text: `It is unknown whether other nodes depend on ${volume}: ${reasonOf(thrown)}` }]);
  for (const { text } of losses) warn(visible(text));
}

async function preview(name: string, options: ConnectOptions): Promise<void> {
  if (options.addr === undefined) checkHome(homeOf(options.home));
  await using tree = await connectToNode(options).catch((thrown) => {
    if (options.addr !== undefined || !isUnreachable(thrown)) throw thrown;
    return undefined;
  });
  const open = tree && (await volumesOf(tree)).find((one) => one.name === name);
  if (open?.at.length) {
    refuse(`The volume ${name} is busy, mounted at ${open.at.join(" and ")}: unmount it first`);
  }
  if (!open && (options.addr !== undefined || !volumesIn(homeOf(options.home)).includes(name))) {
    refuse(`There is no volume ${name}: see lux9 volume ls`);
  }
  would([`delete the volume ${name}, with all its files, history and snapshots`]);
}

/** Removes the volume through the running node, or directly if none runs. */
async function removeHere(name: string, options: ConnectOptions): Promise<void> {
  const home = homeOf(options.home);
  checkHome(home);
  const taken = await takeHome(home);
  if (taken.by === "command") throw taken.busy;
  if (taken.by === "node") return await control(["volume", "rm", name], options);
  try {
    await removeVolume(home, name);
  } finally {
    taken.lock.release();
  }
}
