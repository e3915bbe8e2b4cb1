import type { ErrnoName } from "./errno.ts";
import { NineError } from "./error.ts";

/** The failures that some caller handles specially, and that their errno does not tell from others. */
export type ErrorKind =
  /** A vault's bucket is over its quota. A full local disk has the same errno. */
  | "bucket-full"
  /** A volume has ended an exchange for a reason of its own, so a new exchange can succeed. */
  | "left-exchange"
  /** A volume that was rolled back cannot merge with its vault, and no further attempt can help. */
  | "unmergeable-rollback"
  /** The kernel cannot confine a process as it must be confined. */
  | "kernel-lacks-feature";

/**
 * An error that callers recognise by `errorKindOf`, so that its message is free to change. The kind crosses a
 * `CallChannel` and a volume's exchanges, but not a 9P connection.
 */
export class SpecificError extends NineError {
  constructor(errno: number | ErrnoName, message: string, readonly errorKind: ErrorKind) {
    super(errno, message);
  }
}

/** The kind of anything thrown, if it has one. Where closing a file failed after another error, that first error counts. */
export function errorKindOf(thrown: unknown): ErrorKind | undefined {
  if (thrown instanceof SuppressedError) return errorKindOf(thrown.suppressed);
  return thrown instanceof SpecificError ? thrown.errorKind : undefined;
}
