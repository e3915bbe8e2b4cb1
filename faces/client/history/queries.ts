/** Questions to the node's history service, which answers each user within their rights. */
import type { Tree } from "../../../9p/mod.ts";
import { ask } from "../control/mod.ts";

const QUERY = "/history.d/query";
/** The paths of one question have at most so many characters, plus one path. */
const BATCH_LENGTH = 8000;

/** A name that an action changed. A folder stands for the names in it. */
export interface ActionItem {
  /** Where it is now, or would come back. */
  path: string;
  type: "file" | "directory" | "symlink" | "other";
  /** Where it can be read: as it was before its removal, or after any other change. */
  source: string;
  /** The files at and below it that the action changed, and their size. */
  files: number;
  size: number;
  /** Its name before a rename. */
  formerName?: string;
}

/** Changes of one kind that followed each other closely, such as an upload or the removal of a folder. */
export interface Action {
  kind: "added" | "changed" | "moved" | "removed";
  time: string;
  /** The machine that did it. For a removal or a move, that is known only while the journal has its records. */
  node?: string;
  /** The folder before the action, below `/snap`. Absent if it did not exist. */
  before?: string;
  /** An action further down the list went on after this one began, so `before` lacks a part of that action too. */
  overlaps?: boolean;
  files: number;
  size: number;
  itemCount: number;
  /** The first of them. */
  items: ActionItem[];
}

export interface Actions {
  /** Newest first. A page may be empty and still have a next one. */
  actions: Action[];
  next?: number;
}

export interface Location {
  readonly volume: string;
  /** From the volume's root; empty for the root. */
  readonly inside: string;
  readonly isThin: boolean;
}

/** The synced folders and links at, above and below a restored path. */
export interface SyncedFolders {
  /** Waits until the folders agree with the volume. Otherwise it returns the cause. */
  settle(path: string, settling: Settling): Promise<string | undefined>;
  /** Says which of the paths a folder leaves out, if any. */
  ignored(paths: readonly string[]): Promise<string | undefined>;
  /** The same wait for links. Returns a note for each that needs an approval. */
  scanLinks(path: string): Promise<string[]>;
}

export interface Settling {
  /** Before a restore that has nothing to replace so far. */
  readonly onlyAdds?: boolean;
  /** A folder that is gone from its disk is no obstacle. */
  readonly skipsMissing?: boolean;
  /** Before a restore: a file whose contents the volume cannot get is no obstacle, since the restore may be the cure. */
  readonly skipsLacking?: boolean;
  /** A folder that is paused or send-only is no obstacle. */
  readonly skipsStopped?: boolean;
  /** After a restore: the number of names that it has removed. */
  readonly removals?: number;
}

/** Why a synced folder's disk does not get the changes that are made in its volume. `held` concerns only deletions. */
export interface SyncStop {
  cause: "paused" | "send-only" | "stopped" | "held";
  /** Only the owner without scopes gets it. */
  folder?: string;
  /** The number of deleted files that are still on the disk. */
  held?: number;
}

/** Of the folders that contain the path. It scans nothing, so it suits every single change. */
export function syncStopAt(tree: Tree, path: string): Promise<SyncStop | undefined> {
  return askHistory(tree, { about: "stop", path });
}

/** With `deleted`, only the removals of names that are still missing. */
export function actionsOf(
  tree: Tree,
  path: string,
  options: { cursor?: number; deleted?: boolean },
): Promise<Actions> {
  return askHistory(tree, { about: "actions", path, ...options });
}

export function locationOf(tree: Tree, path: string): Promise<Location> {
  return askHistory(tree, { about: "location", path });
}

/** For tokens and agents, which may not use the folders' own control files. */
export function askedFolders(tree: Tree): SyncedFolders {
  return {
    settle: (path, settling) => askHistory(tree, { about: "settle", path, ...settling }),
    scanLinks: (path) => askHistory(tree, { about: "links", path }),
    async ignored(all) {
      let length = 0;
      for (
        const paths of Map.groupBy(all, (path) => Math.floor((length += path.length) / BATCH_LENGTH)).values()
      ) {
        const text = await askHistory<string | undefined>(tree, { about: "ignored", paths });
        if (text !== undefined) return text;
      }
    },
  };
}

export async function askHistory<Answer>(tree: Tree, question: object): Promise<Answer> {
  return JSON.parse(await ask(tree, [JSON.stringify(question)], QUERY)).answer;
}
