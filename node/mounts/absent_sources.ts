import { type FileServer, NineError, parseAddress, plainAttr, type Qid, Qt, S } from "../../9p/mod.ts";
import { namesOf } from "../../namespace/mod.ts";
import { Errno, errnoOf, exists } from "../../os/mod.ts";
import type { MountConfig } from "../config/mod.ts";
import { entriesOf, type Entry } from "./entries.ts";
import { PeerAbsent } from "./peer_binds.ts";

/** How often an absent source is tried. */
export const RETRY_MS = 3000;
const UNREACHABLE: readonly number[] = [
  Errno.ENOTCONN,
  Errno.ECONNREFUSED,
  Errno.ECONNRESET,
  Errno.EHOSTUNREACH,
  Errno.ETIMEDOUT,
];

export interface Absence {
  readonly entry: Entry;
  readonly reason: string;
  /** Its source has answered again, and it is to be mounted. */
  isBack: boolean;
}

/**
 * The mounts whose folder or server was missing when the node started, such as an unplugged disk, or a NAS while the laptop is
 * away from home. They must not keep the rest of the node from running. Only an entry that was in force when the node last ran
 * may be absent: a new entry that fails is more likely a mistake, and is refused unless it has `skipAway`.
 */
export class AbsentSources {
  /** The ids of the earlier entries that have not been mounted since the start. */
  readonly #mayBeAbsent: Set<string>;
  readonly #absent = new Map<string, Absence>();

  constructor(earlier: readonly MountConfig[]) {
    // A stand-in at / would hide the whole tree.
    const entries = entriesOf(earlier).filter(({ mount }) => namesOf(mount.at).length > 0);
    this.#mayBeAbsent = new Set(entries.map(({ id }) => id));
  }

  get all(): Absence[] {
    return [...this.#absent.values()];
  }

  /** Why an entry is not worth trying now. A dial may take long, and would hold up every change of the configuration. */
  reasonFor({ id }: Entry): string | undefined {
    const absence = this.#absent.get(id);
    return absence?.isBack ? undefined : absence?.reason;
  }

  mayWait({ id }: Entry): boolean {
    return this.#mayBeAbsent.has(id);
  }

  /** Whether the entry may wait after this failure. A bind waits for the mount or the node that it leads into. */
  accepts(entry: Entry, thrown: unknown, reason: string): boolean {
    if (!this.mayWait(entry)) return false;
    if (!("host" in entry.mount || "import" in entry.mount || thrown instanceof PeerAbsent)) {
      return "bind" in entry.mount && this.#absent.size > 0 && errnoOf(thrown) === Errno.ENOTCONN;
    }
    this.add(entry, reason);
    return true;
  }

  add(entry: Entry, reason: string): void {
    this.#absent.set(entry.id, { entry, reason, isBack: false });
  }

  /** Call when an entry is mounted, or has left the configuration. */
  forget({ id }: Entry): void {
    this.#mayBeAbsent.delete(id);
    this.#absent.delete(id);
  }
}

/** Whether a failed import means that the server at that address is away, and not that the address or its tree is wrong. */
export function isServerAway(dial: string, thrown: unknown): boolean {
  if (errnoOf(thrown) !== Errno.ENOENT) return UNREACHABLE.includes(errnoOf(thrown));
  const address = parseAddress(dial);
  return address.net === "unix" && !exists(address.path);
}

/**
 * A directory that takes the place of an absent source and refuses everything. Without it, programs would take the path for empty,
 * or would write into the directory that the mount covers.
 */
export function standIn(
  reason: () => string,
  { uid, gid }: { uid: string; gid: string },
): FileServer<object> {
  const root = {};
  const qid = (): Qid => ({ type: Qt.DIR, version: 0, path: 1 });
  const refuse = (): never => {
    throw new NineError("ENOTCONN", reason());
  };
  return {
    attach: () => root,
    qid,
    name: () => "/",
    parent: () => root,
    getattr: () => plainAttr(qid(), S.IFDIR | 0o755, uid, gid),
    walk: refuse,
    open: refuse,
    list: refuse,
    create: refuse,
    make: refuse,
  };
}
