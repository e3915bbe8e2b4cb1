import { O, type RequestContext } from "../../9p/mod.ts";
import type { Handle } from "./handle.ts";
import type { OpenFiles } from "./open_files.ts";

type Open = (handle: Handle, flags: number, call: RequestContext) => Promise<Handle>;

/**
 * A write with `appends` lets the other side choose the offset, since one of its programs may have appended after the length
 * was measured. 9P can ask for that only in an open, so the file is opened a second time, until its first handle is closed.
 */
export class AppendingHandles {
  readonly #seconds = new WeakMap<Handle, Promise<Handle | undefined>>();

  constructor(readonly files: OpenFiles, readonly open: Open) {}

  async write(handle: Handle, offset: number, data: Uint8Array, call: RequestContext): Promise<number> {
    const copy = data.slice();
    if (!this.#seconds.has(handle)) this.#seconds.set(handle, this.#openSecond(handle, offset, call));
    return await this.files.write(await this.#seconds.get(handle) ?? handle, offset, copy, call);
  }

  /** Runs `act` on the second handle, if there is one, and then in any case on the first. */
  both(handle: Handle, act: (handle: Handle) => Promise<void>): Promise<void> {
    const opening = this.#seconds.get(handle);
    return opening ? opening.then((second) => second && act(second)).finally(() => act(handle)) : act(handle);
  }

  async #openSecond(first: Handle, end: number, { user }: RequestContext): Promise<Handle | undefined> {
    // Later writes use the handle too, so it must not depend on the signal of this one.
    const signal = this.files.link.closing;
    const flags = O.WRONLY | O.APPEND | first.flags & (O.SYNC | O.DSYNC);
    // A file that was removed or made read-only since it was opened cannot be opened again.
    const second = await this.open(first, flags, { user, signal }).catch(() => undefined);
    if (!second) return undefined;
    // Some servers, such as /policies, show what a handle has written only to that handle until it is closed.
    const seesAllWrites = !first.isUsed ||
      await second.file.getattr(signal).then(({ size }) => size >= end, () => false);
    if (seesAllWrites && second.file.qid.path === first.file.qid.path) return second;
    await this.files.close(second, signal, true).catch(() => {});
    return undefined;
  }
}
