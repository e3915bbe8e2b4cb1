import { namesOf, S } from "../../9p/mod.ts";
import type { Action, ActionItem, Actions } from "../../faces/client/history/mod.ts";
import { isManagedFile } from "../../faces/client/restore/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import { PACKABLE, splitGitPath } from "../../lib/git_layout.ts";
import { joinPath } from "../../os/mod.ts";
import { insideOf, pathFollower } from "../../servers/volume/history/moments.ts";
import { isPartName, ROOT_INO } from "../../state/store/mod.ts";
import { type Change, type Group, Groups, outermost } from "./groups.ts";
import { type Row, rowsOf } from "./rows.ts";
import { changesIn, type Indexed, type Name, type Step, stepsUpTo } from "./steps.ts";
import { inoAt, type Subject } from "./subject.ts";

/** A page ends between two actions once it has so many. */
const PAGE_ACTIONS = 30;
/** After this time it may end within an action, but within a removal only after the second one. */
const PAGE_MS = 3000;
const PAGE_MS_MAX = 30_000;
/** Removed names are listed so that they can be restored, and others only as examples. */
const REMOVED_ITEMS_MAX = 1000;
const ITEMS_MAX = 50;
/** Bounds the walk to the root in a damaged index. */
const DEPTH_MAX = 1000;
const TYPES: Record<number, ActionItem["type"]> = {
  [S.IFREG]: "file",
  [S.IFDIR]: "directory",
  [S.IFLNK]: "symlink",
};

/** A page of the actions in a folder, from record `cursor` backwards. `ownName` is the name of this machine. */
export function actionsIn(
  subject: Subject,
  ownName: string,
  { cursor, deleted = false }: { cursor?: number; deleted?: boolean },
): Promise<Actions> {
  return new ActionReader(subject, ownName, deleted).page(
    Math.min(cursor ?? Infinity, subject.store.index.seq),
  );
}

class ActionReader {
  readonly #slice = new Slice();
  readonly #folderAt: (seq: number) => string | undefined;
  readonly #nodes: ReadonlyMap<string, string>;

  constructor(readonly subject: Subject, readonly ownName: string, readonly onlyDeleted: boolean) {
    this.#folderAt = pathFollower(subject.store, subject.names, subject.user);
    this.#nodes = subject.store.nodeNames();
  }

  async page(last: number): Promise<Actions> {
    const groups = new Groups();
    const page: Actions = { actions: [] };
    const isWanted = ({ newest }: Group) => !this.onlyDeleted || newest.kind === "removed";
    let beganMs: number | undefined;
    for await (const step of stepsUpTo(this.subject.store, last)) {
      const tookMs = performance.now() - (beganMs ??= performance.now());
      const open = groups.openAt(step.sec);
      const isFull = groups.all.filter(isWanted).length >= PAGE_ACTIONS * (open.length === 0 ? 1 : 2);
      if (tookMs > PAGE_MS_MAX || (isFull || tookMs > PAGE_MS) && !open.includes("removed")) {
        page.next = step.to;
        break;
      }
      for await (const change of this.#changesOf(step)) groups.add(change);
      await this.#slice.yieldIfDue();
    }
    /** Only the last removal of a name is offered. */
    const offered = new Set<string>();
    for (const row of rowsOf(groups.all.filter(isWanted), ({ path }) => !isHousekeeping(path))) {
      if (this.onlyDeleted) await this.#keepMissing(row, offered);
      const action = await this.#actionOf(row);
      if (action.itemCount > 0) page.actions.push(action);
    }
    return page;
  }

  /** The changes inside the folder. For the folder, a move from outside adds a file. */
  async *#changesOf(step: Step): AsyncGenerator<Change> {
    const { store, volume, path, names, maySee } = this.subject;
    const [before, after] = [step.from, step.to].map((seq) => ({
      seq,
      folder: this.#folderAt(seq),
      pathOf: pathFinder(store, [seq]),
    }));
    const present = {
      folder: insideOf(names),
      pathOf: pathFinder(store, [store.index.seq, step.to, step.from]),
    };
    for await (const { kind, name: newName, row, former } of changesIn(store, step)) {
      const wasInside = former !== undefined && below(before, former) !== undefined;
      const hasLeft = wasInside && below(after, newName) === undefined;
      const name = hasLeft ? former : newName;
      const state = kind === "removed" || hasLeft ? before : after;
      const then = below(state, name);
      if (then === undefined) continue;
      const inside = state.folder + then;
      const source = `/snap/${volume}/@${state.seq}${inside}`;
      if (!await maySee(source, row.uid)) continue;
      const type = TYPES[row.mode & S.IFMT] ?? "other";
      // Other users may not be allowed to see the names that a file or its folders had at other times.
      const isOwner = this.subject.user.standing === "owner";
      yield {
        kind: kind === "moved" && !wasInside ? "added" : kind,
        path: joinPath(path, isOwner && below(present, name) || then),
        inside,
        source,
        type,
        size: type === "file" ? row.size : 0,
        sec: step.sec,
        from: step.from,
        node: kind === "removed" || kind === "moved"
          ? this.#writerOf(step)
          : type === "file"
          ? this.#nodeOf(row.author)
          : undefined,
        formerName: wasInside && former.parent === name.parent && former.name !== name.name
          ? former.name
          : undefined,
      };
    }
  }

