import { PACKED_REFS } from "../../../../../lib/git_refs.ts";
import { childOf } from "../../entry.ts";
import { gitPathOf, noteSentObject } from "./git.ts";
import {
  findLostLog,
  keepLoggedCommits,
  keepLostRefs,
  keepPackedCommits,
  type LostLog,
} from "./lost_refs.ts";
import { Look } from "../../pending/marks.ts";
import type { Pass } from "../pass.ts";
import { reconcile } from "../reconcile.ts";
import type { Name } from "../seen.ts";

/** `objects/info` and the index of several packs refer to objects, as refs do. */
const OBJECT = /^objects\/(?!info\/|pack\/multi-pack-index)/;
const SOON_MS = 100;
const LATER_MS = 1000;
/** Larger contents that were read ahead are not kept until the end of the pass. */
const KEPT_BYTES_MAX = 1024;

/**
 * Keeps the changes of a git repository back until its new objects are copied. Otherwise a copy that is cut short leaves
 * a branch without its commit, or has deleted loose objects without having their pack.
 */
export class ObjectsFirst {
  readonly #pass: Pass;
  /** By the repository's directory of objects. */
  readonly #deferred = new Map<string, Name[]>();

  constructor(pass: Pass) {
    this.#pass = pass;
  }

  /** True if `finish` is going to reconcile the name. */
  defers(name: Name): boolean {
    const { path, folder, tree } = name;
    const git = gitPathOf(this.#pass, path);
    if (git === undefined) return false;
    const isFirst = OBJECT.test(git.rest) || folder?.kind === "directory" || tree?.kind === "directory";
    const isDeletion = name.base !== undefined && !(folder && tree);
    if (isFirst && folder?.kind === "file" && !tree && !name.base) noteSentObject(this.#pass, git);
    if (isFirst && !isDeletion) return false;
    const ahead = tree && tree.size <= KEPT_BYTES_MAX ? name.ahead : undefined;
    this.#deferred.getOrInsert(childOf(git.dir, "objects"), []).push({ ...name, ahead });
    return true;
  }

  async finish(): Promise<void> {
    if (this.#deferred.size === 0) return;
    const pass = this.#pass;
    const { backlog, index, laterMarks, mark } = pass.options;
    await pass.drainSends();
    // Before the staged objects are placed, which has events too.
    const marks = laterMarks();
    const changing = new Set(this.#deferred.keys().filter((objects) => marks.reaches(objects)));
    await pass.drainStaged();
    // An object never changes, so one with a base has been copied.
    const retries = backlog.retries().filter(({ path }) =>
      OBJECT.test(gitPathOf(pass, path)?.rest ?? "") && !index.stamps(path)
    );
    const lostLogs: LostLog[] = [];
    for (const [objects, names] of this.#deferred) {
      const missing = retries.filter(({ path }) => path.startsWith(`${objects}/`));
      const isStuck = missing.some(({ reason }) => reason !== undefined);
      // A conflict file is recognised as this folder's by the base that its original name had before the pass.
      // Likewise, `packed-refs` is compared with the refs while they have their old bases.
      const rank = ({ path }: Name) => path.includes(".conflict-") ? 0 : path.endsWith(PACKED_REFS) ? 1 : 2;
      for (const name of names.sort((a, b) => rank(a) - rank(b))) {
        const { path } = name;
        try {
          if (isStuck) backlog.postpone(path, LATER_MS, "It waits for the objects of its repository");
          else if (missing.some(({ isUnfinished }) => isUnfinished)) backlog.unfinished(path);
          else if (missing.length > 0 || changing.has(objects)) backlog.postpone(path, SOON_MS);
          // A rename has taken the base meanwhile.
          else if (name.base && !index.stamps(path)) mark(path, Look.ALL);
          else {
            await keepLostRefs(pass, name);
            await keepPackedCommits(pass, name);
            const lostLog = await findLostLog(pass, name);
            if (lostLog) lostLogs.push(lostLog);
            if (await reconcile(pass, name)) mark(path, Look.ALL);
          }
        } catch (thrown) {
          pass.failed(path, thrown);
        }
        await pass.pace();
      }
    }
    for (const log of lostLogs) {
      await pass.drainStaged();
      try {
        keepLoggedCommits(pass, log);
      } catch (thrown) {
        pass.failed(log.path, thrown);
      }
    }
  }
}
