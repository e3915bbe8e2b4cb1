/** Landlock, by <linux/landlock.h>. */
import { AT, c, errno, OPEN } from "../../../os/libc/mod.ts";
import { Errno } from "../../../os/mod.ts";
import { type Steps, words } from "./launcher.ts";
import { numberOf } from "./syscalls.ts";

/** LANDLOCK_ACCESS_FS_*. */
export const ACCESS = {
  EXECUTE: 1 << 0,
  WRITE_FILE: 1 << 1,
  READ_FILE: 1 << 2,
  READ_DIR: 1 << 3,
  REMOVE_DIR: 1 << 4,
  REMOVE_FILE: 1 << 5,
  MAKE_CHAR: 1 << 6,
  MAKE_DIR: 1 << 7,
  MAKE_REG: 1 << 8,
  MAKE_SOCK: 1 << 9,
  MAKE_FIFO: 1 << 10,
  MAKE_BLOCK: 1 << 11,
  MAKE_SYM: 1 << 12,
  REFER: 1 << 13,
  TRUNCATE: 1 << 14,
  IOCTL_DEV: 1 << 15,
  RESOLVE_UNIX: 1 << 16,
} as const;

/** The first ABI that has each. */
export const SINCE = { refer: 2, truncate: 3, tcp: 4, ioctl: 5, scopes: 6, unix: 9 } as const;

const A = ACCESS;
const READ = A.READ_FILE | A.READ_DIR;
const OF_FILES = A.EXECUTE | A.WRITE_FILE | A.READ_FILE | A.TRUNCATE | A.IOCTL_DEV;
/** No use includes making devices: the server could then open any disk. */
const RIGHTS = {
  read: READ,
  execute: READ | A.EXECUTE,
  write: READ | A.WRITE_FILE | A.TRUNCATE | A.REMOVE_DIR | A.REMOVE_FILE | A.MAKE_DIR | A.MAKE_REG |
    A.MAKE_SOCK | A.MAKE_FIFO | A.MAKE_SYM | A.REFER,
  device: READ | A.WRITE_FILE | A.TRUNCATE | A.IOCTL_DEV,
};

export interface PathRule {
  /** As the configuration or the program has it. */
  readonly named: string;
  /** Without symlinks. */
  readonly path: string;
  readonly isFolder: boolean;
  readonly use: keyof typeof RIGHTS;
  /** Of the file that was at the path when the rule was made. */
  readonly device?: number;
  readonly inode?: number | null;
}

/** The kernel's version of Landlock, or 0 if it has none or has it turned off. */
export function landlockAbi(): number {
  const CREATE_RULESET_VERSION = 1;
  return Math.max(0, c.syscall(numberOf("landlock_create_ruleset")!, 0, 0, CREATE_RULESET_VERSION));
}

/** landlock_create_ruleset(2): EOPNOTSUPP means that Landlock "is supported by the kernel but disabled at boot time". */
export function isLandlockTurnedOff(): boolean {
  return landlockAbi() === 0 && errno() === Errno.EOPNOTSUPP;
}

/** Steps that refuse all that this ABI can refuse, except for `rules`. `free` are the launcher's two lowest free descriptors. */
export function addLandlock(
  steps: Steps,
  abi: number,
  rules: readonly PathRule[],
  [ruleset, opened]: readonly number[],
): void {
  const from = (first: number, bits: number) => abi >= first ? bits : 0;
  const files = (A.REFER - 1) | from(SINCE.refer, A.REFER) | from(SINCE.truncate, A.TRUNCATE) |
    from(SINCE.ioctl, A.IOCTL_DEV) | from(SINCE.unix, A.RESOLVE_UNIX);
  // Binding and connecting TCP; abstract unix sockets and signals. An older kernel takes fields that it lacks if they are zero.
  const attributes = words(8, files, from(SINCE.tcp, 0b11), from(SINCE.scopes, 0b11));
  steps.add("Make a Landlock ruleset", "landlock_create_ruleset", attributes, attributes.length, 0);
  const RULE_PATH_BENEATH = 1;
  const RESOLVE_NO_SYMLINKS = 0x04;
  // The path was checked as it is. A symlink that has appeared in it since could lead anywhere.
  const how = steps.place(words(8, OPEN.PATH | OPEN.CLOEXEC, 0, RESOLVE_NO_SYMLINKS));
  for (const { path, isFolder, use } of rules) {
    const rights = RIGHTS[use] & files & (isFolder ? ~0 : OF_FILES);
    // struct landlock_path_beneath_attr, whose rights have 64 bits.
    const rule = words(4, rights, 0, opened);
    steps.add(`Open ${path} with openat2`, "openat2", AT.FDCWD, path, how, 24);
    steps.add(`Grant ${path}`, "landlock_add_rule", ruleset, RULE_PATH_BENEATH, rule, 0);
    steps.add(`Close ${path}`, "close", opened);
  }
  steps.add("Enforce the Landlock ruleset", "landlock_restrict_self", ruleset, 0);
  steps.add("Close the Landlock ruleset", "close", ruleset);
}
