import { headOf, momentWithJournal } from "./journal_moment.ts";
import { historyOf } from "../history/mod.ts";
import type { FileInfo, Files } from "../files/mod.ts";
import { ESSENTIAL, SCRATCH, splitGitPath, STATE } from "../../../lib/git_layout.ts";
import { Errno, errnoOf, ignoreErrno, isWithin } from "../../../os/mod.ts";
import { COMPANIONS, isHot, journalModeOf, splitCompanion } from "../../../state/store/sqlite_files.ts";
import { Refusal } from "../../../lib/refusal.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { compareEntries, isEqual, isSameVersion } from "./compare.ts";
import type { Notices } from "./context.ts";
import { type Moment, type Past, pastBelow, pathAt, renameTargets, stepsOf } from "./past.ts";

/** git and SQLite remove files of their own. Such a removal counts as part of an `rm -r` only if the rest follows within this time. */
const REMOVAL_GAP_MS = 2000;
/** An empty version that is replaced within this time is part of a save: 9pfuse truncates a file before it opens it. */
const SAVE_MS = 60_000;

/** A state of the path, below `/snap` or `/restore-points`. A version of a file may belong to no kept moment. */
export interface Source {
  readonly path: string;
  readonly moment?: Moment;
}

export interface Change {
  readonly action: "create" | "replace" | "remove";
  /** Empty for the restored path itself, else with a slash in front. */
  readonly below: string;
  readonly source: Source;
  /** Replaces `below` in the source, if a folder on the way was renamed since. */
  readonly formerBelow?: string;
}

const lstat = (files: Files, path: string): Promise<FileInfo | undefined> =>
  files.find(path, { follow: false });
const sourceAt = (past: Past, moment: Moment): Source => ({ path: pathAt(past, moment), moment });

/** The state that is restored if the user names none. Undefined for an existing folder, which has no single one. */
export async function defaultSource(files: Files, past: Past, notices: Notices): Promise<Source | undefined> {
  const { tree } = files;
  const { path } = past;
  const present = await lstat(files, path);
  if (present?.type === "directory") return undefined;
  const last = present ? undefined : await lastMoment(files, past, () => true);
  if (last && (await lstat(files, pathAt(past, last)))?.type !== "file") {
    return sourceAt(past, await beforeRemoval(files, past, last));
  }
  const versions = (await ignoreErrno(["ENOENT"], historyOf(tree, path)))?.versions ?? [];
  const { saved = [], truncated = [] } = Object.groupBy(
    versions,
    ({ size, time }, i) =>
      size === 0 && versions[i - 1]?.size && Date.parse(versions[i - 1].time) - Date.parse(time) < SAVE_MS
        ? "truncated"
        : "saved",
  );
  for (const { source } of [...saved, ...truncated]) {
    // Saving a file unchanged makes a version too.
    const isPresent = present &&
      await isEqual(files, present, { ...await files.stat(source), mode: present.mode });
    if (!isPresent) return await withMoment(files, past, source, notices);
  }
  if (last) return sourceAt(past, last);
  throw new Refusal(
    "EINVAL",
    `History has no earlier version of ${path}${
      past.more ? " among its latest changes: name a time" : ""
    }. ` +
      (present ? "If it was moved by copying, try its old name. " : "") +
      "lux9 restore lists the files that were removed lately. After a lost disk, use lux9 vault restore",
  );
}

/** A moment also has the file's owner and times, and the journal of a database. */
export async function withMoment(
  files: Files,
  past: Past,
  path: string,
  notices: Notices,
  { isNamed = false } = {},
): Promise<Source> {
  const version = await files.stat(path);
  const moment = await lastMoment(files, past, (info) => isSameVersion(info, version));
  if (moment !== undefined) return sourceAt(past, await momentWithJournal(files, past, moment));
  // The restore itself reports contents that cannot be read.
  const head = await headOf(files, path).catch(() => undefined);
  if (head && journalModeOf(head) === "rollback") {
    const risk =
      `version of the SQLite database ${past.path} comes without its journal, and may hold half a transaction`;
    if (!isNamed) {
      throw new Refusal("EINVAL", `The previous ${risk}: name a time, or a version from lux9 history`);
    }
    notices.warn(`This ${risk}: run PRAGMA integrity_check on it`);
  }
  return { path };
}

export async function lastMoment(
  files: Files,
  past: Past,
  fits: (info: FileInfo) => boolean,
): Promise<Moment | undefined> {
  for (const moment of past.moments) {
    const info = await lstat(files, pathAt(past, moment));
    if (info && fits(info)) return moment;
  }
}

