import type { MaybePromise, RequestContext } from "../9p/mod.ts";
import type { Location } from "./aliases.ts";
import type { Backing } from "./node.ts";
import type { PathLocks } from "./path_locks.ts";

/** A request, as far as borrows care. It has passed the policies and the permission bits. */
export interface Use {
  /** `move` also concerns everything below its places. */
  readonly kind: "read" | "write" | "move";
  /** The file whose contents or attributes it is about. */
  readonly file?: Backing;
  /** The names that it makes or removes: a file's own name, or `name` in a directory. */
  readonly places?: readonly (Location | Backing & { readonly name?: string })[];
  /** The open file that it goes through. */
  readonly handle?: object | undefined;
  /** It gets EBUSY instead of waiting. */
  readonly isNonblocking?: boolean;
}

/** Calls `act` when no borrow is in the way any more, in the same turn as that is decided. Throws EBUSY. */
export type Wait = <T>(act: () => MaybePromise<T>) => Promise<T>;

export interface HeldBorrows {
  /** Undefined if the request may go on at once. */
  wait(use: Use, call: RequestContext): Wait | undefined;
  /** A file that a holder has opened stays the holder's, for every user of the handle. */
  opened(handle: object, call: RequestContext): void;
  /** Describes a borrow that covers any file of the store. */
  describeIn(store: unknown): string | undefined;
}

/** The guard's last check: borrows and WebDAV locks. The code that decides is loaded with the first of them. */
export class BorrowGate {
  /** Undefined while nothing is borrowed. */
  borrows: HeldBorrows | undefined;
  /** Undefined while no WebDAV client has a lock. */
  locks: PathLocks | undefined;
  /** Changes that are under way. A new borrow or lock waits for those that it covers. */
  readonly changes = new Map<Promise<unknown>, Use>();

  /** Makes a change when no borrow is in its way. */
  change<T>(use: Use, call: RequestContext, act: () => MaybePromise<T>): MaybePromise<T> {
    const wait = this.borrows?.wait(use, call);
    return wait ? wait(() => this.begun(use, act())) : this.begun(use, act());
  }

  /** Notes a change that has been handed to its server. */
  begun<T>(use: Use, change: MaybePromise<T>): MaybePromise<T> {
    if (change instanceof Promise) {
      const ended = () => this.changes.delete(change);
      this.changes.set(change, use);
      change.then(ended, ended);
    }
    return change;
  }
}
