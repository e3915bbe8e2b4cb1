/** Takes back a session's changes, and nobody else's. */
import { ConditionFailed } from "../client/files/mod.ts";
import { explained } from "../http/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { type Agent, type Found, inspect, journaled, unchanged } from "./change.ts";
import { type Change, type Journal, newSession, type Session, type State } from "./journal.ts";

export interface ChangedPath {
  readonly path: string;
  readonly change: "created" | "modified" | "removed";
  readonly undone: boolean;
}

export interface Undone {
  /** The session of the undo itself, if it changed something. */
  readonly session?: string;
  /** Paths that are as they were before the session. */
  readonly undone: string[];
  readonly kept: { readonly path: string; readonly reason: string }[];
}

const NOT_EMPTY = "it is not empty";
const CHANGED = "somebody changed it since";
const CHANGED_BETWEEN = "somebody changed it during the session; it is back at their version";

/** A session's net change to each path. */
export function changedPaths(changes: readonly Change[]): ChangedPath[] {
  return Array.from(Map.groupBy(changes, ({ path }) => path), ([path, all]) => ({
    path,
    change: all.at(-1)!.after === "absent" ? "removed" : all[0].before === "absent" ? "created" : "modified",
    undone: all.every(({ status }) => status === "undone"),
  }));
}

/**
 * Goes back from the present state through the changes of one path, up to the first edit of somebody else. `from` is the
 * index of the oldest change that is taken back. The path gets what it had before `restore`, if that differs. Pure.
 */
export function planUndo(changes: readonly Change[], now: State): { from: number; restore?: Change } {
  // An interrupted undo, or a person, has put it back already.
  if (changes[0].before === now) return { from: 0 };
  let restore: Change | undefined;
  let from = changes.length;
  for (; from > 0; from--) {
    const change = changes[from - 1];
    const state = restore?.before ?? now;
    if (change.after === state) restore = change;
    else if (change.before !== state) break;
  }
  return { from, restore: restore?.before === now ? undefined : restore };
}

/** A path that fails is reported, and the others go on. It can be run again, and be undone itself. */
export async function undo(agent: Agent): Promise<Undone> {
  const { session, files, journal } = agent;
  const result: Undone = { undone: [], kept: [] };
  const { user, scopes, id } = session;
  const undoing = {
    files,
    journal,
    session: newSession({ user, scopes, client: `undo of ${id}`, undoes: id }),
  };
  for (const [path, changes] of openChanges(journal, session)) {
    try {
      const found = await inspect(files, path);
      const { from, restore } = planUndo(changes, found.state);
      if (restore) await journaled(undoing, found, restore.before, () => putBack(agent, found, restore));
      journal.mark(changes.slice(from).map(({ number }) => number), "undone");
      if (from === 0) markEarlier(journal, session, path);
      if (from === 0) result.undone.push(path);
      else result.kept.push({ path, reason: restore ? CHANGED_BETWEEN : CHANGED });
    } catch (thrown) {
      const isFull = errnoOf(thrown) === Errno.ENOTEMPTY;
      const reason = thrown instanceof ConditionFailed
        ? CHANGED
        : isFull
        ? NOT_EMPTY
        : reasonOf(await explained(thrown, files.tree));
      result.kept.push({ path, reason });
    }
  }
  return journal.changes(undoing.session.id).length > 0 ? { ...result, session: undoing.session.id } : result;
}

/** The result that `undo` would have now. */
export async function previewUndo({ session, files, journal }: Agent): Promise<Undone> {
  const result: Undone = { undone: [], kept: [] };
  const removed = new Set<string>();
  for (const [path, changes] of openChanges(journal, session)) {
    try {
      const { state } = await inspect(files, path);
      const { from, restore } = planUndo(changes, state);
      for await (const { name } of restore && state === "directory" ? files.tree.list(path) : []) {
        if (!removed.has(`${path}/${name}`)) throw new NineError("ENOTEMPTY", NOT_EMPTY);
      }
      if (restore?.before === "absent") removed.add(path);
      if (from === 0) result.undone.push(path);
      else {
        result.kept.push({
          path,
          reason: restore
            ? "somebody changed it during the session; it would go back to their version"
            : CHANGED,
        });
      }
    } catch (thrown) {
      result.kept.push({ path, reason: reasonOf(thrown) });
    }
  }
  return result;
}

/** The changes of each path that are not undone. The newest path comes first: files go before the folders that were made for them. */
function openChanges(journal: Journal, { id }: Session): [string, Change[]][] {
  const open = journal.changes(id).filter(({ status }) => status !== "undone");
  return Array.from(
    Map.groupBy(open.toReversed(), ({ path }) => path),
    ([path, all]) => [path, all.toReversed()],
  );
}

/** Once an undo is undone at a path, the changes that it took back hold again, and so on down the chain of undos. */
function markEarlier(journal: Journal, { undoes }: Session, path: string): void {
  for (let holds = true; undoes !== undefined; holds = !holds, undoes = journal.find(undoes)?.undoes) {
    const numbers = journal.changes(undoes).filter((change) => change.path === path).map(({ number }) =>
      number
    );
    journal.mark(numbers, holds ? "done" : "undone");
  }
}

async function putBack({ files, journal }: Agent, found: Found, { number, before }: Change): Promise<void> {
  const { path } = found;
  if (before === "absent") return await files.remove(path, unchanged(found));
  if (before === "directory") {
    if (found.info) await files.remove(path, unchanged(found));
    await files.mkdir(path);
    return;
  }
  const { bytes, mode, owner, group, xattrs } = journal.backup(number);
  // A file keeps its attributes when it is written. Its time is now, so that make and rsync see the change.
  if (found.bytes) {
    await files.write(path, bytes, unchanged(found));
    return;
  }
  if (found.state === "directory") await files.remove(path);
  // A private file must not be readable for a moment.
  await files.write(path, bytes, { ifNoneMatch: "*", mode: 0o600 });
  await using file = await files.tree.walk(path);
  for (const [name, value] of Object.entries(xattrs)) await file.setxattr(name, Uint8Array.fromBase64(value));
  await file.setattr({ mode });
  // Only the node's owner may give a file away.
  await file.setattr({ uid: owner, gid: group }).catch(() => {});
}
