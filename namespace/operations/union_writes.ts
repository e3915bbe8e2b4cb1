/**
 * Keeps a union from accepting changes that a member would hide when it is back. The node cannot know the names of a member that
 * is away. So meanwhile, nothing can change through the union in the members after it, at any depth.
 * The same holds for a member that answers, but does not say which names it has.
 */
import {
  Errno,
  errnoOf,
  type MaybePromise,
  NineError,
  reasonOf,
  type RequestContext,
  then,
} from "../../9p/mod.ts";
import { attempt, recover } from "../../lib/async/maybe_promise.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { inMember } from "../away.ts";
import type { Guard } from "../guard.ts";
import type { Handle } from "../handle.ts";
import type { Mount } from "../mount.ts";
import type { Backing } from "../node.ts";
import type { MountTree } from "../tree.ts";

/** A question may be a round trip, so the writes of one open file share its answer for this long. */
const ANSWER_MS = 1000;

export class UnionWrites {
  readonly #tree: MountTree;
  readonly #guard: Guard;
  /** For each open file: the check that is under way, or the time until which the last one holds. */
  readonly #checked = new WeakMap<Handle, Promise<void> | number>();

  constructor(tree: MountTree, guard: Guard) {
    this.#tree = tree;
    this.#guard = guard;
  }

  /**
   * Checks a change of a file, or of the names in a subfolder. Throws EROFS while an earlier member is away, and ESTALE if one
   * has come back with that name, since the caller may have found the file meanwhile.
   */
  check(file: Backing, call: RequestContext): MaybePromise<void> {
    const earlier = membersBefore(file.mount);
    const name = earlier && topName(file);
    if (name === undefined) return;
    return then(this.#ask(earlier!, name, file, call), (isTaken) => {
      if (isTaken && earlier!.some(({ skipsAway }) => skipsAway)) {
        return this.#checkNotHidden(file.mount, name, call);
      }
    });
  }

  /** Checks a change through an open file. As on a disk, that stays usable when another file takes its name. */
  checkOpen(file: Backing, handle: Handle, { user }: RequestContext): MaybePromise<void> {
    const earlier = membersBefore(file.mount);
    const name = earlier && topName(file);
    if (name === undefined) return;
    const last = this.#checked.get(handle);
    // Writes that wait for one promise stay in order.
    if (last instanceof Promise) return last;
    if (last !== undefined && performance.now() < last) return;
    const checking = attempt(
      () => this.#ask(earlier!, name, file, { user, signal: new AbortController().signal }),
      () => void this.#checked.set(handle, performance.now() + ANSWER_MS),
      (thrown) => {
        this.#checked.delete(handle);
        throw thrown;
      },
    );
    if (checking instanceof Promise) this.#checked.set(handle, checking);
    return checking;
  }

  /**
   * Checks that a name may be made or removed in the union's own directory. `file` is the removed file, or that directory in the
   * member that gets the name. Any other member may have a file of that name, which would hide the new one, or take the removed one's place. And `mv` must not remove a file that
   * it cannot then replace.
   */
  checkName(file: Backing, others: readonly Mount[], name: string, call: RequestContext): MaybePromise<void> {
    return then(this.#ask(others, name, file, call), () => {});
  }

  /** Whether one of the members has the name. Throws EROFS if one is away, or is earlier and cannot say. `file` is about to change. */
  #ask(members: readonly Mount[], name: string, file: Backing, call: RequestContext): MaybePromise<boolean> {
    const askOne = (member: Mount) =>
      recover(() => hasName(member, name, call.signal), (thrown) => {
        if (call.signal.aborted) throw thrown;
        const errno = errnoOf(thrown);
        if (errno === Errno.ENOTCONN) throw this.#refusal(member, "is away", file, thrown);
        if (
          (errno === Errno.EACCES || errno === Errno.EPERM) && membersBefore(file.mount)?.includes(member)
        ) {
          throw this.#refusal(member, "cannot be searched", file, thrown);
        }
        return false;
      });
    return members.reduce<MaybePromise<boolean>>(
      (before, member) => then(before, (isTaken) => then(askOne(member), (has) => isTaken || has)),
      false,
    );
  }

  /** A member that the caller may not enter hides nothing. */
  #checkNotHidden(mount: Mount, name: string, call: RequestContext): MaybePromise<void> {
    const union = mount.point.node;
    const hiding = this.#tree.memberHiding(
      union,
      mount.node(mount.root),
      name,
      call,
      (one) => this.#guard.walk(one, call),
    );
    return then(hiding, (member) => {
      if (!member) return;
      throw new NineError(
        "ESTALE",
        `${this.#tree.path(union, name)} is now that of ${
          member.mount!.label
        }, which would hide this change: open the path again`,
      );
    });
  }

  #refusal({ label, point }: Mount, state: string, file: Backing, cause: unknown): NineError {
    const own = this.#ownPath(file);
    const advice = own === undefined
      ? `Wait for it, or take it out of the union: lux9 unmount ${shellWord(label)} ${shellWord(point.path)}`
      : `Use the path outside the union, ${own}`;
    return new NineError(
      "EROFS",
      `${
        this.#tree.path(file.mount.node(file.inner))
      } cannot change while ${label} ${state}, which may have the same name in ` +
        `the union ${point.path} (${reasonOf(cause)}). ${advice}`,
    );
  }

  /** A path of the same file through a mount that no other member hides, if there is one. */
  #ownPath({ mount, inner }: Backing): string | undefined {
    for (const { members: [first], path } of this.#tree.root.mounted()) {
      if (first.source !== mount.source || path === mount.point.path) continue;
      if (isAtOrBelow(first, inner)) return this.#tree.path(first.node(inner));
    }
  }
}

/** Whether a member has the name. It is asked as the user who added it, since it may be closed to others on purpose. */
function hasName(mount: Mount, name: string, signal: AbortSignal): MaybePromise<boolean> {
  const call = { user: mount.addedBy, signal };
  return attempt(
    () => inMember({ mount, inner: mount.root }, () => mount.server.walk(mount.root, name, call), signal),
    () => true,
    (thrown) => {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      return then(checkShowsAllNames(mount, call), () => false);
    },
  );
}

/**
 * Throws EACCES if the member is another node's directory that only leads to exports. That node reports all other names in it as
 * missing. It refuses a readlink there, whereas a readable directory gives EINVAL. A node's root is always of
 * that kind, so nothing was withdrawn there.
 */
function checkShowsAllNames({ source, server, root }: Mount, call: RequestContext): MaybePromise<void> {
  if (!source.isForeign || server.parent(root) === root) return;
  return attempt(() => server.readlink?.(root, call), () => {}, (thrown) => {
    if (errnoOf(thrown) === Errno.EACCES) {
      throw new NineError("EACCES", "Only a part of it is exported to this node");
    }
    if (errnoOf(thrown) === Errno.ENOTCONN || call.signal.aborted) throw thrown;
  });
}

/** The members before this one in its union. Undefined if there is none. */
function membersBefore(mount: Mount): Mount[] | undefined {
  const { members } = mount.point;
  const index = members.indexOf(mount);
  return index > 0 ? members.slice(0, index) : undefined;
}

/** The name in the member's top directory that leads to the file. Undefined for that directory, and for a file that has left it. */
function topName({ mount: { server, root }, inner }: Backing): string | undefined {
  for (let at = inner; at !== root && server.parent(at) !== at; at = server.parent(at)) {
    if (server.parent(at) === root) return server.name(at);
  }
}

function isAtOrBelow(mount: Mount, inner: object): boolean {
  return inner === mount.root || topName({ mount, inner }) !== undefined;
}
