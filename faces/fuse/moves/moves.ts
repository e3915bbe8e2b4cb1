import { setTimeout as sleep } from "node:timers/promises";
import {
  type Attr,
  bytesOfPath,
  type Entry,
  type Invalidation,
  O,
  Qt,
  type RequestContext,
  type U64,
} from "../../../9p/mod.ts";
import { type FileSystem, isGone } from "../file_system.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { type Dentry, type Inode, lineOf } from "../inodes.ts";
import { UNINTERRUPTED } from "../kernel/request.ts";
import { OutdatedPaths } from "./outdated_paths.ts";
import { ReplacedPaths } from "./replaced_paths.ts";

/** The bounds of one search. */
const SEARCH_MS_MAX = 5000;
const SEARCHED_MAX = 2000;
const PAGE_ENTRIES = 2048;
/** Directories that got a new name lately are searched first. */
const HINTS_MAX = 16;
/** How long the kernel may take to forget a directory that no program uses, ms. */
const FORGET_MS = 20;

/** A directory to search: one that the kernel knows, or a name in a directory that was searched. */
interface SearchDirectory {
  readonly node: object;
  readonly name?: string;
  /** From the mount's root; it has `name`. */
  readonly path: string;
}

/**
 * Follows directories that others move, so that a working directory goes along. The kernel moves a directory when a lookup of the
 * new name gives the node ID that it knows (`d_splice_alias`). So lookups recognise moved directories, and for one that is in
 * use the new name is searched for and looked up.
 */
export class Moves {
  /** The path of the mount, once it is there. */
  mountPoint: string | undefined;
  readonly outdatedPaths = new OutdatedPaths();
  readonly replacedPaths: ReplacedPaths;
  readonly #lost = new Set<Inode>();
  readonly #searches = new WeakMap<Inode, Promise<boolean>>();
  #hints: Inode[] = [];
  #searching: Promise<unknown> = Promise.resolve();
  #next: Promise<Map<Inode, string>> | undefined;

  constructor(readonly fs: FileSystem) {
    this.replacedPaths = new ReplacedPaths(fs);
  }

