import type { Tree } from "../../../9p/mod.ts";
import { localHomeOf, type PlannedCopy } from "../../space/copy_space.ts";
import { type NodeChoice, whereWords } from "../where_words.ts";
import type { WantedFolder } from "../folders/folder_files.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { checkSpace } from "../folders/check_space.ts";
import { checkFolder } from "../folders/folder_space.ts";
import { diskAt } from "../../space/disk_space.ts";
import { needOn, shortageOf } from "../../space/shortage.ts";
import { askSize } from "../../space/volume_size.ts";
import { reportShortage } from "../report_shortage.ts";
import type { FrontEnd } from "../front_end.ts";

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
  ui: FrontEnd,
  tree: Tree,
  subscription: Subscription,
  where: NodeChoice,
): Promise<boolean | undefined> {
  const { volume, shared, inside, isOnDemand, isComplete, synced, adopted } = subscription;
  const plan = { volume, inside, isOnDemand, shared: isComplete ? undefined : shared };
  const command = (...words: string[]) =>
    `lux9 subscribe ${words.map(shellWord).join(" ")}${whereWords(where)}`;
  const ways = isComplete
    ? []
    : [`To fetch files only when they are read: ${command(shared, "--contents", "on-demand")}`];
  if (synced) {
    if (subscription.isWholeFirst) await checkSpace(ui, tree, plan, { ways });
    const subfolder = `${shared}${inside.replace(/\/$/, "")}/SUBFOLDER`;
    ways.push(`To sync only a part: ${command(subfolder, "--sync", synced.folder)}`);
    return await checkFolder(ui, tree, synced, plan, { ways });
  }
  if (adopted === undefined && (isOnDemand || isComplete)) return undefined;
  return await checkSpace(ui, tree, { ...plan, folder: adopted, direction: "once" }, { ways });
}

/** Nodes up to 0.3.0 tell a volume's size only with its first copy. Warns if those `bytes` may not fit. */
export async function warnOfLateSize(
  ui: FrontEnd,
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
  reportShortage(ui, shortage, [`To stop the copy: lux9 mesh pause ${shellWord(volume)}`]);
}
