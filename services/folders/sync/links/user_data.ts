/** Tells the user's data from the programs, caches and empty places that a backed-up folder only points to. */
import { dirname } from "node:path";
import { within } from "../../../../lib/async/pause.ts";
import { isWithin } from "../../../../os/mod.ts";
import { linkedPath } from "../disk/linked_directory.ts";
import { CACHE_SIGNATURE, CACHE_TAG, isNamedCache } from "../ignore/exclusions.ts";

/** The system makes their files again. Below /run, only /run/media has disks. */
const TRANSIENT = /^\/(run(?!\/media(\/|$))|proc|sys|var\/cache|nix\/store|gnu\/store)(\/|$)/;
/** Root's files in these folders come from packages. */
const PACKAGED = /^\/(usr|bin|sbin|lib|lib32|lib64|snap)(\/|$)/;
const STICKY = 0o1000;
/** Each scan looks again, so the search for a file ends after so many names. */
const NAMES_MAX = 5000;
const SHARE_MS = 2000;

/** The shares that have not answered a question yet. Each question keeps a thread, so they get no further one. */
const silentShares = new Set<string>();

/** A `directory` may also be a target on a share that does not answer. */
export type UserData = "file" | "directory";

/** Whether the symlink `name` in the directory `holder` counts as a file there. */
type LinkCheck = (holder: string, name: string) => Promise<boolean>;

/**
 * Whether the real path `target` is a file of the user's, or a directory with such files. `dir` in the folder `root` has the link
 * to it, and `shares` are the mount points that may never answer.
 */
export async function linkedUserData(
  target: string,
  dir: string,
  root: string,
  shares: ReadonlySet<string>,
): Promise<UserData | undefined> {
  // A folder that the user backs up is no cache, whatever marks it or the directories above it.
  if (await isInCache(dir, root)) return undefined;
  // GNU Stow fills a directory with links to the real files. These are followed once, so that a loop ends.
  const leadsToData = async (holder: string, name: string): Promise<boolean> => {
    const next = linkedPath(holder, await Deno.readLink(`${holder}/${name}`), shares);
    return next !== undefined && !isWithin(next, root) &&
      await userDataOrShare(next, dir, shares) !== undefined;
  };
  return await userDataOrShare(target, dir, shares, leadsToData);
}

async function userDataOrShare(
  target: string,
  dir: string,
  shares: ReadonlySet<string>,
  leadsToData?: LinkCheck,
): Promise<UserData | undefined> {
  if (TRANSIENT.test(target) || isNamedCache(target)) return undefined;
  const share = [...shares].find((one) => isWithin(target, one));
  if (share === undefined) return await userDataAt(target, dir, shares, leadsToData);
  if (silentShares.has(share)) return "directory";
  const asking = userDataAt(target, dir, shares, leadsToData).then((data) => ({ data }));
  const answer = await within(SHARE_MS, asking);
  if (answer !== undefined) return answer.data;
  silentShares.add(share);
  asking.then(() => silentShares.delete(share));
  return "directory";
}

/** Whether a file system that is mounted inside a folder has anybody's files. A share is not asked, and counts as one that has. */
export async function mountHasFiles(mount: string, shares: ReadonlySet<string>): Promise<boolean> {
  if (shares.has(mount) || silentShares.has(mount)) return true;
  const asking = isInCache(mount).then(async (isCache) => !isCache && (await hasFile(mount, shares) ?? true));
  const answer = await within(SHARE_MS, asking);
  if (answer !== undefined) return answer;
  silentShares.add(mount);
  asking.then(() => silentShares.delete(mount));
  return true;
}

async function userDataAt(
  target: string,
  dir: string,
  shares: ReadonlySet<string>,
  leadsToData: LinkCheck | undefined,
): Promise<UserData | undefined> {
  try {
    const { isDirectory, isFile, uid, mode } = await Deno.stat(target);
    if (uid === 0 && PACKAGED.test(target) || await isInCache(target)) return undefined;
    // Root may back up another user's home.
    const user = Deno.uid() === 0 ? (await Deno.stat(dir)).uid : Deno.uid();
    if (isFile) return uid === user && !await isProgram(target, mode!) ? "file" : undefined;
    if (!isDirectory) return undefined;
    if (uid === user) return await hasFile(target, shares, { leadsToData }) ?? true ? "directory" : undefined;
    // The top of a data disk often belongs to root. But /tmp is everybody's, and a link to / is about the whole machine.
    if (mode! & STICKY || isWithin(dir, target)) return undefined;
    return await hasFile(target, shares, { owner: user! }) ? "directory" : undefined;
  } catch {
    // A target that is missing or out of reach is nothing that could be added to a backup.
    return undefined;
  }
}

/** Whether there is a regular file below `top`, outside caches. Undefined if none was found, but a part was not searched. */
async function hasFile(
  top: string,
  shares: ReadonlySet<string>,
  { owner, leadsToData }: { owner?: number; leadsToData?: LinkCheck } = {},
): Promise<boolean | undefined> {
  const waiting = [top];
  let answer: false | undefined = false;
  let names = 0;
  for (const dir of waiting) {
    try {
      if (await isTag(`${dir}/${CACHE_TAG}`)) continue;
      for await (const { name, isFile, isDirectory, isSymlink } of Deno.readDir(dir)) {
        const path = `${dir}/${name}`;
        if (++names > NAMES_MAX) return undefined;
        if (isFile && (owner === undefined || (await Deno.lstat(path)).uid === owner)) return true;
        if (isSymlink && await leadsToData?.(dir, name)) return true;
        // Only root may read lost+found, which every new disk has.
        if (!isDirectory || isNamedCache(name) || name === "lost+found") continue;
        if (shares.has(path)) answer = undefined;
        else waiting.push(path);
      }
    } catch {
      // Whatever the error, the directory may have files.
      answer = undefined;
    }
  }
  return answer;
}

/** The mode alone would not do, since every file on a FAT or NTFS disk may be executable. */
async function isProgram(path: string, mode: number): Promise<boolean> {
  const head = await headOf(path, 4);
  return head === "\x7fELF" || (mode & 0o111) !== 0 && head.startsWith("#!");
}

/** A tag also marks the directories below its own. Only the tags below `top` count. */
async function isInCache(dir: string, top = "/"): Promise<boolean> {
  return !isWithin(top, dir) && (await isTag(`${dir}/${CACHE_TAG}`) || await isInCache(dirname(dir), top));
}

async function isTag(path: string): Promise<boolean> {
  return await headOf(path, CACHE_SIGNATURE.length) === CACHE_SIGNATURE;
}

/** Empty unless the path is a regular file that can be read. */
async function headOf(path: string, length: number): Promise<string> {
  try {
    // Opening a fifo would wait for a writer.
    if (!(await Deno.lstat(path)).isFile) return "";
    using file = await Deno.open(path);
    const head = new Uint8Array(length);
    await file.read(head);
    return new TextDecoder().decode(head);
  } catch {
    // Such a file proves nothing.
    return "";
  }
}
