/** Groups changes into the actions that a user remembers. The log does not record actions, so this goes by kind, time and place. */
import type { Action, ActionItem } from "../../faces/client/history/mod.ts";

/** A longer pause begins a new action. An upload pauses for as long as its next file takes. */
const GAP_SEC: Record<Action["kind"], number> = { added: 60, changed: 60, moved: 2, removed: 2 };
/** The files of a removed folder belong to its removal across a longer pause, as on a busy machine. */
const FOLDER_GAP_SEC = 60;

export interface Change extends Pick<Action, "kind" | "node">, Omit<ActionItem, "files"> {
  readonly sec: number;
  /** The last kept record before it. */
  readonly from: number;
  /** For a new file whose first write came later: the last kept record before that write. */
  readonly writtenFrom?: number;
  /** Its path from the volume's root at that time. */
  readonly inside: string;
}

export interface Group {
  /** Its position in the list. */
  readonly number: number;
  readonly newest: Change;
  oldest: Change;
  /** By their paths. */
  readonly changes: Map<string, Change>;
  /** Newest first, with the earlier changes of those paths. */
  readonly all: Change[];
  hasFolder: boolean;
}

/** Takes changes, newest first. Changes of another kind in between, such as those of a log file, do not split an action. */
export class Groups {
  readonly all: Group[] = [];
  readonly #open = new Set<Group>();
  /** The oldest group so far that has each path. */
  readonly #byPath = new Map<string, Group>();

  /** The kinds of the groups that a change at this time could still join. */
  openAt(sec: number): Action["kind"][] {
    for (const group of this.#open) {
      const { kind, sec: began } = group.oldest;
      const gapSec = kind === "removed" && group.hasFolder ? FOLDER_GAP_SEC : GAP_SEC[kind];
      if (Math.abs(began - sec) > gapSec) this.#open.delete(group);
    }
    return Array.from(this.#open, ({ oldest }) => oldest.kind);
  }

  add(change: Change): void {
    const laterGroup = this.#byPath.get(change.path);
    const later = laterGroup?.changes.get(change.path);
    // The changes of one path keep their order in the list.
    let numberMin = laterGroup?.number ?? 0;
    if (laterGroup && later && this.#open.has(laterGroup)) {
      if (later.kind === "changed" && change.kind === "added" && change.size === 0) {
        // A new file is empty until its first write.
        laterGroup.changes.delete(change.path);
        change = {
          ...change,
          size: later.size,
          source: later.source,
          node: later.node,
          writtenFrom: later.from,
        };
        numberMin = 0;
      } else if (later.kind !== "changed" || change.kind !== "changed") {
        // The state before the group would otherwise lack this change of one of its own files.
        this.#open.delete(laterGroup);
      }
    }
    const group =
      this.#open.values().find((group) => group.number >= numberMin && belongsTo(change, group)) ??
        this.#begin(change);
    this.#byPath.set(change.path, group);
    group.changes.getOrInsert(change.path, change);
    group.all.push(change);
    group.oldest = { ...change, node: change.node ?? group.oldest.node };
    group.hasFolder ||= change.type === "directory";
  }

  #begin(change: Change): Group {
    const group: Group = {
      number: this.all.length,
      newest: change,
      oldest: change,
      changes: new Map(),
      all: [],
      hasFolder: false,
    };
    this.all.push(group);
    this.#open.add(group);
    return group;
  }
}

function belongsTo({ kind, node, sec, path }: Change, { oldest, changes }: Group): boolean {
  if (kind !== oldest.kind || node && oldest.node && node !== oldest.node) return false;
  if (Math.abs(oldest.sec - sec) <= GAP_SEC[kind]) return true;
  return kind === "removed" && outermost(path, changes) !== undefined;
}

/** The change of the highest folder above the path, or else that of the path itself. */
export function outermost(path: string, changes: ReadonlyMap<string, Change>): Change | undefined {
  for (let end = path.indexOf("/", 1); end > 0; end = path.indexOf("/", end + 1)) {
    const folder = changes.get(path.slice(0, end));
    if (folder) return folder;
  }
  return changes.get(path);
}
