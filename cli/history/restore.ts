import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { whereWords } from "../../services/jobs/where_words.ts";
import { insideOf, restoreSnapshot, volumeOf, volumesOf } from "../../faces/client/control/mod.ts";
import { Exit } from "../base/exit.ts";
import { momentText } from "../base/text/field_text.ts";
import { print, printLines, shellWord, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { findMoment, TIMES_HELP } from "./moment.ts";
import { treePath } from "../base/paths/locate.ts";
import { inVolume } from "../../services/jobs/volume_path.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { confirmed } from "../base/terminal/confirmed.ts";
import { lineOf } from "./diff.ts";
import { checkSnapshotContents, differencesOf } from "../../faces/client/history/mod.ts";
import { onPath } from "../base/on_path.ts";
import { isWithin } from "../../os/mod.ts";
import { Files } from "../../faces/client/files/mod.ts";
import { removeLostSince } from "../../faces/client/restore/mod.ts";
import { lostFilesFailure } from "./lost_files.ts";

export function defineRestore(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume's name")
    .argument("<name>", "the snapshot to restore from, or a time")
    .argument(
      "[path]",
      "a file or a folder: its path in the volume or in the node's tree (default: the whole volume)",
    )
    .option("-f, --force", "also restore versions whose contents cannot be read")
    .option("--dry-run", "show the changes without making them")
    .details(`
The restore is atomic, also in a crash. Removed files come back with contents, modes, owners, times and attributes.
Files made since the snapshot are removed. Open files stay open. The state before the restore is saved as a snapshot,
so that you can undo it. When a folder is restored, a file that was moved out of it stays at its new path, and a copy
of its old contents appears at the old path.

${TIMES_HELP}

Examples:
  lux9 snapshot restore data monday docs/plan.md
  lux9 snapshot restore data "2h ago" /data/docs
  lux9 snapshot restore data monday`)
    .action(restore);
}

async function restore(
  volume: string,
  name: string,
  given: string | undefined,
  options: ConnectOptions & { dryRun?: boolean; force?: boolean },
): Promise<void> {
  if (given === "") throw new Exit("usage", "The path is empty: leave it out to restore the whole volume");
  await using tree = await connectToNode(options);
  const { at, snapshots, folderBytes } = await volumeOf(tree, volume);
  const moment = await findMoment(tree, volume, name, snapshots);
  const path = given && await pathIn(tree, volume, moment, given, options);
  if (options.dryRun) {
    const inside = `/${insideOf(path ?? "", at)}`;
    await onPath(`/snap/${volume}/${moment}${inside}`, () => tree.stat(`/snap/${volume}/${moment}${inside}`));
    const later = (await differencesOf(tree, volume, moment, "@now")).filter((one) =>
      isWithin(one.path, inside) || one.kind === "moved" && isWithin(one.from, inside)
    );
    print(
      visible(
        `Would restore ${inside} of ${volume} from ${name}, and take back ${counted(later.length, "change")}`,
      ),
    );
    return printLines(later.map(lineOf));
  }
  if (!options.force) {
    await checkSnapshotContents(tree, volume, moment, `/${insideOf(path ?? "", at)}`);
  }
  const { inside, before } = await restoreSnapshot(tree, volume, moment, path);
  const what = inside === "" ? `The volume ${volume}` : visible(`/${inside}`);
  const source = snapshots.some((one) => one.name === name)
    ? `the snapshot ${visible(name)}`
    : `the history of ${momentText(moment)}`;
  print(`${what} is restored from ${source}`);
  await printUndo(tree, { volume, before, inside, path }, options);
  if (folderBytes === undefined || options.force) return;
  const lost = await removeLostSince(new Files(tree), volume, before, `/${inside}`);
  if (lost.size > 0) throw lostFilesFailure([...lost]);
}

async function printUndo(
  tree: Tree,
  { volume, before, inside, path }: { volume: string; before: string; inside: string; path?: string },
  options: ConnectOptions,
): Promise<void> {
  if (
    !await tree.stat(`/snap/${volume}/${before}/${inside}`, { follow: false }).then(() => true, () => false)
  ) {
    return print("It did not exist before: to undo this, remove it");
  }
  // Without the path, it would also take back later work in the rest of the volume.
  const words = [before, ...inside === "" ? [] : [path!.replace(/^-/, "./-")]].map(shellWord).join(" ");
  print(visible(`To undo this: lux9 snapshot restore ${volume} ${words}${whereWords(options)}`));
  print(
    `That also takes back later changes of ${inside === "" ? "the whole volume" : visible(`/${inside}`)}`,
  );
}

/** A path that the snapshot has is one of the volume. Any other may be one of this machine. */
async function pathIn(
  tree: Tree,
  volume: string,
  moment: string,
  given: string,
  options: ConnectOptions,
): Promise<string> {
  const isOfVolume = await tree.stat(`/snap/${volume}/${moment}/${given}`).then(() => true, () => false);
  if (isOfVolume && !Deno.stdin.isTerminal()) return given;
  const path = await treePath(given, options, { changes: true, needsVolume: true });
  if (path === given) return given;
  const volumes = await volumesOf(tree);
  if (isOfVolume) {
    const meant = cleanPath(`${volumes.find(({ name }) => name === volume)?.at[0] ?? ""}/${given}`);
    confirmed(
      visible(`${given} means ${meant} here, and not ${path}. Go on?`),
      meant === path,
      "Nothing was restored",
    );
    return given;
  }
  if (inVolume(volumes, path).volume.name === volume) return path;
  throw new Exit("failed", visible(`${given} is ${path}, outside the volume ${volume}: use lux9 restore`));
}
