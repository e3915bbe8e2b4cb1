import type { Tree } from "../../../9p/mod.ts";
import type { PlannedCopy } from "../../space/copy_space.ts";
import { type NodeChoice, whereWords } from "../where_words.ts";
import type { WantedFolder } from "../folders/folder_files.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { checkPlainCopy, type PlainCopyOption } from "../folders/check_plain_copy.ts";
import { checkSpace } from "../folders/check_space.ts";
import { checkFolder } from "../folders/folder_space.ts";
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
  options: NodeChoice & PlainCopyOption,
): Promise<boolean | undefined> {
  const { volume, shared, inside, isOnDemand, isComplete, synced, adopted } = subscription;
  const { allowPlainCopy } = options;
  const plan = { volume, inside, isOnDemand, shared: isComplete ? undefined : shared };
  const command = (...words: string[]) =>
    `lux9 subscribe ${words.map(shellWord).join(" ")}${whereWords(options)}`;
  const ways = isComplete
    ? []
    : [`To fetch files only when they are read: ${command(shared, "--contents", "on-demand")}`];
  if (synced) {
    if (subscription.isWholeFirst) await checkSpace(ui, tree, plan, { ways });
    const subfolder = `${shared}${inside.replace(/\/$/, "")}/SUBFOLDER`;
    ways.push(`To sync only a part: ${command(subfolder, "--sync", synced.folder)}`);
    return await checkFolder(ui, tree, { ...synced, allowPlainCopy }, plan, { ways });
  }
  if (adopted !== undefined) await checkPlainCopy(ui, tree, { folder: adopted, volume, allowPlainCopy });
  if (adopted === undefined && (isOnDemand || isComplete)) return undefined;
  return await checkSpace(ui, tree, { ...plan, folder: adopted, direction: "once" }, { ways });
}
