import {
  type Attr,
  Errno,
  errnoOf,
  type FileServer,
  GAP_PROBE,
  type MaybePromise,
  NineError,
  O,
  reasonOf,
  type RequestContext,
  then,
  type U64,
} from "../../9p/mod.ts";
import { recover } from "../../lib/async/maybe_promise.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { within } from "../../lib/async/pause.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import type { Inode } from "./inodes.ts";
import { hasOpen, isSameProcess, lineageOf, programOf } from "./kernel/caller.ts";
import { Request, UNINTERRUPTED } from "./kernel/request.ts";
import type { OpenFile } from "./open_file.ts";
import { UsedFiles } from "./used_files.ts";

/** For so long after the server's last answer about a lock, and after a look at a process, neither is asked again. */
const TRUST_MS = 1000;
/** How often a change is sent again that the server has held back for a lock, and how long the server gets in between. */
const RETRIES_MAX = 10;
const RETRY_MS = 50;
const CALLERS_MAX = 1000;
const PROBE = { type: "read", start: 0, length: 1, procId: 0, clientId: GAP_PROBE } as const;
const CHANGES_OF_NAMES = ["create", "make", "remove", "unlink", "rename", "link"];
const CHANGES = [...CHANGES_OF_NAMES, "write", "setattr", "open", "setxattr"];

/** The processes that have taken locks through an open file. */
type Takers = readonly { readonly pid: number; readonly isFlock: boolean }[];

/** A thread that changes something. */
interface Caller {
  readonly atMs: number;
  /** Its process, and that one's ancestors. */
  readonly lineage: readonly number[];
  readonly holds: WeakMap<OpenFile, boolean>;
}

/**
 * Fails the changes of a program whose lock is lost, to any file of the mount, until it releases that lock. A lock file is never
 * written, so nothing else would stop its holder from going on beside the next one.
 *
 * Before a holder's change, the server is asked about locks that it has not confirmed for a second. A change that meets a new
 * connection sooner gets ENOLCK from `HeldLocks.admit`, upon which no lock counts as confirmed.
 *
 * A lock that has come back after a gap counts as lost if somebody else has changed a file that its holder had used.
 */
export class LostLocks {
  /** The open files that have had locks, and when the server last confirmed them. */
  readonly #confirmedMs = new Map<OpenFile, number>();
  /** Locks on files that this mount has removed exclude nobody. */
  readonly #removed = new WeakSet<OpenFile>();
  readonly #used = new Map<OpenFile, UsedFiles>();
  /** For the locks that have had a gap: what has changed, if anything. */
  readonly #afterGap = new Map<OpenFile, Promise<string | undefined>>();
  readonly #callers = new Map<number, Caller>();

  constructor(
    readonly server: FileServer<object>,
    readonly takersOf: (file: OpenFile) => Takers,
    /** Only a node reports gaps. */
    readonly isNode: boolean,
    readonly openFiles: () => Iterable<OpenFile>,
  ) {}

  /** Call it when the server has granted a lock. */
  taken(file: OpenFile): void {
    // A lock that is lost stays lost when its holder takes another one.
    this.#confirmedMs.set(file, this.#afterGap.has(file) ? -Infinity : performance.now());
    if (this.isNode) {
      this.#used.getOrInsertComputed(file, () => new UsedFiles(this.server, () => this.#findEarlier(file)));
    }
  }

  /** Call it when no lock is held through the file any more. */
  released(file: OpenFile): void {
    this.#used.get(file)?.[Symbol.dispose]();
    this.#used.delete(file);
    this.#afterGap.delete(file);
  }

  closed(file: OpenFile): void {
    this.released(file);
    this.#confirmedMs.delete(file);
  }

