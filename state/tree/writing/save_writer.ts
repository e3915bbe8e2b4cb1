import { type Candidate, creatorOf, type NodeId, type Time } from "../../entries/mod.ts";
import type { KeyWriter } from "./key_writer.ts";
import type { NameWriter } from "./name_writer.ts";
import type { At, NodeWriter } from "./node_writer.ts";
import { isMarked, unmark } from "./overruled_choices.ts";
import type { EdgeRow, NodeRow } from "../rows.ts";

type Name = Pick<At, "parent" | "name">;

export interface SaveOptions {
  /** Whether the node's contents may merge as text under the name `at`. */
  isText(node: NodeId, at: Name): boolean;
  /**
   * Reports that the file known on this replica as `node` continues under the id `as`, which is free by then.
   * Programs that have the file open must not notice.
   */
  goesOn(node: NodeId, as: NodeId): void;
}

/** A recent move of a file, which may be the first half of a save. */
interface MovedAway {
  readonly node: NodeId;
  readonly from: Name;
  readonly to: Name;
  /** The file's winning edge before the move. */
  readonly before: Candidate;
  /** Whether the file was marked as chosen before the move. */
  readonly wasMarked: boolean;
  readonly sec: number;
}

/** Editors take less than a second. */
const SAVE_SEC_MAX = 60;
const NOTHING = { size: 0, descriptor: new Uint8Array() };
const REMEMBERED_MAX = 16;
/** The suffixes of backup files: `f~`, `f.~1~`, `f.bak`. */
const BACKUP = /^(~|\.~\d+~|\.bak|\.orig|\.old)$/;

/**
 * Recognises a save by rename, and records it as a write to the original file. Other replicas may have
 * edited, moved or removed that file concurrently, and the rules for writes then apply:
 *
 *     A: writes tmp, mv tmp f
 *     B: mv f g
 *     Both show: g with A's contents
 *
 * The node that was `f` takes the new file's contents in these cases:
 *
 * 1. `tmp` is written and moved over `f`, as by `sed -i`, git and most editors.
 * 2. `f` is moved away, a new `f` is created or moved there, and the old one is removed, as by Word.
 * 3. `f` is moved to `f~` or `f.bak`, where it stays, and a new `f` is created or moved there, as by Emacs,
 *    `sed -i.bak`, and vim, which removes `f~` at the end.
 * 4. As 1, after `f` got a hard link `f~` or `f.bak`, as by `perl -i.bak`.
 *
 * The new file must have been created and written by this replica alone. Otherwise it keeps its identity, and
 * the rename is an ordinary one.
 */
export class SaveWriter {
  readonly #keys: KeyWriter;
  readonly #nodes: NodeWriter;
  readonly #names: NameWriter;
  readonly #options: SaveOptions;
  readonly #newNode: () => NodeId;
  #movedAway: MovedAway[] = [];
  /** The most recent hard links. */
  #linked: (At & { readonly sec: number })[] = [];

  /** `newNode` returns an unused id. */
  constructor(
    keys: KeyWriter,
    nodes: NodeWriter,
    names: NameWriter,
    options: SaveOptions,
    newNode: () => NodeId,
  ) {
    this.#keys = keys;
    this.#nodes = nodes;
    this.#names = names;
    this.#options = options;
    this.#newNode = newNode;
  }

  /**
   * Cases 1 and 4: a file is moved over another. Returns false if this is not a save, and the caller must do
   * the rename.
   */
  replace(at: At, over: At, time: Time): boolean {
    this.#keys.updateIndex();
    const row = this.#names.onlyName(at);
    const from = this.#keys.index.node(at.node);
    if (!row || !from || isBackup(at, over) || !this.#isOwn(at.node)) return false;
    this.#separateBackup(over, time);
    const there = this.#names.onlyName(over);
    if (!there) return false;
    this.#names.pinRevived(there.parent, time);
    const losers = this.#names.removeDuplicates(over.node, time);
    this.#nodes.copyFrom(over.node, from, this.#options.isText(at.node, over), time);
    this.#names.removeAfterSave(row, over, from.content ?? NOTHING, time);
    // The edge may be in an alias of the shown directory, whose time must change too.
    if (row.parent !== at.parent) this.#names.touch(at.parent, time);
    this.#names.touch(over.parent, time);
    this.#options.goesOn(at.node, over.node);
    this.#names.confirmIfTaken(losers, time);
    return true;
  }

  /** Call for each new hard link. */
  noteLink(at: At, time: Time): void {
    this.#linked = [...this.#linked.slice(1 - REMEMBERED_MAX), { ...at, sec: time.sec }];
  }

  /**
   * Case 4: if the file's only other name is a recent backup link, turns that link into an independent file.
   */
  #separateBackup(file: At, time: Time): void {
    const link = this.#linked.findLast((one) => one.node === file.node && isBackup(file, one));
    const { index } = this.#keys;
    const old = index.node(file.node);
    if (!link || !isRecent(link, time) || old?.attributes?.kind !== "file") return;
    const rows = index.edges(file.node).filter(({ alive }) => alive);
    const has = (name: Name) => rows.some(({ shown, conflict }) => shown && !conflict && isSame(shown, name));
    if (rows.length !== 2 || !has(file) || !has(link)) return;
    this.#names.unlink(link, time);
    this.#options.goesOn(file.node, this.#copyOf(old, link, time));
    this.#keys.updateIndex();
  }