/** A folder is emptied before it is removed, so its very last state may lack most files. That may have taken any time. */
async function beforeRemoval({ tree }: Files, past: Past, last: Moment): Promise<Moment> {
  const moments = past.moments.slice(Math.max(0, past.moments.indexOf(last) - 1));
  let found = last;
  let laterMs = Date.parse(moments[0].time);
  for await (const { before, time, differences } of stepsOf(tree, { ...past, moments })) {
    if (differences.some(({ kind }) => kind !== "removed")) break;
    const isHousekeeping = differences.every(({ path }) => isManagedFile(past.path + path));
    // It belongs to the removal after all if other files had gone before it.
    if (isHousekeeping && laterMs - Date.parse(time) > REMOVAL_GAP_MS) continue;
    found = before;
    laterMs = Date.parse(time);
  }
  return found;
}

/** An old ref or lock of git, or an old journal of SQLite, would undo later work if it came back. */
export function isManagedFile(path: string): boolean {
  const git = splitGitPath(path);
  if (git && (STATE.test(git.rest) || SCRATCH.test(git.rest))) return true;
  return splitCompanion(path).suffix !== "";
}

/** The paths that were removed from a folder before the first of its moments, and so do not come back with that state. */
export async function removedBefore(files: Files, past: Past): Promise<string[]> {
  const state = pathAt(past, past.moments[0]);
  const removed = new Set<string>();
  for await (const { differences, presentPath } of stepsOf(files.tree, past)) {
    const targets = renameTargets(differences);
    for (const { kind, path } of differences) {
      if (kind !== "removed" || targets.has(path) || isManagedFile(past.path + path)) continue;
      if (!await lstat(files, state + presentPath(path))) removed.add(presentPath(path));
    }
  }
  return [...removed].sort();
}

/** The changes that bring the path to a state, a folder before its files. */
export async function changesTo(
  files: Files,
  past: Past,
  source: Source,
  isExact: boolean,
  notices: Notices,
): Promise<Change[]> {
  // The live folder may also show mounts and local folders, which have no history and must stay.
  const base = pathAt(past, past.moments[0]);
  const from = await lstat(files, source.path);
  const to = await lstat(files, base);
  if (!from && !(to && isExact)) {
    throw new Refusal(
      "EINVAL",
      `${past.path} did not exist then: lux9 history ${shellWord(past.path)} lists a file's versions`,
    );
  }
  const changes: Change[] = [];
  const differences = await compareEntries(files, from, to);
  if (from?.type === "file" && differences.length === 0 && await journalsDiffer(files, source, base)) {
    return [{ action: "replace", below: "", source }];
  }
  let kept: string | undefined;
  for (const { path: below, from, to } of differences) {
    if (kept !== undefined && below.startsWith(`${kept}/`)) continue;
    const wereFolders = [from, to].filter((info) => info?.type === "directory").length;
    if (isExact) changes.push({ action: !from ? "remove" : to ? "replace" : "create", below, source });
    else if (from && to && wereFolders === 1) {
      const message = `${past.path}${below} is a ${to.type} now, and is kept: ${
        notices.exactOption ?? "an exact restore"
      } replaces it`;
      if (below === "") throw new Refusal("EINVAL", message);
      notices.warn(message);
      kept = below;
    } else if (from && wereFolders < 2 || below !== "" && !from) {
      // A journal goes back only together with its database.
      const database = below === "" ? undefined : await databaseOf(files, source.path, below);
      if (database === undefined) {
        if (from) changes.push({ action: to ? "replace" : "create", below, source });
      } else if (!changes.some((one) => one.below === database)) {
        changes.push({ action: "replace", below: database, source });
      }
    }
  }
  return changes;
}

/** The latest transactions of an SQLite database may be in its WAL alone. */
async function journalsDiffer(files: Files, source: Source, base: string): Promise<boolean> {
  for (const suffix of COMPANIONS) {
    // The name may be too long, and a version without a moment has no neighbours.
    const [then, now] = await Promise.all(
      [source.path, base].map((path) =>
        ignoreErrno(["ENAMETOOLONG", "EINVAL", "EACCES"], lstat(files, path + suffix))
      ),
    );
    const journal = now ?? then;
    if (!journal || then && now && await isEqual(files, then, now)) continue;
    if (await databaseOf(files, "", journal.path) !== undefined) return true;
  }
  return false;
}