  /** Call it when a program has looked at a name. A locked file is left to `LockedFiles`, which knows its holder's writes exactly. */
  saw({ caller }: Request, dir: object, name: string, found: Attr | "missing" | "unknown"): void {
    for (const [file, used] of this.#used) {
      const isLocked = this.server.name(file.node) === name && this.server.parent(file.node) === dir;
      if (!isLocked && this.#isHolder(caller, file)) used.saw(dir, name, found);
    }
  }

  /** Opening a file gets its current attributes, but opening a directory does not. */
  opened(request: Request, { node, attr, isDirectory }: Inode): void {
    if (this.#used.size === 0) return;
    this.saw(request, this.server.parent(node), this.server.name(node), isDirectory ? "unknown" : attr);
  }

  /** The server, with the check before each of its changes. */
  guard<S extends FileServer<object>>(server: S): S {
    const guarded = CHANGES.filter((name) => name in server).map((name) => {
      const change = server[name as keyof S] as (...args: unknown[]) => MaybePromise<unknown>;
      return [name, (...args: unknown[]) => {
        const send = () => change.apply(server, args);
        if (this.#confirmedMs.size === 0 || name === "open" && !(Number(args[1]) & O.TRUNC)) return send();
        const call = args.at(-1) as RequestContext;
        const places = this.#used.size > 0 ? this.#placesOf(name, args) : [];
        return then(this.#change(send, call, RETRIES_MAX), (result) => {
          if (name === "remove" || name === "unlink") this.#noteRemoved(args[0]);
          for (const [dir, child] of places) {
            this.#noteChanged(
              call,
              dir,
              child,
              CHANGES_OF_NAMES.includes(name),
              this.server.qid(args[0] as object).path,
            );
          }
          return result;
        });
      }];
    });
    return { ...server, ...Object.fromEntries(guarded) };
  }

  #change(send: () => MaybePromise<unknown>, call: RequestContext, retries: number): MaybePromise<unknown> {
    return then(this.#check(call), () =>
      recover(send, async (thrown) => {
        if (errnoOf(thrown) !== Errno.ENOLCK || retries === 0) throw thrown;
        const files = [...this.#confirmedMs.keys()];
        for (const file of files) this.#confirmedMs.set(file, -Infinity);
        // Only a holder waits for the outcome, in its next check.
        await within(RETRY_MS, Promise.allSettled(files.map((file) => this.#confirm(file, UNINTERRUPTED))));
        return await this.#change(send, call, retries - 1);
      }));
  }

  #check(call: RequestContext): Promise<unknown> | undefined {
    if (!(call instanceof Request)) return undefined;
    const oldMs = performance.now() - TRUST_MS;
    const due: OpenFile[] = [];
    for (const [file, atMs] of this.#confirmedMs) {
      if (atMs < oldMs && !this.#removed.has(file) && this.#isHolder(call.caller, file)) due.push(file);
    }
    return due.length === 0 ? undefined : Promise.all(due.map((file) => this.#confirm(file, call)));
  }

  /** Any request about a file's locks fails once the file could not be reopened with them. */
  async #confirm(file: OpenFile, call: RequestContext): Promise<void> {
    if (!this.#confirmedMs.has(file)) return;
    const name = JSON.stringify(this.server.name(file.node));
    try {
      const answer = await this.server.locks?.(file.node, file.handle)?.getlock(PROBE, call);
      if (answer?.clientId === GAP_PROBE) this.#checkUsed(file);
      const checking = this.#afterGap.get(file);
      const change = checking && await orAborted(checking, call.signal);
      if (change) throw new NineError("EIO", `The serving node was down, and ${change}`);
    } catch (thrown) {
      if (call.signal.aborted) throw thrown;
      if (this.#confirmedMs.has(file) && errnoOf(thrown) !== Errno.EOPNOTSUPP) {
        throw new NineError(
          "EIO",
          `A program has lost its lock on ${name}, and may change nothing until it releases it: ${
            reasonOf(thrown)
          }`,
        );
      }
    }
    if (this.#confirmedMs.has(file)) this.#confirmedMs.set(file, performance.now());
  }

  /** The holder may read through files that it has opened before the lock, or that its shell has, as in `flock LOCK COMMAND <FILE`. */
  #findEarlier(locked: OpenFile): void {
    const processes = this.takersOf(locked).flatMap(({ pid }) => this.#callerOf(pid).lineage);
    const openers = new Map<number, boolean>();
    for (const { node, opener } of this.openFiles()) {
      const isHolders = openers.getOrInsertComputed(
        opener,
        () => isSameProcess(opener, locked.opener) || processes.some((pid) => isSameProcess(pid, opener)),
      );
      if (isHolders && node !== locked.node) {
        this.#used.get(locked)?.saw(this.server.parent(node), this.server.name(node), "unknown");
      }
    }
  }

  #checkUsed(file: OpenFile): void {
    const used = this.#used.get(file);
    if (!used) return;
    const changes = Promise.all([this.#afterGap.get(file), used.findChange()]);
    this.#afterGap.set(file, changes.then(([earlier, now]) => earlier ?? now));
    this.#confirmedMs.set(file, -Infinity);
  }

  /** The names that a change concerns, by the arguments of `FileServer`. */
  #placesOf(change: string, [first, second, third]: unknown[]): [object, string][] {
    const node = first as object;
    if (change === "create" || change === "make") return [[node, second as string]];
    const own: [object, string] = [this.server.parent(node), this.server.name(node)];
    return change === "rename" || change === "link" ? [own, [second as object, third as string]] : [own];
  }

  #noteChanged(call: RequestContext, dir: object, name: string, changesListing: boolean, file: U64): void {
    if (call instanceof Request) this.saw(call, dir, name, "unknown");
    for (const used of this.#used.values()) {
      used.changedHere(dir, name, file);
      if (changesListing) used.changedHere(this.server.parent(dir), this.server.name(dir));
    }
  }

  /**
   * Whether the thread works under a lock of the file: its process or an ancestor has taken it. flock(2) belongs to the open
   * file, so its opener holds it too, as after `exec 9>lock; flock 9`, and so does a daemon that has inherited it.
   */
  #isHolder(tid: number, file: OpenFile): boolean {
    const takers = this.takersOf(file);
    if (takers.length === 0) return false;
    const { lineage, holds } = this.#callerOf(tid);
    if (takers.some(({ pid }) => lineage.includes(pid))) return true;
    if (!takers.some(({ isFlock }) => isFlock)) return false;
    return holds.getOrInsertComputed(
      file,
      () =>
        programOf(file.opener) === ""
          ? hasOpen(tid, file.inode.attr.qid.path)
          : lineage.some((pid) => isSameProcess(pid, file.opener)),
    );
  }

  #callerOf(tid: number): Caller {
    const known = this.#callers.get(tid);
    const atMs = performance.now();
    if (known && atMs - known.atMs < TRUST_MS) return known;
    const caller: Caller = { atMs, lineage: lineageOf(tid), holds: new WeakMap() };
    this.#callers.set(tid, caller);
    evictOldest(this.#callers, CALLERS_MAX);
    return caller;
  }

  #noteRemoved(node: unknown): void {
    for (const file of this.#confirmedMs.keys()) if (file.node === node) this.#removed.add(file);
  }
}
