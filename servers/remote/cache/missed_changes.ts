import {
  Errno,
  errnoOf,
  type MountedServer,
  NineError,
  O,
  type RequestContext,
  type U64,
} from "../../../9p/mod.ts";
import { LOOK_ENTRIES_MAX } from "../../../9p/leases/mod.ts";
import type { Dentry } from "../dentry.ts";
import type { Handle } from "../handle.ts";
import type { EarlyOpen } from "./early_opens.ts";
import type { Lookups } from "./lookups.ts";

type Server = MountedServer<Dentry, Handle>;

export interface Missed {
  /** The files whose present contents the mount has not been given. */
  readonly paths: readonly (readonly string[])[];
  /** The path may lead to another file than the opened one, or to none. */
  readonly hadLostName: boolean;
}

/**
 * Asks the other node what the kept answers of an open have hidden: a newer version of the file, or new names in the directory.
 * If that cannot be found out, the opened path counts as missed.
 */
export async function missedBy(
  { dentry, path, answers, attr }: EarlyOpen,
  isMoved: boolean,
  server: Server,
  lookups: Lookups,
  call: RequestContext,
): Promise<Missed> {
  try {
    const now = await (isMoved ? lookups.qidAtPath(path, call) : lookups.qidAtName(dentry, call));
    if (now.path !== attr.qid.path) return { paths: [path], hadLostName: true };
    if (!answers.entries) {
      return { paths: now.version === attr.qid.version ? [] : [path], hadLostName: false };
    }
    const shown = new Set(answers.entries.map(({ name }) => name));
    const hidden = (await namesIn(dentry, server, call)).filter((name) => !shown.has(name));
    return { paths: hidden.map((name) => [...path, name]), hadLostName: false };
  } catch (thrown) {
    return { paths: errnoOf(thrown) === Errno.ENOENT ? [] : [path], hadLostName: true };
  }
}

/** A kept listing fits one reply, so EFBIG means that the directory has just got hundreds of names. */
async function namesIn(dir: Dentry, server: Server, call: RequestContext): Promise<string[]> {
  const handle = await server.open!(dir, O.RDONLY, call);
  try {
    const names: string[] = [];
    for (let cookie: U64 = 0; names.length <= 2 * LOOK_ENTRIES_MAX;) {
      const entries = await server.list!(dir, handle, cookie, LOOK_ENTRIES_MAX, false, call);
      if (entries.length === 0) return names;
      names.push(...entries.map(({ name }) => name));
      cookie = entries.at(-1)!.cookie;
    }
    throw new NineError("EFBIG", "The directory has too many new names to compare");
  } finally {
    await server.close!(dir, handle, call);
  }
}
