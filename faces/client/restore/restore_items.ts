/** A whole restore as one request, for the routes and MCP. */
import { hash } from "node:crypto";
import { namesOf } from "../../../9p/mod.ts";
import { counted } from "../../../lib/text/counted.ts";
import { Errno, errnoOf, ignoreErrno, isWithin, joinPath, NineError, reasonOf } from "../../../os/mod.ts";
import { STORED_BYTES_MAX } from "../../../state/store/thin_rows.ts";
import { askedFolders, historyOf, locationOf, RESTORE_POINTS, unfinishedAt } from "../history/mod.ts";
import type { Files } from "../files/mod.ts";
import type { Plan } from "./apply.ts";
import { WHOLE_TREE } from "./atomic_restore.ts";
import type { RestoreContext } from "./context.ts";
import { LOST_REASON } from "./lost_files.ts";
import { type Moment, type Past, pastBelow, pastOf, pathAt } from "./past.ts";
import { type Change, type Source, withMoment } from "./plan.ts";
import type { Restore } from "./restore.ts";
import { isLoss, type PathChange, pathChanges, RestoreJob, type RestoreMode } from "./restore_job.ts";
import { copyLooseFiles } from "./loose_files.ts";

export interface RestoreRequest {
  items: Restore[];
  /** By default `missing`. */
  mode?: RestoreMode;
  dryRun?: boolean;
  /** The `digest` of the preview that the user has agreed to. */
  digest?: string;
  /** Restores also where a synced folder is paused or send-only, as for the undo of a deletion that never reached its disk. */
  volumeOnly?: boolean;
}

export interface RestoreReport {
  /** Files and folders, by what happens to them. */
  counts: Record<PathChange["action"] | "kept" | "skipped", number>;
  /** The first of each action. */
  changes: PathChange[];
  skipped: { path: string; reason: string }[];
  notes: string[];
  /** Why the files are not back on the disk of a synced folder. */
  problem?: string;
  digest: string;
  undo?: RestoreRequest;
}

type User = Pick<RestoreContext, "files" | "isOwner" | "aroundCopy">;
type Outcome = Pick<RestoreReport, "changes" | "skipped" | "problem" | "undo">;

const LISTED_MAX = 200;
const SOURCE = /^\/(snap|restore-points\/[^/]+)\/[^/]+\/(?!@diff)./s;
const COMPLETE_VERSION =
  "For its last complete version, open the file's history and choose a backup that is marked neither Torn nor Unfinished";
const TORN_REASON = `It is torn in this backup, as a program was rewriting it. ${COMPLETE_VERSION}`;

export async function restoreItems(
  { files, isOwner, aroundCopy }: User,
  { items, mode = "missing", dryRun, digest: agreed, volumeOnly }: RestoreRequest,
): Promise<RestoreReport> {
  const notes = new Set<string>();
  const note = (text: string) => notes.add(text);
  const folders = askedFolders(files.tree);
  const job = new RestoreJob({
    files,
    isOwner,
    aroundCopy,
    folders: {
      ...folders,
      settle: (path, settling) => folders.settle(path, { ...settling, skipsStopped: volumeOnly }),
    },
    notices: { note, warn: note },
  });
  checkItems(items);
  let obstacle: string | undefined;
  for (const top of topsOf(items.map(({ path }) => path))) obstacle = await job.begin(top, mode) ?? obstacle;
  const pastAt = pastReader(files);
  const plans: Plan[] = [];
  const skipped: Outcome["skipped"] = [];
  let kept = 0;
  for (const item of items) {
    const present = await pastAt(item.path);
    const past = item.base === undefined ? present : { ...present, moments: [momentOf(item.base)] };
    const whole = await job.plan(past, await sourceOf(job.context, past, item), mode);
    kept += whole.kept;
    const { plan, torn } = await withoutTorn(job.context, whole);
    for (const path of torn) skipped.push({ path, reason: TORN_REASON });
    if (plan.changes.length > 0) plans.push(plan);
  }
  const planned = plans.flatMap(pathChanges);
  const digest = await digestOf(files, planned.filter(isLoss));
  if (agreed !== undefined && agreed !== digest) {
    throw new NineError(
      "ESTALE",
      "Nothing was restored, as files have changed since the preview: look at it again",
    );
  }
  if (dryRun) { for (const plan of plans) await warnOfThinLoss(job.context, plan); }
  const outcome: Outcome = dryRun ? { changes: planned, skipped: [] } : await carryOut(job, plans);
  if (outcome.undo && volumeOnly) outcome.undo.volumeOnly = true;
  outcome.skipped = skipped.concat(outcome.skipped);
  if (obstacle !== undefined && plans.length === 0 && skipped.length === 0) {
    outcome.problem = `The volume has these files, but ${obstacle}`;
  }
  const { create = [], replace = [], remove = [] } = Object.groupBy(outcome.changes, ({ action }) => action);
  return {
    ...outcome,
    counts: {
      create: create.length,
      replace: replace.length,
      remove: remove.length,
      kept,
      skipped: outcome.skipped.length,
    },
    changes: [remove, replace, create].flatMap((some) => some.slice(0, LISTED_MAX)),
    skipped: outcome.skipped.slice(0, LISTED_MAX),
    notes: [...notes].slice(0, LISTED_MAX),
    digest,
  };
}

