import { z } from "zod";
import type { Tree } from "../../../9p/client_only.ts";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";
import { SOURCES_XATTR } from "../../../servers/computed/xattrs.ts";
import { aliasesOf } from "./aliases.ts";
import type { FoundOutputs } from "./find_outputs.ts";
import { notice } from "../../../lib/text/notice.ts";
import type { TargetInTree } from "./target_in_tree.ts";

const SOURCES = z.object({
  inputs: z.array(z.object({ path: z.string(), computed: z.boolean() })),
  missing: z.array(z.string()),
});
/** Beyond this many computed files, scanning all folders is cheaper than finding those with inputs. */
const ASKED_MAX = 200;

/** Takes in the changes of the synced folders that a build reads, each once. Other folders may be large, and are left alone. */
export class InputFolders {
  /** The folders whose changes may be missing, with the reasons. */
  readonly gaps = new Map<string, string>();

  private constructor(
    readonly tree: Tree,
    readonly unscanned: Map<string, readonly string[]>,
    readonly target?: TargetInTree,
  ) {}

  static async of(tree: Tree, target?: TargetInTree): Promise<InputFolders> {
    const rows: { folder: string; path: string; direction?: string }[] = JSON.parse(
      await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/folders.json")) ?? "[]",
    );
    const unscanned = new Map<string, string[]>();
    for (const { folder, path, direction } of rows) {
      if (direction !== "receive-only") {
        unscanned.set(
          folder,
          (await aliasesOf(tree, path)).map(({ path }) => path),
        );
      }
    }
    return new InputFolders(tree, unscanned, target);
  }

  /** Scans the folders at, above and below these paths. Returns whether there was any. */
  async takeIn(paths: readonly string[]): Promise<boolean> {
    const stored = paths.map((path) => path.replace(/^(\/x\/[^/]+)+/, "") || "/");
    const before = this.unscanned.size;
    for (const [folder, places] of this.unscanned) {
      if (!places.some((place) => stored.some((path) => isWithin(path, place) || isWithin(place, path)))) {
        continue;
      }
      this.unscanned.delete(folder);
      const { flushFolder } = await import("../../folders/flush_folders.ts");
      const { row, reason } = await flushFolder(this.tree, folder);
      // `rm -r _site` is a large deletion, but it leaves all inputs as they are.
      if (
        row?.state === "held" &&
        await this.target?.hideDeleted(row) === row.deletions.tree + row.deletions.folder
      ) continue;
      if (reason) this.gaps.set(folder, `Its latest changes may be missing: ${reason}`);
    }
    return this.unscanned.size < before;
  }

  /** Like `takeIn`, for the inputs of these outputs, and for their inputs in turn. */
  async takeInSources({ singles, notes }: FoundOutputs, unlisted: readonly string[]): Promise<boolean> {
    if (this.unscanned.size === 0) return false;
    const computed = new Set([...singles, ...notes.keys(), ...unlisted]);
    const paths: string[] = [];
    for (const output of computed) {
      const sources = computed.size > ASKED_MAX
        ? undefined
        : await this.#sourcesOf(output).catch(() => undefined);
      if (!sources || sources.missing.length > 0) return await this.#takeInAll();
      for (const input of sources.inputs) {
        paths.push(input.path);
        // The members of a directory have no other sources than the directory.
        if (input.computed && !notes.keys().some((dir) => isWithin(input.path, dir))) {
          computed.add(input.path);
        }
      }
    }
    return await this.takeIn(paths);
  }

  /** These folders may have nothing to do with the build, so their problems are only notices. */
  async #takeInAll(): Promise<boolean> {
    const folders = [...this.unscanned.keys()];
    await this.takeIn(["/"]);
    for (const folder of folders) {
      if (this.gaps.has(folder)) this.gaps.set(folder, notice(this.gaps.get(folder)!));
    }
    return true;
  }

  async #sourcesOf(path: string): Promise<z.infer<typeof SOURCES>> {
    await using file = await this.tree.walk(path, { follow: true });
    return SOURCES.parse(JSON.parse(new TextDecoder().decode(await file.getxattr(SOURCES_XATTR))));
  }
}
