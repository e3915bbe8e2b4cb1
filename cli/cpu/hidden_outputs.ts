import { Qt, type Tree } from "../../9p/client_only.ts";
import { joinPath } from "../../os/mod.ts";
import { shellWord, visible, warn } from "../base/output.ts";
import { meshStatusOf } from "./explain.ts";

/** A folder whose computed files a job does not see. */
export interface HiddenOutputs {
  /** Its path in this node's tree. */
  readonly path: string;
  /** The job's node. */
  readonly node: string;
  /** Whether the job uses that node's own data, so that the right is given there. */
  readonly isNear: boolean;
}

const RECIPE_SUFFIX = ".fn";
/** The search delays the job's output, so it ends after this many folders. */
const FOLDERS_MAX = 200;

/** Tells the user which right the job lacks, unless the folder has no recipe. */
export async function warnOfHiddenOutputs(tree: Tree, { path, node, isNear }: HiddenOutputs): Promise<void> {
  if (!await mayHaveRecipes(tree, path)) return;
  const remedy = isNear
    ? `on ${node}, run lux9 mesh allow ${
      (await meshStatusOf(tree)).node
    } PATH --compute with the folder's path there`
    : `run lux9 mesh allow ${node} ${shellWord(path)} --compute`;
  warn(visible(`The job does not see the files that recipes compute in ${path}. To let it, ${remedy}`));
}

/** True also if the search is incomplete. It stops at the first recipe, so it never enters a computed folder. */
async function mayHaveRecipes(tree: Tree, top: string): Promise<boolean> {
  const folders = [top];
  try {
    for (const folder of folders) {
      for await (const { name, qid } of tree.list(folder)) {
        if (name.endsWith(RECIPE_SUFFIX)) return true;
        if (qid.type & Qt.DIR && folders.push(joinPath(folder, name)) > FOLDERS_MAX) return true;
      }
    }
    return false;
  } catch {
    return true;
  }
}