  /** Creates a file with another's contents and attributes. `named` becomes the time of its directory. */
  #copyOf({ content, attributes, xattrs }: NodeRow, { parent, name }: Name, named: Time): NodeId {
    const node = this.#newNode();
    this.#nodes.create({ node, parent, name }, attributes!, content);
    for (const [name, value] of xattrs) this.#nodes.setxattr(node, name, value, attributes!.ctime);
    this.#names.touch(parent, named);
    return node;
  }

  /** Call before each move. */
  noteMove(at: At, to: Name, time: Time): void {
    // git creates `f` by moving `f.lock` there, and takes that lock again to remove `f`. That is no save of `f.lock`.
    if (at.name === `${to.name}.lock`) return;
    this.#keys.updateIndex();
    const row = this.#names.onlyName(at);
    const before = row && this.#keys.factsOf(at.node).places.get(row.slot)?.[0];
    if (!before || row.conflict || before.removed) return;
    const { node, parent, name } = at;
    const wasMarked = isMarked(this.#keys, node);
    this.#movedAway.push({ node, from: { parent, name }, to, before, wasMarked, sec: time.sec });
    if (this.#movedAway.length > REMEMBERED_MAX) this.#movedAway.shift();
  }

  /**
   * Case 2: removing the old file ends a save. Returns false if it does not, and the caller must do the
   * unlink.
   */
  unlink(at: At, time: Time): boolean {
    const moved = this.#movedAway.findLast(({ node, to }) => node === at.node && isSame(to, at));
    if (!moved) return false;
    this.#keys.updateIndex();
    const row = this.#names.onlyName(at);
    const next = isRecent(moved, time) ? this.#fileAt(moved.from) : undefined;
    if (!row || !next || !this.#isOwn(next.node)) return false;
    const file = this.#keys.index.node(next.node)!;
    this.#restoreName(moved, row, next, time);
    this.#nodes.copyFrom(at.node, file, this.#options.isText(next.node, moved.from), file.attributes!.ctime);
    this.#options.goesOn(next.node, at.node);
    return true;
  }

  /**
   * Case 3. Call when a node gets a new name or is about to be written. Returns the node's id from then on.
   */
  finishBackupSave(node: NodeId, time: Time): NodeId {
    const moved = this.#movedAway.findLast((moved) =>
      isBackup(moved.from, moved.to) && isRecent(moved, time)
    );
    if (!moved) return node;
    this.#keys.updateIndex();
    const { index } = this.#keys;
    const row = this.#names.onlyName({ node: moved.node, ...moved.to });
    const next = this.#fileAt(moved.from);
    if (!row || next?.node !== node || !this.#isOwn(node)) return node;
    const old = index.node(moved.node)!;
    const file = index.node(node)!;
    const folder = index.node(moved.from.parent);
    // The user sees no name change at this moment, so the directory keeps its time.
    const named = folder?.attributes?.mtime ?? time;
    this.#restoreName(moved, row, next, named);
    const backup = this.#copyOf(old, moved.to, named);
    this.#nodes.copyFrom(moved.node, file, this.#options.isText(node, moved.from), file.attributes!.ctime);
    this.#options.goesOn(moved.node, backup);
    this.#options.goesOn(node, moved.node);
    return moved.node;
  }

  /** Removes the new file and gives the old one its name back. */
  #restoreName(moved: MovedAway, row: EdgeRow, next: At, time: Time): void {
    this.#movedAway = this.#movedAway.filter((each) => each !== moved);
    this.#names.removeDuplicates(moved.node, time);
    this.#names.unlink(next, time);
    this.#keys.updateIndex();
    this.#names.moveBack(row, moved.before, time);
    // The file is beside its conflict files again.
    if (!moved.wasMarked) unmark(this.#keys, moved.node);
  }

  /** The file with this name, if it has no other name. */
  #fileAt({ parent, name }: Name): At | undefined {
    const { index } = this.#keys;
    const rows = [parent, ...index.aliases(parent)].flatMap((each) => index.named(each, name));
    return rows.map(({ node }) => ({ node, parent, name })).find((at) => this.#names.onlyName(at));
  }

  /** Whether this replica created the node and wrote all of its versions. */
  #isOwn(node: NodeId): boolean {
    const { versions, lost } = this.#keys.factsOf(node);
    return creatorOf(node) === this.#keys.author &&
      [...versions, ...lost].every(({ stamp }) => stamp.author === this.#keys.author);
  }
}

function isSame(a: Name, b: Name): boolean {
  return a.parent === b.parent && a.name === b.name;
}

/** Whether `to` is `from` with a backup suffix. */
function isBackup(from: Name, to: Name): boolean {
  return from.parent === to.parent && to.name.startsWith(from.name) &&
    BACKUP.test(to.name.slice(from.name.length));
}

function isRecent({ sec }: Pick<MovedAway, "sec">, time: Time): boolean {
  return Math.abs(time.sec - sec) <= SAVE_SEC_MAX;
}
