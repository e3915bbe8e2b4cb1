import { bytesOfPath, NineError } from "../../../9p/interface/mod.ts";
import type { FileServer } from "../../../9p/mod.ts";
import { AT, c, SYS } from "../../../os/libc/mod.ts";
import { isWithin } from "../../../os/mod.ts";
import { within } from "../../../lib/async/pause.ts";
import { MountWatch } from "./mount_watch.ts";

/** Types of file systems whose files another process or machine serves, and which may therefore be served by this node. */
const SERVED = /^(fuse|9p|nfs|cifs|smb)/;
/** How long a mount may block all users of the folder that contains it. */
const ANSWER_MS = 2000;
const PROBE = ".lux9-probe-";

/** A mount that is not to be touched, or not yet. */
interface Avoided {
  /** Tells it from other mounts that the path had or will have. */
  readonly key: string;
  /** Undefined as long as it has not answered. */
  isOwn: boolean | undefined;
}

/**
 * Knows the mounts in host folders that show the tree of this very node. A system call that looks at one
 * waits for the node, and the node for the call: it must never be made.
 *
 * Each mount that another process serves is probed, on a separate thread, for a name that exists nowhere. If
 * the node is asked for that name before the answer comes, the mount leads back to it, directly or through
 * other nodes.
 */
export class OwnMounts {
  readonly #ask: (path: string) => Promise<unknown>;
  readonly #watch: Pick<MountWatch, "hasChanged" | "read"> & Partial<Disposable>;
  readonly #answerMs: number;
  readonly #folders = new Set<string>();
  /** By path. */
  #avoided = new Map<string, Avoided>();
  /** Unanswered probes, by name. */
  readonly #asked = new Map<string, Avoided>();
  #isAsked = false;
  #settling: Promise<void> | undefined;

  /** Tests give their own table of mounts and a way to ask for a path. */
  constructor({ ask = askApart, watch = new MountWatch(), answerMs = ANSWER_MS }: {
    readonly ask?: (path: string) => Promise<unknown>;
    readonly watch?: Pick<MountWatch, "hasChanged" | "read"> & Partial<Disposable>;
    readonly answerMs?: number;
  } = {}) {
    this.#answerMs = answerMs;
    this.#ask = ask;
    this.#watch = watch;
  }

  /** From now on mounts in that folder are watched. It has no symlinks in its path. */
  add(folder: string): void {
    if (this.#folders.has(folder)) return;
    this.#folders.add(folder);
    // Synchronous, because a caller that follows a replaced folder is in the middle of an operation.
    this.#look();
  }

  /** Call it before serving a folder. Rejects if the folder lies in a mount of this node's own tree. */
  async check(path: string): Promise<void> {
    const folder = await Deno.realPath(path).catch(() => path);
    this.add(folder);
    for (let settling = this.settle(); settling; settling = this.#settling) await settling;
    for (const [mount, { isOwn }] of this.#avoided) {
      if (isOwn && isWithin(folder, mount)) throw this.problem(mount);
    }
  }

  [Symbol.dispose](): void {
    this.#watch[Symbol.dispose]?.();
  }

  /** Wraps the node's tree to detect probes that come back to it. */
  listenTo<Node extends object, Handle>(server: FileServer<Node, Handle>): FileServer<Node, Handle> {
    return {
      ...server,
      walk: (dir, name, call) => {
        const mount = name.startsWith(PROBE) ? this.#asked.get(name) : undefined;
        if (mount !== undefined) mount.isOwn = true;
        return server.walk(dir, name, call);
      },
    };
  }

  /** To be called before files are looked at: resolves once new mounts are known; undefined where there are none. */
  settle(): Promise<void> | undefined {
    // Once for all requests of a turn of the event loop: the kernel takes as long to answer as for a file's attributes.
    if (this.#isAsked) return this.#settling;
    this.#isAsked = true;
    queueMicrotask(this.#nextTurn);
    if (this.#watch.hasChanged()) this.#look();
    return this.#settling;
  }

  readonly #nextTurn = () => {
    this.#isAsked = false;
  };

  /** Whether nothing is to be avoided: the usual case. */
  get isEmpty(): boolean {
    return this.#avoided.size === 0;
  }

  /** Why a path must not be touched; undefined where it may. */
  problem(path: string): NineError | undefined {
    const mount = this.#avoided.get(path);
    if (mount === undefined) return undefined;
    return mount.isOwn
      ? new NineError("EBUSY", `${path} is a mount of this node's own tree, which the node cannot serve`)
      : new NineError("ETIMEDOUT", `The file system mounted on ${path} does not answer`);
  }

  /** Whether the path leads through something that must not be touched. */
  covers(path: string): boolean {
    return [...this.#avoided.keys()].some((mount) => isWithin(path, mount));
  }

  #look(): void {
    const before = this.#avoided;
    this.#avoided = new Map();
    const answers: Promise<void>[] = [];
    // Of several on one path the last is the one that is seen.
    const served = new Map(this.#watch.read().map((mount) => [mount.path, mount]));
    for (const { path, type, id, device, source } of served.values()) {
      if (!SERVED.test(type) || !this.#concerns(path)) continue;
      const key = [id, device, type, source].join(" ");
      const known = before.get(path);
      if (known?.key === key && known.isOwn === undefined) {
        this.#avoided.set(path, known);
        continue;
      }
      const mount: Avoided = { key, isOwn: undefined };
      this.#avoided.set(path, mount);
      answers.push(this.#judge(path, mount));
    }
    if (answers.length === 0) {
      if (this.isEmpty) this.#settling = undefined;
      return;
    }
    // Earlier probes may still be under way.
    if (this.#settling) answers.push(this.#settling);
    const settling: Promise<void> = within(this.#answerMs, Promise.all(answers)).then(() => {
      if (this.#settling === settling) this.#settling = undefined;
    });
    this.#settling = settling;
  }

  #concerns(mount: string): boolean {
    return [...this.#folders].some((folder) => isWithin(mount, folder) || isWithin(folder, mount));
  }

  async #judge(path: string, mount: Avoided): Promise<void> {
    const name = PROBE + crypto.randomUUID();
    this.#asked.set(name, mount);
    await this.#ask(`${path}/${name}`);
    this.#asked.delete(name);
    mount.isOwn ??= false;
    if (!mount.isOwn && this.#avoided.get(path) === mount) this.#avoided.delete(path);
  }
}

/** Looks for a path from a thread of its own. */
async function askApart(path: string): Promise<void> {
  await c.statxInThread(SYS.statx, AT.FDCWD, bytesOfPath(`${path}\0`), 0, 0, new Uint8Array(256));
}
