import { dirname } from "node:path";
import { within } from "../../../../lib/async/pause.ts";
import { isWithin } from "../../../../os/mod.ts";
import { CACHE_SIGNATURE, CACHE_TAG } from "../ignore/exclusions.ts";

/** It has sockets and the mounts of desktop programs, and ends with the session. */
const RUNTIME_FOLDERS = "/run/user";
const SHARE_MS = 2000;

/** The shares that have not answered a question yet. Each question keeps a thread, so they get no further one. */
const silentShares = new Set<string>();

/**
 * Whether the real path `target` is a directory of the user's, and not of the system or a cache. `dir` has the link to it. If the
 * target is on a `share` that does not answer, it counts as one.
 */
export async function holdsUserFiles(
  target: string,
  dir: string,
  share: string | undefined,
): Promise<boolean> {
  if (isWithin(target, RUNTIME_FOLDERS)) return false;
  if (share === undefined) return await isOwnDirectory(target, dir);
  if (silentShares.has(share)) return true;
  const asking = isOwnDirectory(target, dir);
  const answer = await within(SHARE_MS, asking);
  if (answer !== undefined) return answer;
  silentShares.add(share);
  asking.then(() => silentShares.delete(share));
  return true;
}

async function isOwnDirectory(target: string, dir: string): Promise<boolean> {
  try {
    const { isDirectory, uid } = await Deno.stat(target);
    // Root may back up another user's home, whose links into /usr are no gaps.
    const user = Deno.uid() === 0 ? (await Deno.stat(dir)).uid : Deno.uid();
    return isDirectory && uid === user && !await isInCache(target);
  } catch {
    // A target that is missing or out of reach is no folder that could be added to a backup.
    return false;
  }
}

/** A tag also marks the directories below its own. */
async function isInCache(dir: string): Promise<boolean> {
  return dir !== "/" && (await isTag(`${dir}/${CACHE_TAG}`) || await isInCache(dirname(dir)));
}

async function isTag(path: string): Promise<boolean> {
  try {
    // Opening a fifo would wait for a writer.
    if (!(await Deno.lstat(path)).isFile) return false;
    using file = await Deno.open(path);
    const head = new Uint8Array(CACHE_SIGNATURE.length);
    await file.read(head);
    return new TextDecoder().decode(head) === CACHE_SIGNATURE;
  } catch {
    // A tag that is missing or cannot be read marks nothing.
    return false;
  }
}
