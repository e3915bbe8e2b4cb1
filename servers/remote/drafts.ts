import { canWrite, DURABLE_XATTR, Errno, errnoOf, NineError } from "../../9p/mod.ts";
import type { Handle } from "./handle.ts";
import type { Dentry } from "./dentry.ts";
import type { Requester } from "./requester.ts";

/**
 * Open files whose server stores what was written only at fsync or close: those of version 0, in a directory that has
 * `DURABLE_XATTR`. Such a draft ends with its connection, so its close must not report success then.
 */
export class Drafts {
  readonly #isDurable = new WeakMap<Dentry, Promise<boolean>>();
  /** For each file with unsynced changes: whether they are a draft. */
  readonly #unsynced = new WeakMap<Handle, Promise<boolean>>();

  constructor(readonly requester: Requester) {}

  /** Call at open, which may truncate, and at each write. Nothing waits for the server's answer. */
  changed(handle: Handle): void {
    const { flags, file, place: { parent } } = handle;
    if (!canWrite(flags) || file.qid.version !== 0 || !parent) return;
    if (!this.#isDurable.has(parent)) this.#isDurable.set(parent, this.#ask(parent, handle));
    this.#unsynced.set(handle, this.#isDurable.get(parent)!);
  }

  synced(handle: Handle): void {
    this.#unsynced.delete(handle);
  }

  /** Whether the file has changes that its close would store. */
  async has(handle: Handle): Promise<boolean> {
    return await this.#unsynced.get(handle) ?? false;
  }

  /** For a file whose connection ended before its close was answered. */
  async checkNotLost(handle: Handle): Promise<void> {
    if (!await this.has(handle)) return;
    throw new NineError(
      "EIO",
      `The connection to ${this.requester.link.name} was lost before the file was closed, so it may be unchanged: write it again`,
    );
  }

  async #ask(dir: Dentry, { user }: Handle): Promise<boolean> {
    const signal = this.requester.link.closing;
    try {
      await this.requester.by(dir, { user, signal }, ({ file }) => file.getxattr(DURABLE_XATTR, signal));
      return true;
    } catch (thrown) {
      const isUnknown = errnoOf(thrown) === Errno.ENOTCONN;
      if (isUnknown) this.#isDurable.delete(dir);
      return isUnknown;
    }
  }
}