  /** The directory that the kernel knows under a name that it no longer has, and that is at `dentry` now. */
  async recognise(dentry: Dentry, attr: Attr, call: RequestContext): Promise<Inode | undefined> {
    const { inodes } = this.fs;
    for (const inode of inodes.withQid(attr.qid.path)) {
      // Without a time of birth, the number may have been given to a new directory.
      const isSame = attr.btimeSec !== 0 && attr.btimeSec === inode.attr.btimeSec &&
        attr.btimeNsec === inode.attr.btimeNsec;
      const { place } = inode;
      if (!isSame || !place || place.dir.changing > 0 || lineOf(dentry.dir).includes(inode)) continue;
      const isBack = place.dir === dentry.dir && place.name === dentry.name;
      if (!isBack && await this.#nodeAt(inode, place, call)) continue;
      if (!inodes.has(inode) || inode.place !== place) continue;
      this.#rebind(inode, dentry.node);
      this.#searches.delete(inode);
      return inode;
    }
  }

  /** Call it before the cache hears of the change. */
  changed({ file, dir, name, isNew, isMoved }: Invalidation): void {
    if (dir === undefined || name === undefined) return;
    for (const above of this.fs.inodes.withQid(dir)) {
      if (isNew) this.#hints = [above, ...this.#hints.filter((one) => one !== above)].slice(0, HINTS_MAX);
      const inode = above.children?.get(name);
      if (!inode?.isDirectory) continue;
      if (file === undefined && this.fs.cache.isReportedAtOnce(above)) {
        this.replacedPaths.changed(above, name, inode);
      }
      if (isMoved) this.#searches.set(inode, this.#search(inode));
    }
  }

  /**
   * Searches for a directory that the server no longer finds, as it or an ancestor was moved. Returns whether
   * it was found. Never throws.
   */
  async find(dir: Inode, call: RequestContext): Promise<boolean> {
    let isFound = false;
    try {
      for (const inode of lineOf(dir).reverse()) {
        if (!inode.place) continue;
        const node = await this.#nodeAt(inode, inode.place, call);
        if (node === inode.node) continue;
        if (node) this.#rebind(inode, node);
        else {
          if (!this.#searches.has(inode)) this.#searches.set(inode, this.#search(inode));
          if (!await orAborted(this.#searches.get(inode)!, call.signal)) return false;
        }
        isFound = true;
      }
    } catch { /* The caller has its own error. */ }
    return isFound;
  }

  /** The server's node for that name, if the directory has it. */
  async #nodeAt(inode: Inode, { dir, name }: Dentry, call: RequestContext): Promise<object | undefined> {
    const { server, inodes } = this.fs;
    try {
      const node = inodes.has(dir) ? await server.walk(dir.node, name, call) : undefined;
      return node && server.qid(node).path === inode.attr.qid.path ? node : undefined;
    } catch (thrown) {
      if (!isGone(thrown)) throw thrown;
    }
  }

  #rebind(inode: Inode, node: object): void {
    const { server, inodes } = this.fs;
    if (inode.node === node || !inodes.has(inode)) return;
    if (this.fs.isDistant(inode.place?.dir)) this.outdatedPaths.moved(inode);
    server.moved?.(inode.node, node);
    inodes.bind(inode, node);
  }

  /** One search at a time, for all that were lost meanwhile. */
  async #search(inode: Inode): Promise<boolean> {
    this.#lost.add(inode);
    this.#next ??= this.#searchAfter(this.#searching);
    this.#searching = this.#next;
    return (await this.#next).has(inode);
  }

  async #searchAfter(before: Promise<unknown>): Promise<Map<Inode, string>> {
    await before;
    await sleep(FORGET_MS);
    const lost = [...this.#lost].filter((one) => this.fs.inodes.has(one));
    this.#lost.clear();
    this.#next = undefined;
    const paths = await this.#pathsOf(lost);
    // Not awaited: a program that waits for the search may hold a lock on the way.
    if (paths.size > 0) this.#lookUp([...paths.values()]).catch(() => {});
    return paths;
  }

  /** Breadth first, from the likely directories on. Gives each directory that it finds the server's new node. */
  async #pathsOf(lost: readonly Inode[]): Promise<Map<Inode, string>> {
    const { server } = this.fs;
    const call = { ...UNINTERRUPTED, signal: AbortSignal.timeout(SEARCH_MS_MAX) };
    const wanted = Map.groupBy(lost, ({ attr }) => attr.qid.path);
    const paths = new Map<Inode, string>();
    const queue = this.#startsFor(lost);
    const searched = new Set<U64>();
    const held = queue.map(({ node }) => node);
    for (const node of held) server.hold(node);
    for (const [at, { node: above, name, path }] of queue.entries()) {
      if (wanted.size === 0 || searched.size >= SEARCHED_MAX || call.signal.aborted) break;
      try {
        const node = name === undefined ? above : await server.walk(above, name, call);
        server.hold(node);
        held.push(node);
        const { path: qidPath } = server.qid(node);
        if (name !== undefined && wanted.has(qidPath)) {
          for (const inode of wanted.get(qidPath)!) {
            this.#rebind(inode, node);
            paths.set(inode, path);
          }
          wanted.delete(qidPath);
        }
        if (searched.has(qidPath)) continue;
        searched.add(qidPath);
        for await (const { name, qid } of this.#directoriesIn(node, call)) {
          const place = { node, name, path: `${path}/${name}` };
          if (wanted.has(qid.path)) queue.splice(at + 1, 0, place);
          else if (queue.length < SEARCHED_MAX) queue.push(place);
        }
      } catch { /* It is not there, then. */ }
    }
    for (const node of held) server.drop(node);
    return paths;
  }

  #startsFor(lost: readonly Inode[]): SearchDirectory[] {
    const { inodes, showsWholeNode } = this.fs;
    const parents = lost.flatMap(({ place }) => place ? [place.dir] : []);
    // No rename leaves its server, and the top of a node's tree leads to other machines.
    const above = parents.flatMap(lineOf).filter((dir) => !showsWholeNode || dir !== inodes.root);
    return [...new Set([...parents, ...this.#hints, ...above])].flatMap((dir) => {
      const path = inodes.has(dir) ? inodes.pathOf(dir) : undefined;
      return path === undefined ? [] : [{ node: dir.node, path }];
    });
  }

  async *#directoriesIn(node: object, call: RequestContext): AsyncGenerator<Entry> {
    const { server } = this.fs;
    const handle = await server.open(node, O.RDONLY, call);
    try {
      for (let cookie: U64 = 0; !call.signal.aborted;) {
        const page: Entry[] = await server.list(node, handle, cookie, PAGE_ENTRIES, false, call);
        if (page.length === 0) return;
        yield* page.filter(({ qid }) => qid.type & Qt.DIR);
        cookie = page.at(-1)!.cookie;
      }
    } finally {
      await server.close(node, handle, UNINTERRUPTED);
    }
  }

  /** By another process: a thread of this one that waits for its own mount cannot be killed. */
  async #lookUp(paths: readonly string[]): Promise<void> {
    if (this.mountPoint === undefined) return;
    const { stdin, status } = new Deno.Command("/bin/sh", {
      args: ["-c", "xargs -0 ls -d"],
      stdin: "piped",
      stdout: "null",
      stderr: "null",
    }).spawn();
    const words = paths.map((path) => Uint8Array.of(...bytesOfPath(this.mountPoint + path), 0));
    await Promise.all([ReadableStream.from(words).pipeTo(stdin), status]);
  }
}
