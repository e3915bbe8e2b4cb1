/** The protocol of borrows (docs/reference/borrow.md). All of it is ordinary 9P. */

/** Each open of this file is one borrow. */
export const BORROWS_CTL_PATH = "/borrows/ctl";
/** A mount reads `MountQuestion`s here and writes `MountAnswer`s, a line of JSON each. It ends when nothing is borrowed. */
export const BORROWS_MOUNT_PATH = "/borrows/mount";
/** The environment variable with the keys of the borrows that a program works under, separated by blanks. */
export const BORROW_VARIABLE = "LUX9_BORROW";
/** How deep borrows nest. */
export const BORROW_KEYS_MAX = 32;

/** An entry of `/borrows/status.json`. */
export interface BorrowStatus {
  readonly id: number;
  readonly kind: "shared" | "exclusive";
  readonly path: string;
  readonly user: string;
  readonly note: string;
  readonly state: "waiting" | "held";
  readonly since: string;
  /** The requests and borrows that wait for it. */
  readonly waiters: number;
}

/** A borrow is in the way of the mount's request with this tag. Which program has made it? */
export interface MountQuestion {
  readonly tag: number;
  readonly isExclusive: boolean;
}

export interface MountAnswer {
  readonly tag: number;
  /** The program's keys. */
  readonly keys: readonly string[];
  /** False where the kernel holds a lock for the request, behind which the borrow's holder would get stuck. A second answer can end the wait. */
  readonly waits: boolean;
}

export function isBorrowKey(text: string): boolean {
  return /^[\w-]{16,64}$/.test(text);
}

/** The keys in a value of `BORROW_VARIABLE`. */
export function borrowKeysIn(value: string | undefined): string[] {
  return (value ?? "").split(" ").filter(isBorrowKey).slice(-BORROW_KEYS_MAX);
}
