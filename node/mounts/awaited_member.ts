/** A member of a union that is added through `/ctl` with `-s` while it is away. A stand-in keeps its place until it answers. */
import type { FileServer, RequestContext } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { type MountOptions, namesOf, type Namespace } from "../../namespace/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { RETRY_MS, standIn } from "./absent_sources.ts";

export interface AwaitedMember {
  readonly at: string;
  readonly options: MountOptions;
  /** Binds or mounts the member's source. */
  add(options: MountOptions, call: RequestContext): Promise<unknown>;
  /** Whether this error of `add` means that the source is away, and not that the request is wrong. */
  isAway(thrown: unknown): boolean;
  /** Called when the member has been added, or will never be. */
  ended?(): Promise<void>;
}

interface Surroundings {
  readonly namespace: Namespace;
  readonly owned: { readonly uid: string; readonly gid: string };
  /** Aborted when the node stops. */
  readonly stopping: AbortSignal;
}

/** Adds the member. If it is away and has `skipAway`, returns at once and goes on trying until it is back or unmounted. */
export async function addOrAwait(
  node: Surroundings,
  member: AwaitedMember,
  call: RequestContext,
): Promise<void> {
  const { namespace, owned, stopping } = node;
  const { at, options } = member;
  let reason = "";
  const absent = standIn(() => reason, owned);

  async function addWhenBack(replaces: FileServer<object>): Promise<void> {
    while (true) {
      await pause(RETRY_MS, stopping);
      if (stopping.aborted || !namespace.uses(replaces)) return;
      try {
        await member.add({ ...options, replaces }, { user: call.user, signal: stopping });
        return;
      } catch (thrown) {
        reason = reasonOf(thrown);
      }
    }
  }

  let waiting: Promise<void> | undefined;
  try {
    await member.add(options, call);
  } catch (thrown) {
    // A stand-in at / would hide the whole tree.
    if (!options.skipAway || namesOf(at).length === 0 || !member.isAway(thrown)) throw thrown;
    reason = reasonOf(thrown);
    await namespace.mount(absent, at, call, options);
    waiting = addWhenBack(absent);
  } finally {
    // Nobody waits for the result, and an unused connection that fails to close harms nothing.
    void Promise.resolve(waiting).then(() => member.ended?.()).catch(() => {});
  }
}
