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

/**
 * Asks the other node what the kept answers of an open have hidden: a newer version of the file, or new names in the directory.
 * If that cannot be found out, the opened path counts as missed.
 */
export async function pathsMissedBy(
  { dentry, path, answers, attr }: EarlyOpen,
  server: Server,
  lookups: Lookups,
  call: RequestContext,
): Promise<(readonly string[])[]> {
  try {
    const now = dentry.parent ? await lookups.plain.walk(dentry.parent, dentry.name, call) : dentry;
    if (now.qid.path !== attr.qid.path) return [path];
    if (!answers.entries) return now.qid.version === attr.qid.version ? [] : [path];
    const shown = new Set(answers.entries.map(({ name }) => name));
    return (await namesIn(now, server, call)).filter((name) => !shown.has(name)).map((
      name,
    ) => [...path, name]);
  } catch (thrown) {
    return errnoOf(thrown) === Errno.ENOENT ? [] : [path];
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