async function carryOut(job: RestoreJob, plans: readonly Plan[]): Promise<Outcome> {
  const outcome: Outcome = { changes: [], skipped: [] };
  // Files that only come back endanger nothing, and one that is lost must not hold up the others.
  const risky = plans.filter(({ changes }) => changes.some(isLoss));
  for (const plan of risky) await job.check(plan);
  for (const [first] of Map.groupBy(risky, ({ past }) => joinPath(past.path, "..")).values()) {
    await job.save(first);
  }
  if (job.context.isOwner) await copyLooseFiles(job.context.files, plans);
  const applied: Past[] = [];
  for (const plan of plans) {
    try {
      const { changes, lost, failures } = await job.apply(plan);
      for (const change of changes) outcome.changes.push(change);
      for (const path of lost) outcome.skipped.push({ path, reason: LOST_REASON });
      for (const [path, reason] of failures) outcome.skipped.push({ path, reason });
      if (changes.length > 0) applied.push(plan.past);
    } catch (thrown) {
      outcome.skipped.push({ path: plan.past.path, reason: reasonOf(thrown) });
    }
  }
  if (applied.length === 0) return outcome;
  outcome.undo = await undoOf(job.context.files, applied);
  for (const top of topsOf(applied.map(({ path }) => path))) {
    await job.verify(top, outcome.changes.filter(({ path }) => isWithin(path, top)))
      .catch((thrown) => outcome.problem ??= reasonOf(thrown));
  }
  return outcome;
}

async function undoOf(files: Files, restored: readonly Past[]): Promise<RestoreRequest> {
  const pastAt = pastReader(files);
  const stateOf = (past: Past) => pathAt(past, past.moments[0]);
  const items: Restore[] = [];
  for (const past of restored) {
    items.push({ path: past.path, source: stateOf(past), base: stateOf(await pastAt(past.path)) });
  }
  return { items, mode: "exact" };
}

/** A source without a moment is copied: one from a vault or another volume, and an undo, which must skip later changes. */
async function sourceOf(
  { files, notices }: RestoreContext,
  past: Past,
  { source, base }: Restore,
): Promise<Source> {
  const [top, volume, name] = namesOf(source);
  // An exact restore from a state that has expired would remove everything. Only an undo may go back to a missing path.
  const needed = base === undefined || top !== "snap" ? source : `/snap/${volume}/${name}`;
  if (!await files.find(needed, { follow: false })) {
    throw new NineError(
      "ENOENT",
      `That version of ${past.path} is not kept: choose another one, or a backup`,
    );
  }
  if (top !== "snap" || volume !== past.volume || base !== undefined) return { path: source };
  if (!WHOLE_TREE.test(name)) return await withMoment(files, past, source, notices, { isNamed: true });
  return { path: source, moment: momentOf(source) };
}

