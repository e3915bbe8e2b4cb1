import type { Tree } from "../../9p/mod.ts";
import { localHomeOf, type PlannedCopy } from "../../services/space/copy_space.ts";
import { whereWords } from "../command_line/where_words.ts";
import type { WantedFolder } from "../folders/folder_files.ts";
import { shellWord } from "../output.ts";
import type { Where } from "../reach.ts";
import { checkSpace } from "../folders/check_space.ts";
import { checkFolder } from "../folders/folder_space.ts";
import { diskAt } from "../../services/space/disk_space.ts";
import { needOn, shortageOf } from "../../services/space/shortage.ts";
import { askSize } from "../../services/space/volume_size.ts";
import { reportShortage } from "../space/report_shortage.ts";

interface Subscription extends Required<Pick<PlannedCopy, "volume" | "shared" | "inside" | "isOnDemand">> {
  /** The copy is here with all contents. */
  readonly isComplete: boolean;
  /** All contents come before the folder is added, as for a merge. A thin folder does not help with that. */
  readonly isWholeFirst: boolean;
  /** The folder of `--sync`, and the one of `--in-place` if its files are yet to be copied. */
  readonly synced: WantedFolder | undefined;
  readonly adopted: string | undefined;
}

/** Exits unless a subscription may fit. Returns whether its folder is to be thin. */
export async function checkSubscription(
  tree: Tree,
  subscription: Subscription,
  where: Where,
): Promise<boolean | undefined> {
  const { volume, shared, inside, isOnDemand, isComplete, synced, adopted } = subscription;
  const plan = { volume, inside, isOnDemand, shared: isComplete ? undefined : shared };
  const command = (...words: string[]) =>
    `lux9 subscribe ${words.map(shellWord).join(" ")}${whereWords(where)}`;
  const ways = isComplete
    ? []
    : [`To fetch files only when they are read: ${command(shared, "--contents", "on-demand")}`];
  if (synced) {
    if (subscription.isWholeFirst) await checkSpace(tree, plan, { ways });
    const subfolder = `${shared}${inside.replace(/\/$/, "")}/SUBFOLDER`;
    ways.push(`To sync only a part: ${command(subfolder, "--sync", synced.folder)}`);
    return await checkFolder(tree, synced, plan, { ways });
  }
  if (adopted === undefined && (isOnDemand || isComplete)) return undefined;
  return await checkSpace(tree, { ...plan, folder: adopted, direction: "once" }, { ways });
}

/** Nodes up to 0.3.0 tell a volume's size only with its first copy. Warns if those `bytes` may not fit. */
export async function warnOfLateSize(
  tree: Tree,
  volume: string,
  bytes: number,
  { folder, thin }: { folder?: string; thin?: boolean },
): Promise<void> {
  const home = await localHomeOf(tree);
  if (home === undefined) return;
  const needs = thin ? [] : [needOn(diskAt(`${home}/volumes`), bytes, 0)];
  if (folder !== undefined) needs.push(needOn(diskAt(folder), bytes, 0));
  const shortage = shortageOf(needs);
  if (shortage === undefined || await askSize(tree, { of: "shared", volume, path: "/" })) return;
  reportShortage(shortage, [`To stop the copy: lux9 mesh pause ${shellWord(volume)}`]);
}
