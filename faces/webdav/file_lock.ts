/** The 9P lock behind an exclusive WebDAV lock: what fcntl(2) sees in a mount. */
import {
  Errno,
  errnoOf,
  FLOCK_OWNER,
  type LockRequest,
  O,
  type RemoteFile,
  type Tree,
} from "../../9p/mod.ts";

/** Replaced files that stay locked, for programs that opened them before a save. */
const REPLACED_MAX = 4;
const AS_FLOCK = wholeFile("flock webdav");

export class FileLock {
  readonly #files: RemoteFile[] = [];
  #isReleased = false;

  constructor(readonly path: string, readonly token: string) {}

  /** Locks the file that is at the path now; a save puts a new one there. False if somebody else has a lock on it. */
  async take(tree: Tree): Promise<boolean> {
    const file = await tree.open(this.path, O.WRONLY);
    try {
      if (this.#files.some(({ qid, client }) => qid.path === file.qid.path && !client.end)) return true;
      const isFlocked = FLOCK_OWNER.test((await file.getlock(AS_FLOCK))?.clientId ?? "");
      if (isFlocked || !await file.lock(wholeFile(this.token))) return false;
      if (!this.#isReleased) this.#files.push(file);
      if (this.#files.length > REPLACED_MAX + 1) this.#files.shift()!.letGo();
      return true;
    } catch (thrown) {
      // A server without locks, as one of 9P2000, leaves the WebDAV lock alone in force.
      if (errnoOf(thrown) === Errno.EOPNOTSUPP) return true;
      throw thrown;
    } finally {
      if (!this.#files.includes(file)) file.letGo();
    }
  }

  async release(): Promise<void> {
    this.#isReleased = true;
    await Promise.allSettled(this.#files.splice(0).map((file) => file.close()));
  }
}

/**
 * The client id of the holder of a 9P lock on a regular file. For a `FileLock`, that is its token. In a served folder, the
 * programs of that machine may hold an fcntl(2) or a flock(2) lock. The kernel keeps those apart, so both are queried.
 */
export async function lockHolder(tree: Tree, path: string): Promise<string | undefined> {
  try {
    await using file = await tree.open(path);
    const [flock, range] = await Promise.all([file.getlock(AS_FLOCK), file.getlock(wholeFile("webdav"))]);
    return (flock ?? range)?.clientId;
  } catch {
    // A file that cannot be read may still be replaced or removed.
    return undefined;
  }
}

function wholeFile(clientId: string): LockRequest {
  return { type: "write", start: 0, length: 0, procId: 0, clientId };
}