function momentOf(snapPath: string): Moment {
  const [, , name, ...names] = namesOf(snapPath);
  return { name, time: "", inside: names.map((one) => `/${one}`).join("") };
}

/** Like `pastOf`, but reads the history of a folder once for all files in it. */
function pastReader(files: Files): (path: string) => Promise<Past> {
  const folders = new Map<string, Promise<Past>>();
  return async (path) => {
    const info = await files.find(path, { follow: false });
    if (info?.type === "directory") return await pastOf(files, path);
    const parent = joinPath(path, "..");
    try {
      return pastBelow(
        await folders.getOrInsertComputed(parent, () => pastOf(files, parent)),
        path.slice(path.lastIndexOf("/")),
      );
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EACCES || info?.type !== "file") throw thrown;
      // The user may see the history of this file, but not that of its folder.
      const { versions, more } = await historyOf(files.tree, path);
      if (versions.length === 0) throw thrown;
      const moments = versions.map(({ source }) => momentOf(source));
      return { path, volume: namesOf(versions[0].source)[1], inside: moments[0].inside, moments, more };
    }
  };
}

/** Each wait for a synced folder scans it, so a folder stands for several paths in it. */
function topsOf(paths: readonly string[]): string[] {
  return Array.from(
    Map.groupBy(paths, (path) => joinPath(path, "..")),
    ([parent, some]) => some.length > 1 ? parent : some[0],
  );
}

function checkItems(items: readonly Restore[]): void {
  const stray = items.find(({ source }) => !SOURCE.test(source));
  if (stray) {
    throw new NineError(
      "EINVAL",
      `${stray.source} is no earlier state: give the source of a version or of a restore point`,
    );
  }
  const prefixes = items.map(({ path }) => `${path}/`).sort();
  const inner = prefixes.find((prefix, i) => i > 0 && prefix.startsWith(prefixes[i - 1]));
  if (inner) throw new NineError("EINVAL", `${inner.slice(0, -1)} is in two items: name each path once`);
}

/** Identifies the versions that the restore takes away. */
async function digestOf(files: Files, losses: readonly PathChange[]): Promise<string> {
  const versions: unknown[] = [];
  for (const { action, path } of losses) {
    versions.push(action, path, (await files.find(path, { follow: false }))?.etag);
  }
  return hash("sha256", JSON.stringify(versions), "base64url");
}

/** Takes the torn files of a backup out of a plan, and warns of those that were still growing. */
async function withoutTorn(
  { files, notices }: RestoreContext,
  plan: Plan,
): Promise<{ plan: Plan; torn: string[] }> {
  const changes: Change[] = [];
  const torn: string[] = [];
  for (const change of plan.changes) {
    const { action, below, source, formerBelow = below } = change;
    const path = plan.past.path + below;
    // The restore itself reports a file that cannot be read.
    const unfinished = action !== "remove" && isWithin(source.path, RESTORE_POINTS) &&
      await ignoreErrno(["ENOENT", "EACCES", "EIO"], unfinishedAt(files.tree, source.path + formerBelow));
    if (unfinished === "torn") torn.push(path);
    else changes.push(change);
    if (unfinished === "growing") {
      notices.warn(`${path} is unfinished in this backup, as a program was writing it. ${COMPLETE_VERSION}`);
    }
  }
  return { plan: { ...plan, changes }, torn };
}

async function warnOfThinLoss({ files, notices }: RestoreContext, plan: Plan): Promise<void> {
  let count = 0;
  for (const { path } of pathChanges(plan).filter(isLoss)) {
    if (((await files.find(path, { follow: false }))?.size ?? 0) > STORED_BYTES_MAX) count++;
  }
  if (count === 0 || !(await locationOf(files.tree, plan.past.path)).isThin) return;
  notices.warn(
    `The history of a thin folder keeps no large files. Unless a backup or another node has them, the present contents of ${
      counted(count, "file")
    } are lost`,
  );
}
