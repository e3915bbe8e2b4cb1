import { splitGitPath } from "../../../lib/git_layout.ts";
import { Refusal } from "../../../lib/refusal.ts";
import { isWithin } from "../../../os/mod.ts";
import { order, volumeOf } from "../control/mod.ts";
import type { Settling } from "../history/mod.ts";
import { applyByCopying, applyInNode, type Plan } from "./apply.ts";
import { checkContents, checkDatabases } from "./checks.ts";
import type { RestoreContext } from "./context.ts";
import { removeLostFiles } from "./lost_files.ts";
import type { Past } from "./past.ts";
import { type Change, changesTo, isManagedFile, removedFrom, type Source } from "./plan.ts";

/** `missing` only brings files back. `replace` also takes back later edits, and `exact` also removes later files. */
export type RestoreMode = "missing" | "replace" | "exact";

export interface PathChange {
  readonly action: Change["action"];
  readonly path: string;
}

export interface Applied {
  readonly changes: PathChange[];
  /** Files of a thin folder whose contents no connected node or vault has. */
  readonly lost: ReadonlySet<string>;
  /** The reason for each path that could not be copied. */
  readonly failures: ReadonlyMap<string, string>;
}

const NOTHING = "Nothing was restored";

/** The steps of every restore, in their order. A front end may ask its user between them. */
export class RestoreJob {
  /** By volume. Asking counts all files of the node, so it is done once. */
  readonly #isThin = new Map<string, Promise<boolean>>();

  constructor(readonly context: RestoreContext) {}

  /** Brings the edits of synced folders and links into history, so that the plan knows them. Returns why a folder cannot get files. */
  async begin(path: string, mode?: RestoreMode): Promise<string | undefined> {
    const { folders, notices } = this.context;
    const obstacle = await folders.settle(path, { onlyAdds: true, skipsLacking: true });
    if (obstacle !== undefined) {
      if (mode !== "missing") throw new Refusal("EBUSY", `${NOTHING}: ${obstacle}`);
      // After a lost disk, the volume is the one place where the files can come back.
      await this.#settle(path, NOTHING, { onlyAdds: true, skipsMissing: true, skipsLacking: true });
      notices.warn(`Only the volume gets the files for now: ${obstacle}`);
    }
    await folders.scanLinks(path);
    return obstacle;
  }

  /** Without a source, a folder gets the files that were removed from it. `kept` counts the edited files that the mode leaves alone. */
  async plan(past: Past, source: Source | undefined, mode: RestoreMode): Promise<Plan & { kept: number }> {
    const { files, notices } = this.context;
    const isExact = mode === "exact";
    const all = source
      ? await changesTo(files, past, source, isExact, notices)
      : await removedFrom(files, past, notices);
    const changes = mode === "missing" ? await this.#missingAmong(past, all) : all;
    await checkDatabases(this.context, past, changes);
    const kept = mode === "missing" ? all.filter(({ action }) => action === "replace").length : 0;
    return { past, changes, isExact, kept };
  }

  /** Refuses to replace a file by a version that cannot be read. */
  check({ past, changes }: Plan): Promise<void> {
    return checkContents(this.context.files, past, changes);
  }

  /** Saves the state that the plan would change. Returns the name of the snapshot, which only the owner gets. */
  async save({ past, changes }: Plan): Promise<string | undefined> {
    // The user may have saved a file during the check or a question.
    if (changes.some(isLoss)) await this.#settle(past.path, NOTHING, { skipsLacking: true });
    if (!this.context.isOwner) return undefined;
    const name = `before-restore-${new Date().toISOString().slice(0, 23).replaceAll(":", ".")}`;
    await order(this.context.files.tree, ["snapshot", "create", past.volume, name], "/ctl");
    return name;
  }

  async apply(plan: Plan, signal?: AbortSignal): Promise<Applied> {
    const { context } = this;
    const changes = pathChanges(plan);
    if (!context.isOwner || plan.changes[0].source.moment === undefined) {
      const failures = await applyByCopying(context, plan, signal);
      return { changes: changes.filter(({ path }) => !failures.has(path)), lost: new Set(), failures };
    }
    await applyInNode(context, plan, signal);
    const created = changes.filter(({ action }) => action === "create").map(({ path }) => path);
    const isThin = await this.#isThin.getOrInsertComputed(
      plan.past.volume,
      async (volume) => (await volumeOf(context.files.tree, volume)).folderBytes !== undefined,
    );
    const lost = await removeLostFiles(context.files, isThin ? created : []);
    return { changes: changes.filter(({ path }) => !lost.has(path)), lost, failures: new Map() };
  }

  /** Throws a Refusal unless the synced folders at the path have the changes on their disks. */
  async verify(path: string, changes: readonly PathChange[]): Promise<void> {
    const { folders, notices } = this.context;
    const restored = changes.filter(({ action }) => action !== "remove").map(({ path }) => path);
    await this.#settle(path, "Only the volume is restored", { removals: changes.length - restored.length });
    const ignored = await folders.ignored(restored);
    if (ignored !== undefined) throw new Refusal("EBUSY", ignored);
    for (const text of await folders.scanLinks(path)) notices.note(text);
  }

  async #settle(path: string, outcome: string, settling: Settling): Promise<void> {
    const obstacle = await this.context.folders.settle(path, settling);
    if (obstacle !== undefined) throw new Refusal("EBUSY", `${outcome}: ${obstacle}`);
  }

  /** A repository that is still there has dropped its old refs and locks on purpose. */
  async #missingAmong(past: Past, changes: readonly Change[]): Promise<Change[]> {
    const missing: Change[] = [];
    for (const change of changes.filter(({ action }) => action === "create")) {
      const path = past.path + change.below;
      const git = splitGitPath(path);
      const isOutdated = git && isWithin(git.dir, past.path) && isManagedFile(path) &&
        await this.context.files.find(`${git.dir}/HEAD`);
      if (!isOutdated) missing.push(change);
    }
    return missing;
  }
}

export function pathChanges({ past, changes }: Plan): PathChange[] {
  return changes.map(({ action, below }) => ({ action, path: past.path + below }));
}

/** Whether a change takes away something that is there now. */
export function isLoss({ action }: Pick<Change, "action">): boolean {
  return action !== "create";
}
