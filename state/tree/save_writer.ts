import { type Candidate, creatorOf, type NodeId, type Time } from "../entries/mod.ts";
import type { KeyWriter } from "./key_writer.ts";
import type { NameWriter } from "./name_writer.ts";
import type { At, NodeWriter } from "./node_writer.ts";
import type { EdgeRow, NodeRow } from "./rows.ts";

type Name = Pick<At, "parent" | "name">;

export interface SaveOptions {
  /** Whether what is in a file merges as text once it has that name. */
  isText(node: NodeId, at: Name): boolean;
  /** What was one file on this copy goes on as another one, whose id is free by then: who has it open shall not notice. */
  goesOn(node: NodeId, as: NodeId): void;
}

/** A file that was moved away from a name, which may be the first half of a save. */
interface Left {
  readonly node: NodeId;
  readonly from: Name;
  readonly to: Name;
  /** The edge that it had. */
  readonly before: Candidate;
  readonly sec: number;
}

/** Editors take less than a second. */
const SAVE_SEC_MAX = 60;
const NOTHING = { size: 0, descriptor: new Uint8Array() };
const LEFT_MAX = 16;
/** What is behind the name of a file where it is put aside: `f~`, `f.~1~`, `f.bak`. */
const BACKUP = /^(~|\.~\d+~|\.bak|\.orig|\.old)$/;

/**
 * Programs save a file `f` by making another one. To other copies, which may have changed, moved or removed `f` meanwhile, that is to be a write of `f`. So the node that was `f` goes on with what is in the new file:
 *
 * 1. `tmp` is written and moved over `f`, as by `sed -i`, git and most editors.
 * 2. `f` is moved away, a new `f` made or moved there, and the old one removed, as by Word.
 * 3. `f` is moved to `f~` or `f.bak`, where it stays, and a new `f` is made or moved there, as by Emacs, `sed -i.bak`, and vim, which removes `f~` at the end.
 * 4. As 1, after `f` got a hard link `f~` or `f.bak`, as by `perl -i.bak`.
 *
 * Only where the new file is of this copy alone: what another copy has written to is a file of its own, and its name changed.
 */
export class SaveWriter {
  readonly #keys: KeyWriter;
  readonly #nodes: NodeWriter;
  readonly #names: NameWriter;
  readonly #options: SaveOptions;
  readonly #newNode: () => NodeId;
  #left: Left[] = [];
  /** The last names that files got by hard links. */
  #linked: (At & { readonly sec: number })[] = [];

  /** `newNode`: an id that was never used. */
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

  /** 1 and 4. Moves a file over another one. False where it is no save, and nothing was done. */
  replace(at: At, over: At, time: Time): boolean {
    this.#keys.settle();
    const row = this.#names.onlyName(at);
    const from = this.#keys.index.node(at.node);
    if (!row || !from || isBackup(at, over) || !this.#isOwn(at.node)) return false;
    this.#separateBackup(over, time);
    const there = this.#names.onlyName(over);
    if (!there) return false;
    this.#names.confirm(there.parent, time);
    this.#names.separate(over.node, time);
    this.#nodes.become(over.node, from, this.#options.isText(at.node, over), time);
    this.#names.giveUp(row, over, from.content ?? NOTHING, time);
    // Its own edge may be in another directory that is shown as one with this one.
    if (row.parent !== at.parent) this.#names.touch(at.parent, time);
    this.#names.touch(over.parent, time);
    this.#options.goesOn(at.node, over.node);
    return true;
  }

  /** To be told of each hard link. */
  links(at: At, time: Time): void {
    this.#linked = [...this.#linked.slice(1 - LEFT_MAX), { ...at, sec: time.sec }];
  }

  /** Makes a file of its own of a backup that is the only other name of a file. */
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
    this.#keys.settle();
  }

