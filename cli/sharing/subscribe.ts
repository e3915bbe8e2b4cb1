import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { Exit } from "../base/exit.ts";
import { THIN_HELP, thinOption } from "../folders/thin.ts";
import { homeOf } from "../base/home.ts";
import {
  checkAdoptable,
  checkFolderUnignored,
  homeForPlacement,
  isCommitted,
  placementOf,
  readPlacements,
  whileUnmounted,
} from "./placements/mod.ts";
import { orderIfKept } from "../mesh/last_copy.ts";
import { orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { checkVolumeUnignored, takeUpFolder, takeUpVolume } from "./placements/take_up.ts";
import { withMesh } from "../mesh/with_mesh.ts";
import { realFolder } from "../../servers/host/mounts/mount_table.ts";
import { print, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { connectToNode, withConnectOptions } from "../base/connect.ts";
import { progress } from "../base/terminal/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { plainCopyOption } from "../folders/plain_copy_option.ts";
import { localOption } from "../volumes/local_globs.ts";
import { announceLosses } from "../../services/jobs/announce_losses.ts";
import { EXPLAIN_AFTER_MS, onDemandAdvice, pausedError, watch } from "../../services/jobs/sharing/arrival.ts";
import { subscribeOn, type SubscribeOptions } from "../../services/jobs/sharing/subscribe.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends SubscribeOptions {
  yes?: boolean;
}

/** How long to wait without progress for contents that a connected node has. */
const OFFERED_MS = 60_000;

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "a volume that the mesh shares; with --sync also VOLUME/SUBFOLDER")
    .option("--at <path>", "where to mount it (default: /vol/NAME)")
    .option("--as <name>", "the name of the volume here")
    .addOption(
      new Option("--contents <when>", "whole: copy all contents; on-demand: fetch a file when it is read")
        .choices(["whole", "on-demand"]),
    )
    .option("--yes", "with --contents on-demand: also if no connected node has all contents")
    .option("--receive-only", "take the changes of other nodes, and refuse changes on this one")
    .option("--no-receive-only", "accept changes on this node again")
    .option("--merge", "put the files of this node's own volume of that name into it")
    .addOption(
      new Option("--sync <dir>", "keep this ordinary folder in sync with it").conflicts(["inPlace", "local"]),
    )
    .addOption(thinOption("with --sync: "))
    .option("--in-place <dir>", "put this folder's files into it, and mount it in the folder's place")
    .addOption(localOption())
    .addOption(plainCopyOption())
    .details(`
The replica is complete: it works while the other nodes are offline, and exchanges
changes when they are back. ^C stops waiting; the node goes on copying. With
--merge, the volume that was here stays as NAME-before; files that differ are
put beside the shared ones as FILE.before. --in-place does the same with a
folder of this machine, which stays as DIR.before. With --sync, the folder and
the volume each get the files of the other, and follow each other from then on.
Files appear in the folder as they arrive. With VOLUME/SUBFOLDER, only that
subfolder is synced, and the rest of the volume is fetched on demand.

${THIN_HELP}

For a replica that is here already, --contents changes the setting: whole fetches
what is missing, and on-demand frees the space of files larger than 64 KiB.
--receive-only and --no-receive-only change such a replica too.

Examples:
  lux9 subscribe notes
  lux9 subscribe photos --contents on-demand
  lux9 subscribe photos --receive-only
  lux9 subscribe notes --as team-notes --at /notes
  lux9 subscribe Documents --sync ~/Documents
  lux9 subscribe Photos/2026 --sync ~/Photos --thin
  lux9 subscribe Documents --in-place ~/Documents
  lux9 subscribe data --merge`)
    .action(subscribe);
}

async function subscribe(volume: string, options: Options): Promise<void> {
  if (options.thin && options.sync === undefined) {
    throw new Exit("usage", "--thin is for a folder with --sync");
  }
  const { inPlace } = options;
  if (inPlace === undefined) {
    return await withMesh(options, (tree) => subscribeWithSteps(tree, volume, options));
  }
  const home = homeForPlacement(options);
  const folder = realFolder(inPlace);
  // The working directory may be about to be set aside.
  Deno.chdir("/");
  await using tree = await connectToNode({ home });
  await subscribeWithSteps(tree, volume, { ...options, home, inPlace: folder });
}

function subscribeWithSteps(tree: Tree, typed: string, options: Options): Promise<void> {
  const home = options.addr === undefined ? homeOf(options.home) : undefined;
  return subscribeOn(TERMINAL, tree, typed, options, {
    shownAt: (folder) => readPlacements(home!).find((one) => one.folder === folder && isCommitted(one)),
    isShown: (id) => placementOf(home, id) !== undefined,
    checkAdoptable: (folder, name) => checkAdoptable(home!, folder, name),
    checkFolderUnignored: (folder, name) => checkFolderUnignored(tree, folder, name, options.local),
    checkVolumeUnignored: (id, name) => checkVolumeUnignored(tree, id, name, options.local),
    whileUnmounted: (id, act) => whileUnmounted(tree, home!, placementOf(home, id)!, act),
    takeUpVolume: (id, name) => takeUpVolume(tree, home, id, name),
    takeUpFolder: (folder, volume) => takeUpFolder(tree, home!, folder, volume),
    switchContents: (volume, contents) => switchContents(tree, volume, contents, options),
  });
}

async function switchContents(tree: Tree, volume: string, contents: string, { yes }: Options): Promise<void> {
  const words = ["contents", volume, contents];
  if (contents === "on-demand") {
    await announceLosses(TERMINAL, tree, { kind: "mesh", words });
    if (yes) await orderMesh(tree, words);
    else await orderIfKept(tree, volume, words, "--contents on-demand removes them from this node");
    return print(`The contents of ${visible(volume)} are fetched on demand from now on`);
  }
  await orderMesh(tree, words);
  let left = "";
  let movedMs = performance.now();
  await watch(TERMINAL, tree, volume, onDemandAdvice(volume), ({ missing, copies, isPaused }) => {
    if (missing?.files === 0) return true;
    if (isPaused && missing !== undefined) throw pausedError(volume);
    const now = missing && `${counted(missing.files, "file")} (${bytesText(missing.bytes)})` || "some files";
    if (now !== left || copies.some(({ state }) => state === "exchanging")) movedMs = performance.now();
    progress.tell(`${left = now} to fetch`);
    const isOffered = copies.some((copy) => copy.state !== "away" && !copy.missing?.files);
    if (performance.now() < movedMs + (isOffered ? OFFERED_MS : EXPLAIN_AFTER_MS)) return undefined;
    throw new Exit(
      "failed",
      `The contents of ${left} have not come yet. The node goes on asking: see lux9 mesh status`,
    );
  });
  print(`All contents of ${visible(volume)} are here`);
}
