import { canWrite, type FileServer, type MaybePromise, O, type RequestContext, then } from "../../9p/mod.ts";
import { inMember, isSkipped, memberError } from "../away.ts";
import type { BorrowGate, Use } from "../borrow_gate.ts";
import type { Events } from "../events.ts";
import type { Guard } from "../guard.ts";
import { closeDraft } from "./held_drafts.ts";
import { type Part, UnionListing } from "../union_listing.ts";
import { passing } from "../members.ts";
import type { Backing, Node } from "../node.ts";
import type { Point } from "../point.ts";
import type { MountTree } from "../tree.ts";
import type { UnionWrites } from "./union_writes.ts";
import type { ChangeReports } from "../change_reports.ts";
import { attempt } from "../../lib/async/maybe_promise.ts";
import type { Handle } from "../handle.ts";

/** Opens and closes files. Opening a union opens each member that the user may open. */
export function openCloseOperations(
  tree: MountTree,
  guard: Guard,
  gate: BorrowGate,
  events: Events,
  reports: ChangeReports,
  unions: UnionWrites,
): Pick<FileServer<Node, Handle>, "open" | "close"> {
  /** Opens members of a point, one after the other: all of them or none, except for skipped ones. Open members survive an unmount. */
  function openAll(
    point: Point,
    members: readonly Node[],
    flags: number,
    call: RequestContext,
  ): MaybePromise<Handle> {
    const parts: Part[] = [];
    const from = (i: number): MaybePromise<Handle> => {
      if (i === members.length) return newHandle(gate, parts, flags, call, new UnionListing(point, parts));
      let backing = members[i] as Backing;
      const openMember = (member = members[i]) => open(backing = member as Backing, flags, call);
      return attempt(() => inMember(backing, openMember, call.signal), (handle) => {
        parts.push({ backing, handle });
        backing.mount.server.hold?.(backing.inner);
        return from(i + 1);
      }, (thrown) => {
        // With every member away, an empty listing would be a wrong answer.
        const hasOthers = parts.length > 0 || i + 1 < members.length;
        if (hasOthers && isSkipped(backing.mount, thrown)) return from(i + 1);
        return then(closeAll(parts, true, call), () => {
          throw memberError(backing.mount, thrown);
        });
      });
    };
    return from(0);
  }

  function closeAll(parts: readonly Part[], areHeld: boolean, call: RequestContext): MaybePromise<void> {
    let later: Promise<void> | undefined;
    for (const { backing: { mount, inner }, handle } of parts) {
      const closed = mount.server.close?.(inner, handle, call);
      if (areHeld) mount.server.drop?.(inner);
      if (closed instanceof Promise) later = later ? Promise.all([later, closed]).then(() => {}) : closed;
    }
    return later;
  }

  function open(file: Backing, flags: number, call: RequestContext): MaybePromise<unknown> {
    const checking = canWrite(flags) || flags & O.TRUNC ? unions.check(file, call) : undefined;
    return checking
      ? checking.then(() => openUnborrowed(file, flags, call))
      : openUnborrowed(file, flags, call);
  }

  function openUnborrowed(file: Backing, flags: number, call: RequestContext): MaybePromise<unknown> {
    const { mount, inner } = file;
    if (!gate.borrows && !(flags & O.TRUNC)) return mount.server.open?.(inner, flags, call);
    const kind = canWrite(flags) || flags & O.TRUNC ? "write" : "read";
    const use: Use = { kind, file, isNonblocking: (flags & O.NONBLOCK) !== 0 };
    const act = () => {
      if (flags & O.TRUNC) gate.locks?.checkContents(file, undefined, call);
      return mount.server.open?.(inner, flags, call);
    };
    // Only truncation changes the file. No borrow must wait for the open of a fifo.
    return flags & O.TRUNC ? gate.change(use, call, act) : gate.borrows!.wait(use, call)?.(act) ?? act();
  }

  return {
    open: (node, flags, call) => {
      const { point } = node;
      const opened = point
        ? then(
          passing(tree.members(node), (member) => guard.open(member, flags, call)),
          (members) => openAll(point, members.filter(({ mount }) => mount), flags, call),
        )
        : then(
          guard.open(node, flags, call),
          () =>
            then(
              open(node as Backing, flags, call),
              (handle) => newHandle(gate, [{ backing: node as Backing, handle }], flags, call),
            ),
        );
      // Truncation counts as a write.
      if ((flags & O.TRUNC) === 0 || !events.isWatched) return opened;
      return then(opened, (handle) => {
        handle.dirtySince = performance.now();
        reports.invalidate(node, undefined, call);
        return handle;
      });
    },

    close: (node, handle, call) => {
      if (handle.dirtySince !== undefined) reports.tell("write", node, undefined, call);
      const close = (call: RequestContext) => closeAll(handle.parts, handle.union !== undefined, call);
      const file = handle.writes && handle.parts[0]?.backing;
      return file ? closeDraft(gate, file, handle, call, close) : close(call);
    },
  };
}

/** Makes the handle of a file that was opened or created, and registers it for borrows and locks. */
export function newHandle(
  gate: BorrowGate,
  parts: readonly Part[],
  flags: number,
  call: RequestContext,
  union?: UnionListing,
): Handle {
  const handle = { parts, writes: canWrite(flags), union, dirtySince: undefined };
  gate.borrows?.opened(handle, call);
  gate.locks?.opened(handle);
  return handle;
}
