import { join } from "node:path";
import { NineError, type Tree } from "../../9p/mod.ts";
import { isLive, type Tokens } from "../access/mod.ts";
import type { Caller, FaceNode } from "../http/mod.ts";
import { locked } from "./answers.ts";
import { FileLock } from "./file_lock.ts";
import {
  type Change,
  conflicts,
  covers,
  type Lock,
  protects,
  shownPath,
  TIMEOUT_SECONDS_MAX,
} from "./lock_rules.ts";

/** davfs2 holds one for each file that it has yet to upload. */
const LOCKS_PER_USER_MAX = 10_000;
const SWEEP_MS = 1000;

/**
 * The WebDAV locks of a node. Each is also a small file in `folder`, so that a document that is open while the node
 * restarts can still be saved. A lock ends with its timeout or its access token. The tree gets a copy of each, for its other clients.
 */
export class Locks {
  readonly #held = new Map<string, { lock: Lock; fileLock: FileLock }>();
  readonly #changes = new Set<{ path: string; change: Change; done: Promise<void> }>();

  constructor(readonly folder: string, readonly tokens: Tokens, readonly enforce: FaceNode["enforceLock"]) {
    setInterval(() => this.#sweep(), SWEEP_MS);
    Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const { name } of Deno.readDirSync(folder)) {
      try {
        this.#hold(JSON.parse(Deno.readTextFileSync(join(folder, name))));
      } catch {
        // The files are not synced: a loss of power can tear one.
        Deno.removeSync(join(folder, name));
      }
    }
  }

  all(): Lock[] {
    return Array.from(this.#held.values(), ({ lock }) => lock);
  }

  covering(path: string): Lock[] {
    return this.all().filter((lock) => covers(lock, path));
  }

  /** Resolves when the changes that were admitted before the lock have ended. 423 if another lock conflicts. */
  async add(lock: Lock, caller: Caller): Promise<void> {
    const all = this.all();
    const other = all.find((held) => conflicts(held, lock));
    if (other) throw locked("no-conflicting-lock", shownPath(other, lock.path, caller));
    if (all.filter(({ user }) => user === lock.user).length >= LOCKS_PER_USER_MAX) {
      throw new NineError(
        "EDQUOT",
        `${lock.user} holds ${LOCKS_PER_USER_MAX} locks, the limit: release some`,
      );
    }
    await this.#store(lock);
    for (const { path, change, done } of [...this.#changes]) if (protects(lock, path, change)) await done;
  }

  async refresh(lock: Lock, seconds: number): Promise<Lock> {
    const next = { ...lock, expires: Date.now() + seconds * 1000 };
    if (this.#held.has(lock.token)) await this.#store(next);
    return next;
  }

  /** Takes the 9P lock for an exclusive lock on a regular file. False if somebody else has it. */
  async lockFile({ token, exclusive }: Lock, tree: Tree): Promise<boolean> {
    const held = this.#held.get(token);
    if (!held) return true;
    // A save may have put a new file at the path, which the tree must learn of.
    await this.#hold(held.lock);
    return !exclusive || (await this.#held.get(token)?.fileLock.take(tree) ?? true);
  }

  async remove({ token }: Pick<Lock, "token">): Promise<void> {
    const held = this.#held.get(token);
    if (!held) return;
    this.#held.delete(token);
    await Promise.allSettled([
      this.enforce(token, undefined),
      held.fileLock.release(),
      Deno.remove(this.#fileOf(token)),
    ]);
  }

  /** Marks a change as under way. A new lock waits for it, or the file would change under its holder. */
  changing(path: string, change: Change): Disposable {
    const { promise: done, resolve } = Promise.withResolvers<void>();
    const entry = { path, change, done };
    this.#changes.add(entry);
    return {
      [Symbol.dispose]: () => {
        this.#changes.delete(entry);
        resolve();
      },
    };
  }

  #store(lock: Lock): Promise<void> {
    const enforcing = this.#hold(lock);
    try {
      Deno.writeTextFileSync(this.#fileOf(lock.token), JSON.stringify(lock));
    } catch {
      // On a full disk the lock lasts until the node stops.
    }
    return enforcing;
  }

  #hold(lock: Lock): Promise<void> {
    const fileLock = this.#held.get(lock.token)?.fileLock ?? new FileLock(lock.path, lock.token);
    this.#held.set(lock.token, { lock, fileLock });
    const { token, realPath: path = lock.path, deep, user, tokenId, expires } = lock;
    return this.enforce(token, { path, deep, user, device: this.tokens.get(tokenId)?.name, expires });
  }

  #sweep(): void {
    if (this.#held.size === 0) return;
    const now = Date.now();
    try {
      const live = new Set(this.tokens.list().filter((token) => isLive(token, now)).map(({ id }) => id));
      for (const { lock } of this.#held.values()) {
        if (lock.expires <= now || !live.has(lock.tokenId)) this.remove(lock);
        // A lock that was taken before the clock was set back could otherwise last for years.
        else if (lock.expires > now + TIMEOUT_SECONDS_MAX * 1000) this.refresh(lock, TIMEOUT_SECONDS_MAX);
      }
    } catch {
      // The process is out of descriptors. The next sweep tries again.
    }
  }

  #fileOf(token: string): string {
    return join(this.folder, token.slice(token.indexOf(":") + 1));
  }
}
