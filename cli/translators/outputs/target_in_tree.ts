import { join, relative } from "node:path";
import { Qt, type Tree } from "../../../9p/client_only.ts";
import { exists, ignoreErrno, isWithin, reasonOf } from "../../../os/mod.ts";
import { COPIES_XATTR } from "../../../servers/computed/xattrs.ts";
import { visible, warn } from "../../base/output.ts";
import { nodeFolders } from "../../base/paths/in_folder.ts";
import { inMount, realPathOf } from "../../base/paths/in_mount.ts";
import { aliasesOf } from "./aliases.ts";
import { parseRecord, RECORD_NAME } from "./mirror_record.ts";

/** With one more path, and in UTF-8, this still fits an attribute. */
const CHARS_AT_ONCE = 16 * 1024;

/** The folder of `--to`, where the node's recipes can see it. Tells the node which of its files are copies, and no inputs. */
export class TargetInTree {
  readonly #told = new Set<string>();
  #hasFailed = false;

  private constructor(
    readonly tree: Tree,
    readonly folder: string,
    readonly places: readonly { path: string; below: string }[],
  ) {}

  /** Undefined if the folder is neither synced, served nor in a mount. */
  static async find(tree: Tree, folder: string): Promise<TargetInTree | undefined> {
    const { synced, served } = await nodeFolders(tree);
    const real = realPathOf(folder);
    const paths = [...synced, ...served].filter(({ root }) => isWithin(real, root))
      .map(({ root, path }) => join(path, relative(root, real)));
    const mounted = await inMount(folder);
    if (mounted) paths.push(mounted.path);
    const places = (await Promise.all(paths.map((path) => aliasesOf(tree, path)))).flat();
    return places.length > 0 ? new TargetInTree(tree, folder, places) : undefined;
  }

  /** Hides the copies that were deleted from the folder or from one beside it, and that the tree still has. Returns their number. */
  async hideDeleted(synced: { folder: string; path: string }): Promise<number> {
    const real = realPathOf(this.folder);
    const root = realPathOf(synced.folder);
    if (real === root || !isWithin(real, root)) return 0;
    const parent = join(synced.path, relative(root, real), "..");
    const deleted: string[] = [];
    for (
      const { name: folder, qid } of await ignoreErrno(["ENOENT"], Array.fromAsync(this.tree.list(parent))) ??
        []
    ) {
      const recordPath = join(parent, folder, RECORD_NAME);
      const record = qid.type & Qt.DIR && await ignoreErrno(["ENOENT"], this.tree.readText(recordPath));
      for (const name of record ? [RECORD_NAME, ...parseRecord(record, recordPath).keys()] : []) {
        const onDisk = join(real, "..", folder, name);
        if (!exists(onDisk) && await ignoreErrno(["ENOENT"], this.tree.stat(join(parent, folder, name)))) {
          deleted.push(relative(real, onDisk));
        }
      }
    }
    await this.hide(deleted);
    return deleted.length;
  }

  /** `names` are relative to the folder. */
  async hide(names: readonly string[]): Promise<void> {
    const fresh = new Set([RECORD_NAME, ...names]).difference(this.#told);
    if (fresh.size === 0 || this.#hasFailed) return;
    const texts = [""];
    for (const name of fresh) {
      this.#told.add(name);
      for (const { path, below } of this.places) {
        if (below !== "" && !isWithin(name, below)) continue;
        if (texts.at(-1)!.length > CHARS_AT_ONCE) texts.push("");
        texts[texts.length - 1] += `${join(path, name.slice(below.length))}\0`;
      }
    }
    try {
      await using root = await this.tree.walk("/x");
      for (const text of texts) await root.setxattr(COPIES_XATTR, new TextEncoder().encode(text));
    } catch (thrown) {
      this.#hasFailed = true;
      warn(
        visible(
          `Recipes may read the copies in ${this.folder} as inputs: name that folder under exclude, or choose one outside the tree. The node said: ${
            reasonOf(thrown)
          }`,
        ),
      );
    }
  }
}
