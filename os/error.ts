import { Errno, type ErrnoName, errnoName } from "./errno.ts";

/**
 * The error of an operation. `errno` is a Linux number and is all that a client is sure to see; the message is for the log
 * (`/log/errors`, `lux9 why`) and says what came, what was allowed and what to do.
 */
export class NineError extends Error {
  override readonly name = "NineError";
  readonly errno: number;

  constructor(errno: number | ErrnoName, message: string) {
    super(message);
    this.errno = typeof errno === "number" ? errno : Errno[errno];
  }

  /** `ENOENT`, or `errno 999` where the number has no name. */
  get code(): string {
    return errnoName(this.errno);
  }
}

/**
 * A NineError for an everyday answer, such as ENOENT before each new file. It has no stack: Deno takes one for each `new Error`,
 * whatever `Error.stackTraceLimit` says, and that costs more than the request.
 */
export function withoutStack(errno: number, message: string): NineError {
  return Object.assign(Object.create(NineError.prototype), { name: "NineError", errno, message });
}

/** The errno of anything thrown: a NineError's own, what Deno's error classes stand for, else EIO. */
export function errnoOf(thrown: unknown): number {
  if (thrown instanceof NineError) return thrown.errno;
  if (thrown instanceof SuppressedError) return errnoOf(thrown.suppressed);
  if (thrown instanceof DOMException && thrown.name === "AbortError") return Errno.EINTR;
  const code = (thrown as { code?: unknown } | null)?.code;
  if (typeof code === "string" && code in Errno) return Errno[code as ErrnoName];
  return Errno.EIO;
}

/** The message of anything thrown. Where closing a file failed after another error, that first error counts. */
export function reasonOf(thrown: unknown): string {
  if (thrown instanceof SuppressedError) return reasonOf(thrown.suppressed);
  if (thrown instanceof NineError) return thrown.message;
  if (!(thrown instanceof Error)) return String(thrown);
  const message = String(thrown.message).replace(/ \(os error \d+\)/g, "");
  if (message !== "fetch failed" || !(thrown.cause instanceof Error)) return message;
  // Only the cause tells why. Its URL may hold a secret, so the host stands for it.
  const cause = reasonOf(thrown.cause).replace(
    /\bhttps?:\/\/\S+(?=\))|\bhttps?:\/\/\S+/g,
    (url) => URL.parse(url)?.host ?? "",
  );
  return `${message}: ${cause}`;
}

/** The promise's value, or undefined if it fails with one of these errors. */
export function ignoreErrno<T>(codes: readonly ErrnoName[], promise: Promise<T>): Promise<T | undefined> {
  return promise.catch((thrown) => {
    if (codes.some((code) => Errno[code] === errnoOf(thrown))) return undefined;
    throw thrown;
  });
}

/** The function's value, or undefined if it throws one of these errors. */
export function ignoreErrnoSync<T>(codes: readonly ErrnoName[], act: () => T): T | undefined {
  try {
    return act();
  } catch (thrown) {
    if (codes.some((code) => Errno[code] === errnoOf(thrown))) return undefined;
    throw thrown;
  }
}

/** The failures that some caller handles specially, and that their errno does not tell from others. */
export type ErrorKind =
  /** A vault's bucket is over its quota. A full local disk has the same errno. */
  | "bucket-full"
  /** The disk of a synced folder has no room for an incoming file. A full volume has the same errno. */
  | "folder-full"
  /** A volume has ended an exchange for a reason of its own, so a new exchange can succeed. */
  | "left-exchange"
  /** A volume that was rolled back cannot merge with its vault, and no further attempt can help. */
  | "unmergeable-rollback"
  /** A vault's disk works, but cannot read one object, as with a bad sector. A disk that is gone has the same errno. */
  | "unreadable-object"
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

/** The exit codes, and their text in `lux9 help`. */
export const EXITS = {
  done: { code: 0, meaning: "done" },
  failed: { code: 1, meaning: "the operation failed, or a part of it" },
  usage: { code: 2, meaning: "the command line is wrong" },
  unreachable: { code: 3, meaning: "the node cannot be reached" },
  interrupted: { code: 130, meaning: "stopped by ^C" },
} as const;

/** Ends a command or a job with a message that is complete, or empty if the reasons were reported. */
export class Exit extends Error {
  readonly code: number;

  constructor(how: keyof typeof EXITS, message: string) {
    super(message);
    this.code = EXITS[how].code;
  }
}
