import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { hash } from "node:crypto";
import {
  type Author,
  authorOf,
  type Content,
  type DocId,
  type Dot,
  isOnlyIn,
  type Kind,
  MemoryDocuments,
  type NodeId,
  nodeId,
  reroot,
  ROOT,
  unpackPuts,
} from "../../entries/mod.ts";
import { MemoryIndex } from "../memory_index.ts";
import { automerge } from "../../automerge/mod.ts";
import { mergeText } from "../../text/mod.ts";
import { type ShownNode, type ShownTree, shownTree } from "../shown_tree.ts";
import { indexTree } from "../index_tree.ts";
import type { Merger, MergeRequest } from "../node_state.ts";
import type { Changes } from "../writing/open_batch.ts";
import { type Batch, TreeWriter } from "../writing/writer.ts";

const utf8 = new TextEncoder();
/** The streaming check takes as long as everything else, so only every fifth call runs it. */
const EARLY_EVERY = 5;
let timesShown = 0;
/** Contents by descriptor: stands in for the chunk store. */
const stored = new Map<string, Uint8Array>();

/** A record as replicas exchange it, without a signature. */
export interface Made extends Dot {
  /** The writer's version vector at the time. */
  readonly seen: ReadonlyMap<Author, number>;
  readonly changes: Changes;
}

/** The counters with which an existing replica resumes. */
export interface Start {
  readonly number: number;
  readonly clock: number;
  readonly lastNode: number;
}

/** An in-memory replica with shell-like operations on paths, for tests of the tree. */
export class Copy {
  readonly author: Author;
  readonly actor: string;
  readonly documents: MemoryDocuments;
  readonly index = new MemoryIndex();
  readonly writer: TreeWriter;
  /** Every record that this replica has, in order of arrival. */
  readonly log: Made[] = [];
  /** The version vector: how many of each author's records are here. */
  readonly vector = new Map<Author, number>();
  /** Each other replica's version vector at the last complete pull from it. */
  readonly acknowledged = new Map<Author, ReadonlyMap<Author, number>>();
  readonly root = ROOT;
  /** While set, operations stay in one open batch, and paths resolve as they did before the batch. */
  batching = false;
  /** The open batch contains a save by rename, so paths resolve to the wrong one of the two files. */
  isSaved = false;
  #lastNode = 0;
  #shared = 0;
  #sec = 1_700_000_000;

  constructor(number: number, start: Start = { number: 0, clock: 0, lastNode: 0 }) {
    const bytes = new Uint8Array(8);
    bytes[7] = number;
    this.author = authorOf(bytes);
    this.actor = `a${number.toString(16).padStart(7, "0")}`;
    this.documents = new MemoryDocuments(automerge, this.actor);
    this.writer = new TreeWriter({
      documents: this.documents,
      index: this.index,
      merge: (request) => this.merge(request),
      author: this.author,
      clock: start.clock,
      number: start.number,
      newNode: () => this.newNode(),
      saves: { isText: (_, { name }) => name.endsWith(".md"), goesOn: () => void (this.isSaved = true) },
      // Anything written before the last pull may be on other replicas.
      shared: () => this.#shared,
    });
    this.#lastNode = start.lastNode;
  }

  /** The first replica of a volume, with a root. */
  static first(number = 1): Copy {
    const copy = new Copy(number);
    copy.createRoot();
    return copy;
  }

