import { type Client, errnoOf, NineError, reasonOf } from "../../../9p/mod.ts";
import { STEP_MS } from "../../../lib/supervisor/swap_step.ts";
import type { ServerInstance } from "../instance.ts";
import { StateCopy } from "./state_copy.ts";
import { hasChanged } from "./state_folder.ts";
import { prepare, restore, type Saved } from "./transfer.ts";
import type { Version } from "./version.ts";

/**
 * The state that an old version gets when it comes back. Its state folder is put back only if no request has reached the new
 * version, so no acknowledged write is lost.
 */
export class WayBack {
  readonly copy: StateCopy;
  /** The state in memory at the last switch, during its probation and until the old version has started again. */
  #kept: { readonly saved: Saved; readonly atMs: number; isDue?: boolean } | undefined;
  /** The version that left the copy, and the count of requests when its successor took over. */
  #copied: { readonly of: Version; readonly requests: number } | undefined;

  constructor(readonly name: string, stateFolder: string, readonly requests: () => number) {
    this.copy = new StateCopy(stateFolder);
  }

  /** Copies the state folder before `next` opens it. An undone configuration first gets its own folder back. */
  async beforeStart(
    next: Version,
    { isUndo, needsCopy }: { isUndo: boolean; needsCopy: boolean },
  ): Promise<void> {
    if (isUndo) this.#returnTo(next);
    this.#copied = undefined;
    await this.copy.putBack();
    // Lux9's own servers keep their format.
    if (next.code.builtin) return;
    await this.copy.take().catch((thrown) => {
      if (!needsCopy) return;
      const advice =
        `to swap without a copy, and without its state in memory, run lux9 server stop ${this.name} first`;
      throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}: ${advice}`);
    });
  }

  /** Call it before the new version gets a request. Without `old`, the folder is never put back. */
  onServing(old: Version | undefined): void {
    this.copy.setDue(false);
    this.#copied = old && { of: old, requests: this.requests() };
  }

  keep(saved: Saved | undefined): void {
    this.#kept = saved && { saved, atMs: Date.now() };
  }

  onFallback(old: Version): void {
    if (this.#kept) this.#kept.isDue = true;
    this.#returnTo(old);
  }

  onPassed(): void {
    if (!this.#kept?.isDue) this.#kept = undefined;
  }

  /** Starts the supervisor's instance. After a failed probation it gets its saved state, unless the state folder is newer. */
  async start(instance: ServerInstance): Promise<Client> {
    const isPutBack = await this.copy.putBack();
    const kept = this.#kept;
    if (!kept?.isDue) return await instance.start();
    this.#kept = undefined;
    const [isNewer] = await Promise.all([
      !isPutBack && hasChanged(this.copy.stateFolder, kept.atMs),
      prepare(instance),
    ]);
    const client = await instance.start();
    if (isNewer) return client;
    using _timer = setTimeout(() => instance.kill("did not restore its state"), STEP_MS.switch);
    await restore(instance, kept.saved, true);
    return client;
  }

  #returnTo({ id }: Version): void {
    const copied = this.#copied;
    this.#copied = undefined;
    try {
      if (copied?.of.id === id && copied.requests === this.requests()) this.copy.setDue(true);
    } catch {
      // The disk has no free inode. The folder stays as it is, and the version that can read it runs.
    }
  }
}
