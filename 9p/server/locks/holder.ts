/**
 * Finds a lock's owner by its client id. Each node on the way puts its session in front of the id, so the id changes when a node
 * restarts. A client that takes its locks again on a new connection therefore begins its ids with a mark, `@PROCESS.N:`.
 * The id from that mark on identifies the lock's owner for as long as the process runs:
 *
 *     @4711-k3x9.1:flock 82      as a mount sends it to its node
 *     5:@4711-k3x9.1:flock 82    as that node sends it to the node that has the file
 *
 * Other servers see a client id like any other.
 */
import { Errno, errnoOf } from "../../../os/mod.ts";
import { pathOfText } from "../../qid.ts";
import type { LockOwner } from "./lock_table.ts";

/** 9P has one kind of lock, and the kernel has two. Lux9's mount marks flock(2) in the client id. */
export const FLOCK_OWNER = /(^|:)flock /;

/** The end of the client ids of a mount that asks about its locks when a change fails with ENOLCK. */
export const CHECKING_SUFFIX = " checks";

/**
 * The client id with which such a mount asks. It also stands in the answer, once, if the file's locks did not hold against the
 * programs of the serving machine for a time.
 */
export const GAP_PROBE = "was there a gap";

const OF_CHECKING_MOUNT = new RegExp(`^([^:]+:)?(@[^:]+:)?[^:]+${CHECKING_SUFFIX}$`);
const MARKED = /(?:^|:)(@(\d{1,10}-\w{1,40})\.\d{1,10}:.{0,400})$/s;

/** The owner of a lock that its client takes again after a lost connection. */
export interface Holder {
  /** The client id from the mark on. */
  readonly clientId: string;
  /** For `isRunning`. */
  readonly process: string;
  /** Whether the lock came through another node, whose restart the holder outlives. */
  readonly isRelayed: boolean;
}

/** Undefined for an id without a mark. */
export function holderOf(clientId: string): Holder | undefined {
  const found = MARKED.exec(clientId);
  if (!found) return undefined;
  return { clientId: found[1], process: found[2], isRelayed: found[1].length < clientId.length };
}

/** Whether the id is that of such a mount, with no other node in between. */
export function isOfCheckingMount(clientId: string): boolean {
  return OF_CHECKING_MOUNT.test(clientId);
}

/** Such an owner is the same in all sessions of its user. */
export function lastingOwner(user: string, procId: number, { clientId }: Holder): LockOwner {
  return { session: user, procId, clientId };
}

let marks = 0;

/** The start of the client ids of one client in this process. */
export function newMark(): string {
  const process = nameOf(Deno.pid) || `0-${crypto.randomUUID().replaceAll("-", "")}`;
  return `@${process}.${++marks}:`;
}

/** False too for a process of another machine or PID namespace. Undefined if /proc cannot be read now. */
export function isRunning(process: string): boolean | undefined {
  const name = nameOf(parseInt(process));
  return name === undefined ? undefined : name === process;
}

/** A pid is used again, but not with the same boot and start time. Empty for a process that has ended. */
function nameOf(pid: number): string | undefined {
  try {
    const boot = Deno.readTextFileSync("/proc/sys/kernel/random/boot_id");
    const stat = Deno.readTextFileSync(`/proc/${pid}/stat`);
    // proc_pid_stat(5): the state is field 3, and the start time field 22.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return "ZX".includes(fields[0]) ? "" : `${pid}-${pathOfText(boot + fields[19]).toString(36)}`;
  } catch (thrown) {
    return errnoOf(thrown) === Errno.ENOENT ? "" : undefined;
  }
}