  createRoot(): void {
    this.writer.createRoot(this.#attributes("directory", 0o755));
    this.commit();
  }

  newNode(): NodeId {
    return nodeId(this.author, ++this.#lastNode);
  }

  /** Ends a batch and appends its records to `log`. */
  commit(): Batch | undefined {
    if (this.batching) return undefined;
    this.isSaved = false;
    const batch = this.writer.commit();
    for (const changes of batch.records) this.keep(changes);
    return batch;
  }

  /** Appends a record of this replica to `log`. */
  keep(changes: Changes): void {
    const { author } = this;
    const number = (this.vector.get(author) ?? 0) + 1;
    this.log.push({ author, number, seen: new Map(this.vector), changes });
    this.vector.set(author, number);
  }

  /** Receives the records that `other` has and this replica lacks, at most `max`. Returns how many. */
  pull(other: Copy, max = Infinity): number {
    other.share();
    const news = other.log.filter(({ author, number }) => number > (this.vector.get(author) ?? 0))
      .slice(0, max);
    this.writer.receive(news.map(({ author, number, seen, changes }) => ({
      author,
      number,
      hasSeen: (dot) => dot.number <= (seen.get(dot.author) ?? 0),
      changes: new Map([...changes].map(([doc, puts]) => [doc, unpackPuts(puts)])),
    })));
    for (const made of news) {
      this.log.push(made);
      this.vector.set(made.author, made.number);
    }
    if (news.length < max) this.acknowledged.set(other.author, new Map(other.vector));
    return news.length;
  }

  /** Notes that everything written so far may be on other replicas. */
  share(): void {
    this.#shared = this.writer.clock;
  }

  /** The serial number of the last node created here. */
  get lastNode(): number {
    return this.#lastNode;
  }

  /** Merges by `mergeText`, as the state Worker does. */
  merge(request: MergeRequest): ReturnType<Merger> {
    return mergeStored(request);
  }

  /** Trims every document of which `others` have acknowledged all records. */
  trim(others: readonly Copy[]): void {
    const isStable = (id: DocId) =>
      others.every((other) => {
        const has = this.acknowledged.get(other.author);
        return this.log.every(({ author, number, changes }) =>
          !changes.has(id) || number <= (has?.get(author) ?? 0)
        );
      });
    for (const { id } of [...this.documents.all()]) this.writer.trim(id, isStable);
    this.commit();
  }

  /** Drops the history of all documents. */
  reroot(): void {
    for (const old of [...this.documents.all()]) {
      this.documents.put(reroot(automerge, old, this.actor));
      old.free();
    }
  }

  mkdir(path: string): NodeId {
    return this.#make(path, "directory", 0o755);
  }

  symlink(target: string, path: string): NodeId {
    return this.#make(path, "symlink", 0o777, undefined, target);
  }

  /** Writes a file, and creates it if needed. */
  write(path: string, text: string, mergeable = false): NodeId {
    const content = this.content(text, mergeable);
    const there = this.find(path);
    if (!there) return this.#make(path, "file", 0o644, content);
    this.writer.content(there.node, content);
    this.commit();
    return there.node;
  }

  append(path: string, text: string): void {
    this.write(path, this.read(path) + text, this.isText(path));
  }

  rm(path: string): void {
    const { parent, name, node } = this.at(path);
    this.writer.unlink({ node, parent, name }, this.now());
    this.commit();
  }

  /** Moves a file or directory, replacing any target. */
  mv(from: string, to: string): void {
    const source = this.at(from);
    const there = this.find(to);
    const target = this.place(to);
    this.writer.rename(source, target, this.now(), there?.node);
    this.commit();
  }

  ln(from: string, to: string): void {
    this.writer.link({ node: this.at(from).node, ...this.place(to) }, this.now());
    this.commit();
  }

  chmod(path: string, mode: number): void {
    this.writer.setattr(this.at(path).node, { mode }, this.now());
    this.commit();
  }

  chown(path: string, uid: string): void {
    this.writer.setattr(this.at(path).node, { uid }, this.now());
    this.commit();
  }

  touch(path: string): void {
    const time = this.now();
    this.writer.setattr(this.at(path).node, { atime: time, mtime: time }, time);
    this.commit();
  }

  setfattr(path: string, name: string, value: string | undefined): void {
    this.writer.setxattr(
      this.at(path).node,
      name,
      value === undefined ? undefined : utf8.encode(value),
      this.now(),
    );
    this.commit();
  }

  read(path: string): string {
    const row = this.find(path);
    if (!row) throw new Error(`${path} is not there`);
    return textOf(row.version ?? this.index.node(row.node)?.content);
  }

  isText(path: string): boolean {
    const row = this.find(path);
    return row !== undefined && (this.index.node(row.node)?.content?.text ?? false);
  }

  /** Resolves a path; undefined if it does not exist. */
  find(path: string): { readonly node: NodeId; readonly version: Content | undefined } | undefined {
    let found: { node: NodeId; version: Content | undefined } = { node: ROOT, version: undefined };
    for (const name of path.split("/").filter((word) => word !== "")) {
      const row = this.#list(found.node).find((each) => each.shown?.name === name);
      if (!row) return undefined;
      found = row;
    }
    return found;
  }

  at(path: string): { node: NodeId; parent: NodeId; name: string } {
    const found = this.find(path);
    if (!found) throw new Error(`${path} is not there`);
    return { ...this.place(path), node: found.node };
  }

  place(path: string): { parent: NodeId; name: string } {
    const words = path.split("/");
    const name = words.pop() as string;
    const parent = this.find(words.join("/"));
    if (!parent) throw new Error(`${words.join("/")} is not there`);
    return { parent: parent.node, name };
  }

  #list(directory: NodeId) {
    return [directory, ...this.index.aliases(directory)].flatMap((node) => [...this.index.inside(node)]);
  }

  /** The tree according to the index, one line a name: `path`, or `path = content`. */
  tree(): string[] {
    return linesOf(indexTree(this.index));
  }

  /**
   * The tree computed from the documents alone. Some calls also compare it with the streaming mode of
   * `shownTree`.
   */
  shown(): ShownTree {
    const merge: Merger = (request) => this.merge(request);
    const shown = shownTree(this.documents.all(), merge);
    if (timesShown++ % EARLY_EVERY > 0) return shown;
    const taken = new Map<NodeId, ShownNode>();
    const early = shownTree(this.documents.all(), merge, {
      isWhole: (node, doc) => isOnlyIn(this.index.node(node)?.records ?? "", doc),
      take: (node) => void taken.set(node.id, node),
      again: (node) => taken.get(node),
    });
    const nodes = new Map([...taken, ...early.nodes]);
    assertEquals(linesOf({ ...early, nodes }, true), linesOf(shown, true));
    assertEquals(problemsOf(early), problemsOf(shown));
    return shown;
  }

  now(): { sec: number; nsec: number } {
    return { sec: this.#sec++, nsec: 0 };
  }

  content(text: string, mergeable: boolean): Content {
    return store(utf8.encode(text), mergeable, this.now());
  }

  #make(path: string, kind: Kind, mode: number, content?: Content, target = ""): NodeId {
    const node = this.newNode();
    this.writer.create({ node, ...this.place(path) }, this.#attributes(kind, mode, target), content);
    this.commit();
    return node;
  }

  #attributes(kind: Kind, mode: number, target = "") {
    const time = this.now();
    return { kind, mode, uid: "alice", gid: "alice", atime: time, mtime: time, ctime: time, target, rdev: 0 };
  }
}

function problemsOf({ problems }: ShownTree): string[] {
  return problems.map(({ doc, key, reason }) => `${doc} ${key} ${reason}`).sort();
}

/** A tree as lines, sorted by path. */
export function linesOf({ directories, nodes }: Omit<ShownTree, "problems">, attributes = false): string[] {
  const lines: string[] = [];
  const walk = (directory: NodeId, path: string) => {
    for (const [name, { node, version }] of directories.get(directory) ?? []) {
      const shown = nodes.get(node);
      const content = version ?? shown?.content;
      let line = path + name;
      if (directories.has(node) && !version) line += "/";
      else if (shown?.attributes?.kind === "symlink") line += ` -> ${shown.attributes.target}`;
      else line += content ? ` = ${textOf(content)}` : "";
      if (attributes) {
        line += ` ${
          JSON.stringify([shown?.attributes, content?.stamp, [...shown?.xattrs ?? []].map(String)])
        }`;
      }
      lines.push(line);
      if (directories.has(node) && !version) walk(node, line.slice(0, path.length + name.length) + "/");
    }
  };
  walk(ROOT, "");
  if (attributes) lines.push(JSON.stringify(nodes.get(ROOT)?.attributes));
  return lines.sort();
}

export function store(bytes: Uint8Array, text: boolean, mtime: Content["mtime"]): Content {
  const descriptor = hash("sha256", bytes, "hex").slice(0, 32);
  keepBytes(descriptor, bytes);
  return { size: bytes.length, descriptor: utf8.encode(descriptor), mtime, text };
}

/** Registers the bytes of a descriptor, for tests that print trees. */
export function keepBytes(descriptor: string, bytes: Uint8Array): void {
  stored.set(descriptor, bytes);
}

export function textOf(content: Content | undefined): string {
  return content ? new TextDecoder().decode(bytesOf(content)) : "";
}

function bytesOf(content: Pick<Content, "descriptor">): Uint8Array {
  return stored.get(new TextDecoder().decode(content.descriptor)) ?? new Uint8Array();
}

export function mergeStored({ base, sides }: MergeRequest): ReturnType<Merger> {
  const merged = mergeText(base ? bytesOf(base) : new Uint8Array(), sides.map(bytesOf));
  return merged ? store(merged, true, sides[0].mtime) : "unmergeable";
}
