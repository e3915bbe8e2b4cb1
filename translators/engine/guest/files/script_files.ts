import type { Entry, U64 } from "../../../../9p/mod.ts";
import { notice } from "../../../../lib/text/notice.ts";
import { isWithin } from "../../../../os/mod.ts";
import type { RunNotes } from "../run_notes.ts";
import type { PackedTree } from "./packed_trees.ts";
import { contentsOf, nodeAt, ReadOnlyTree, type TreeNode } from "./read_only_tree.ts";

const SCRIPT = "/script";
/** Libraries probe these for optional settings and time zones. */
const SYSTEM = /^\/(python|packages|using|usr|etc|lib|share|bin|sbin|dev|proc|sys)(\/|$)/;
/** Libraries such as feedparser try their argument as a file name before they take it for markup or JSON. */
const DOCUMENT = /[<>{"\p{Cc}]/u;
const ADVICE = "name it in the script's list lux9_files, or under using in the recipe";

/**
 * The packed files of a script, for one run. Libraries skip a missing file in silence, so this says when the script looks
 * for one that python3 might have found.
 */
export class ScriptFiles extends ReadOnlyTree {
  constructor(readonly packed: PackedTree, readonly notes: RunNotes) {
    super(packed.root);
  }

  /** Undefined unless the absolute path is that of a file. */
  contents(path: string): Uint8Array | undefined {
    const node = nodeAt(this.root, path.split("/").slice(1));
    return node?.file && contentsOf(node);
  }

  override walk(dir: TreeNode, name: string): TreeNode {
    if (!dir.children.has(name)) this.#reportMissing(`${pathOf(dir)}/${name}`);
    return super.walk(dir, name);
  }

  override list(dir: TreeNode, handle: unknown, cookie: U64, max: number): Entry[] {
    const path = pathOf(dir);
    if (isWithin(path, SCRIPT) && !this.#isWhole(path)) {
      const folder = path === SCRIPT ? "its own folder" : shown(path);
      this.notes.say(
        "file notice",
        notice(`The script listed ${folder}, and saw only its modules and the files in lux9_files`),
      );
    }
    return super.list(dir, handle, cookie, max);
  }

  #reportMissing(path: string): void {
    const omitted = this.packed.omitted.find((one) => isWithin(one, path));
    if (omitted !== undefined) {
      this.notes.say(
        "file note",
        `The script looked for ${shown(omitted)}, which was not packed with it: ${ADVICE}`,
      );
    } else if (!SYSTEM.test(path) && !DOCUMENT.test(path) && !this.#isWhole(path)) {
      this.notes.say(
        "file notice",
        notice(
          `The script looked for ${shown(path)}, which is not in its sandbox. If it is needed, ${ADVICE}`,
        ),
      );
    }
  }

  /** A folder is packed without its dot files. */
  #isWhole(path: string): boolean {
    return this.packed.whole.some((folder) => isWithin(path, folder) && !path.includes("/.", folder.length));
  }
}

function pathOf(node: TreeNode): string {
  let path = "";
  for (let at = node; at.parent; at = at.parent) path = `/${at.name}${path}`;
  return path;
}

function shown(path: string): string {
  return JSON.stringify(isWithin(path, SCRIPT) ? path.slice(SCRIPT.length + 1) : path);
}
