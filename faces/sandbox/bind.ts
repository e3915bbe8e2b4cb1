import type { FileServer } from "../../9p/mod.ts";
import type { Poller } from "../fuse/mod.ts";
import { isWithin, joinPath, NineError } from "../../os/mod.ts";

/** A folder or file that the program sees. */
export interface Bind {
  /** A path of the machine, or a part of a tree. */
  readonly source: string | ServedTree;
  /** An absolute path in the sandbox. */
  readonly target: string;
  readonly readOnly?: boolean;
}

export interface ServedTree {
  /** With every operation, as `remote` gives it. It must work until the sandbox has exited. */
  readonly server: FileServer<object>;
  /** The names from its root to a directory or a regular file. */
  readonly root: readonly string[];
  /** Whether the server is a node. */
  readonly isNode?: boolean;
  /** Spares round trips to a distant server: see `SessionOptions`. */
  readonly mayLag?: boolean;
  /** Whether the server is a direct session of a node in this isolate. */
  readonly isDirect?: boolean;
  /** The one that serves the server's socket, if any does. */
  readonly poller?: Poller;
}

/** Each mount takes a descriptor and some megabytes of buffers. */
export const BINDS_MAX = 16;
/** Bubblewrap makes these, some as symlinks into /proc. */
const OF_SANDBOX = /^\/(dev)?$|^\/(proc|dev\/(fd|std(in|out|err)|core|ptmx|pts))(\/|$)/;

/** Throws EINVAL for binds that cannot be made, before anything is started. */
export function checkBinds(binds: readonly Bind[]): void {
  if (binds.length > BINDS_MAX) {
    throw new NineError(
      "EINVAL",
      `There are ${binds.length} binds, and the limit is ${BINDS_MAX}: bind a folder above them`,
    );
  }
  for (const bind of binds) {
    const { target } = bind;
    if (!target.startsWith("/") || target.includes("\0") || joinPath(target) !== target) {
      refuseTarget(target, "a target is an absolute path without . or ..");
    }
    if (OF_SANDBOX.test(target)) {
      refuseTarget(target, "the sandbox needs its own /, /dev and /proc. Choose a folder such as /mnt");
    }
    for (const other of binds.filter((other) => other !== bind && isWithin(target, other.target))) {
      if (other.target === target) refuseTarget(target, "two binds have this target");
      // Bubblewrap follows symlinks on the way to a target, and a tree could answer with one that leads to the machine's files.
      if (typeof other.source !== "string") {
        refuseTarget(target, `it is inside the bind at ${other.target}. Choose a target beside it`);
      }
    }
  }
}

export function refuseTarget(target: string, reason: string): never {
  throw new NineError("EINVAL", `Cannot bind at ${JSON.stringify(target)}: ${reason}`);
}