/** The files that were removed from a folder, each as it last was. Renamed ones are not among them. */
export async function removedFrom(files: Files, past: Past, notices: Notices): Promise<Change[]> {
  const changes = new Map<string, Change | undefined>();
  for await (const { before, differences, presentPath } of stepsOf(files.tree, past)) {
    const source = sourceAt(past, before);
    const targets = renameTargets(differences);
    for (const one of differences) {
      const { kind, path: formerBelow } = one;
      const below = presentPath(formerBelow);
      const isOtherKind = one.kind === "changed" && one.what.includes("kind");
      if (kind !== "removed" && !isOtherKind || changes.has(below)) continue;
      // An old journal would undo later transactions of its database.
      const isWanted = !targets.has(formerBelow) &&
        await files.tree.stat(past.path + below).then(
          () => false,
          (thrown) => errnoOf(thrown) === Errno.ENOENT,
        ) &&
        await databaseOf(files, source.path, formerBelow) === undefined;
      if (isWanted) {
        const { name } = await momentWithJournal(files, pastBelow(past, formerBelow), {
          ...before,
          inside: before.inside + formerBelow,
        });
        const moment = past.moments.find((one) => one.name === name)!;
        changes.set(below, { action: "create", below, source: sourceAt(past, moment), formerBelow });
      } else {
        changes.set(below, undefined);
        await warnIfNameIsTaken(files, past.path + below, source.path + formerBelow, notices);
      }
    }
  }
  if (past.more) {
    notices.warn(`Only the last ${past.moments.length} changes were searched: name a time for older files`);
  }
  return await withoutOldGitState(
    files,
    past,
    [...changes.keys()].sort().flatMap((below) => changes.get(below) ?? []),
    notices,
  );
}

/** git removes these files by itself. An old ref would hide its packed successor, and `MERGE_HEAD` would begin a merge. */
async function withoutOldGitState(
  files: Files,
  past: Past,
  changes: readonly Change[],
  notices: Notices,
): Promise<Change[]> {
  const wanted: Change[] = [];
  const moments = new Map<string, Promise<Moment | undefined>>();
  const skipped = new Set<string>();
  for (const change of changes) {
    const git = splitGitPath(past.path + change.below);
    // git leaves its locks in history when it runs in a mount. One that came back would stop every commit.
    if (git && SCRATCH.test(git.rest)) continue;
    if (git && isWithin(git.dir, past.path) && STATE.test(git.rest)) {
      const moment = await moments.getOrInsertComputed(
        git.dir,
        () => lastWholeMoment(files, pastBelow(past, git.dir.slice(past.path.length))),
      );
      if (moment && !await ignoreErrno(["ENOTDIR"], lstat(files, `${pathAt(past, moment)}/${git.rest}`))) {
        skipped.add(git.dir);
        continue;
      }
    }
    wanted.push(change);
  }
  for (const dir of skipped) {
    notices.note(`Old refs and merges in ${dir} stay removed: to get one back, name its path or a time`);
  }
  return wanted;
}

/** The present if the repository is still there, or else the moment before its removal began. */
async function lastWholeMoment(files: Files, repository: Past): Promise<Moment | undefined> {
  for (const [i, moment] of repository.moments.entries()) {
    const found = await Promise.all(
      ESSENTIAL.map((part) =>
        ignoreErrno(["ENOTDIR"], lstat(files, `${pathAt(repository, moment)}/${part}`))
      ),
    );
    if (found.every(Boolean)) return i === 0 ? moment : await beforeRemoval(files, repository, moment);
  }
}

async function warnIfNameIsTaken(
  files: Files,
  path: string,
  earlier: string,
  notices: Notices,
): Promise<void> {
  const now = await ignoreErrno(["ENOTDIR"], lstat(files, path));
  const then = now && await lstat(files, earlier);
  if (!now || !then || now.type === then.type) return;
  notices.warn(
    `${path} was a ${then.type}, and is a ${now.type} now: ` +
      `lux9 cp -r ${shellWord(earlier)} NEW copies the ${then.type}`,
  );
}

/** The SQLite database to which a journal belongs; undefined for other files. */
export async function databaseOf(files: Files, root: string, below: string): Promise<string | undefined> {
  const { database, suffix } = splitCompanion(below);
  if (suffix === "") return undefined;
  const head = await headOf(files, root + database);
  const journal = await headOf(files, root + below);
  return head && (journalModeOf(head) || journal && isHot(journal)) ? database : undefined;
}