  /** A removed name records no author. So its machine is known only if no other one had a part in the step. */
  #writerOf({ authors }: Step): string | undefined {
    const [author] = authors;
    return this.#nodeOf(authors.size === 1 ? author : undefined);
  }

  #nodeOf(author = ""): string | undefined {
    const name = this.#nodes.get(author);
    return this.#nodes.size === 0 || name === "here" ? this.ownName : name;
  }

  async #keepMissing({ changes }: Row, offered: Set<string>): Promise<void> {
    const { store, names, path: top } = this.subject;
    for (const path of changes.keys()) {
      if (offered.has(path) || inoAt(store, [...names, ...namesOf(path.slice(top.length))])) {
        changes.delete(path);
      }
      offered.add(path);
      await this.#slice.yieldIfDue();
    }
  }

  async #actionOf({ newest: { kind, sec }, oldest, changes, overlaps }: Row): Promise<Action> {
    const snap = `/snap/${this.subject.volume}`;
    const items = new Map<Change, ActionItem>();
    const totals = { files: 0, size: 0 };
    for (const change of changes.values()) {
      await this.#slice.yieldIfDue();
      const top = outermost(change.path, changes)!;
      if (isHousekeeping(top.path)) continue;
      const { path, type, formerName } = top;
      // The newest change comes first. A new folder is whole after that one, and a removed folder before the oldest.
      const source = `${snap}/${namesOf(change.source)[2]}${top.inside}`;
      const item = items.getOrInsert(top, { path, type, source, formerName, files: 0, size: 0 });
      if (kind === "removed") item.source = source;
      for (const sum of [item, totals]) {
        sum.files += Number(change.type !== "directory");
        sum.size += change.size;
      }
    }
    const folder = oldest.from > 0 ? this.#folderAt(oldest.from) : undefined;
    return {
      kind,
      time: new Date(sec * 1000).toISOString(),
      node: oldest.node,
      before: folder === undefined ? undefined : `${snap}/@${oldest.from}${folder}`,
      overlaps,
      ...totals,
      itemCount: items.size,
      items: items.values().take(kind === "removed" ? REMOVED_ITEMS_MAX : ITEMS_MAX).toArray(),
    };
  }
}

/** The path of a name relative to the folder. Undefined outside it, and for an unfinished copy. */
function below(
  { folder, pathOf }: { folder: string | undefined; pathOf: (name: Name) => string },
  name: Name,
): string | undefined {
  if (folder === undefined) return undefined;
  const path = pathOf(name);
  return path.startsWith(`${folder}/`) && !path.split("/").some(isPartName)
    ? path.slice(folder.length)
    : undefined;
}

/** Each folder on the way goes by its name after the first of these records in which it has one. */
function pathFinder(store: Indexed, records: readonly number[]): (name: Name) => string {
  const folders = new Map([[ROOT_INO, ""]]);
  return function pathOf({ parent, name }: Name, depth = 0): string {
    if (!folders.has(parent)) {
      const [above] = records.values().flatMap((seq) => store.index.changes.namesOf(parent, seq));
      folders.set(parent, above && depth < DEPTH_MAX ? pathOf(above, depth + 1) : "?");
    }
    return `${folders.get(parent)}/${name}`;
  };
}

/** git and SQLite add and remove these files all the time, which would bury the user's own. */
function isHousekeeping(path: string): boolean {
  const rest = splitGitPath(path)?.rest;
  if (rest === undefined) return /\.\w+-(journal|wal|shm)$/.test(path);
  return isManagedFile(path) || rest === "index" || PACKABLE.test(rest);
}