  /** A new file with the contents and attributes of another. `named`: the time that its folder gets. */
  #copyOf({ content, attributes, xattrs }: NodeRow, { parent, name }: Name, named: Time): NodeId {
    const node = this.#newNode();
    this.#nodes.create({ node, parent, name }, attributes!, content);
    for (const [name, value] of xattrs) this.#nodes.setxattr(node, name, value, attributes!.ctime);
    this.#names.touch(parent, named);
    return node;
  }

  /** To be told of each name before it moves. */
  moves(at: At, to: Name, time: Time): void {
    this.#keys.settle();
    const row = this.#names.onlyName(at);
    const before = row && this.#keys.factsOf(at.node).places.get(row.slot)?.[0];
    if (!before || row.conflict || before.removed) return;
    const { node, parent, name } = at;
    this.#left.push({ node, from: { parent, name }, to, before, sec: time.sec });
    if (this.#left.length > LEFT_MAX) this.#left.shift();
  }

  /** 2. Removes a name. False where it does not end a save, and nothing was done. */
  unlink(at: At, time: Time): boolean {
    const left = this.#left.findLast(({ node, to }) => node === at.node && isSame(to, at));
    if (!left) return false;
    this.#keys.settle();
    const row = this.#names.onlyName(at);
    const next = isRecent(left, time) ? this.#fileAt(left.from) : undefined;
    if (!row || !next || !this.#isOwn(next.node)) return false;
    const file = this.#keys.index.node(next.node)!;
    this.#succeed(left, row, next, time);
    this.#nodes.become(at.node, file, this.#options.isText(next.node, left.from), file.attributes!.ctime);
    this.#options.goesOn(next.node, at.node);
    return true;
  }

  /** 3. A node has a name that it had not before, or is about to have contents. Gives the node that it is from then on. */
  comes(node: NodeId, time: Time): NodeId {
    const left = this.#left.findLast((left) => isBackup(left.from, left.to) && isRecent(left, time));
    if (!left) return node;
    this.#keys.settle();
    const { index } = this.#keys;
    const [row, next] = [this.#names.onlyName({ node: left.node, ...left.to }), this.#fileAt(left.from)];
    if (!row || next?.node !== node || !this.#isOwn(node)) return node;
    const [old, file, folder] = [index.node(left.node)!, index.node(node)!, index.node(left.from.parent)];
    // No name comes or goes now.
    const named = folder?.attributes?.mtime ?? time;
    this.#succeed(left, row, next, named);
    const backup = this.#copyOf(old, left.to, named);
    this.#nodes.become(left.node, file, this.#options.isText(node, left.from), file.attributes!.ctime);
    this.#options.goesOn(left.node, backup);
    this.#options.goesOn(node, left.node);
    return left.node;
  }

  /** The old file has its name back, and the new one none. */
  #succeed(left: Left, row: EdgeRow, next: At, time: Time): void {
    this.#left = this.#left.filter((each) => each !== left);
    this.#names.separate(left.node, time);
    this.#names.unlink(next, time);
    this.#keys.settle();
    this.#names.moveBack(row, left.before, time);
  }

  /** What has a name, where that is a file with no other one. */
  #fileAt({ parent, name }: Name): At | undefined {
    const { index } = this.#keys;
    const rows = [parent, ...index.aliases(parent)].flatMap((each) => index.named(each, name));
    return rows.map(({ node }) => ({ node, parent, name })).find((at) => this.#names.onlyName(at));
  }

  /** This copy made it, and no other one has written to it since. */
  #isOwn(node: NodeId): boolean {
    const { versions, lost } = this.#keys.factsOf(node);
    return creatorOf(node) === this.#keys.author &&
      [...versions, ...lost].every(({ stamp }) => stamp.author === this.#keys.author);
  }
}

function isSame(a: Name, b: Name): boolean {
  return a.parent === b.parent && a.name === b.name;
}

/** Whether a file is put aside under its own name. */
function isBackup(from: Name, to: Name): boolean {
  return from.parent === to.parent && to.name.startsWith(from.name) &&
    BACKUP.test(to.name.slice(from.name.length));
}

function isRecent({ sec }: Pick<Left, "sec">, time: Time): boolean {
  return Math.abs(time.sec - sec) <= SAVE_SEC_MAX;
}
