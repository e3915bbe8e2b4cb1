import { S } from "../../qid.ts";
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import { splitPath } from "../path.ts";
import { type CopyOptions, copyTree } from "./copy.ts";
import { type CopyLocation, isSameLocation } from "./same.ts";
import type { CopyAttr } from "./side.ts";
import { mapConcurrently, Slots } from "../../../lib/async/slots.ts";

export interface MoveOptions
  extends Pick<CopyOptions, "concurrency" | "onProgress" | "onError" | "onLost" | "signal"> {
  /** Awaited when the copy is whole and durable. If it throws, the source stays. */
  readonly onArrived?: () => Promise<void>;
}

interface Copied {
  readonly path: string;
  readonly attr: CopyAttr;
}

/** Files that are removed at a time. */
const CONCURRENCY = 16;

/**
 * Moves a file or directory where no rename can: copies it with everything, and removes the source after all
 * of it has arrived and is durable. Files that were not copied whole, or were changed or added meanwhile,
 * stay. Returns true if none stayed.
 *
 * As with rename(2), a file or an empty directory at the target is replaced. If a file cannot be copied, the
 * target is left as it was.
 */
export async function moveTree(
  source: CopyLocation,
  target: CopyLocation,
  options: MoveOptions = {},
): Promise<boolean> {
  const { signal, onError } = options;
  await checkTarget(source, target, signal);
  // On a server that reports identities, one sync covers a whole directory.
  const reportsIdentities =
    await target.side.identity(splitPath(target.path).dir, true, signal) !== undefined;
  const copied: Copied[] = [];
  const directories: string[] = [];
  const takeBack = () => removeCopies(source, target, directories, copied);
  const result = await copyTree(source, target, {
    ...options,
    preserve: "all",
    replace: true,
    durable: !reportsIdentities,
    onCopied: (path, attr) => copied.push({ path, attr }),
    onDirectory: (path) => directories.push(path),
  }).catch(async (thrown) => {
    await takeBack();
    throw thrown;
  });
  if (result.failed > 0) await takeBack();
  if (result.failed > 0 || result.lacking > 0) return false;
  await sync(target, signal);
  await options.onArrived?.();

  let stayed = 0;
  const remove = async ({ path, attr }: Copied) => {
    try {
      const now = await source.side.stat(path, false, signal);
      if (!now) return;
      if (!isUnchanged(now, attr)) {
        throw new NineError("EBUSY", "It was changed while it was moved, so the source is kept");
      }
      await source.side.remove(path, signal);
    } catch (thrown) {
      if (signal?.aborted) throw thrown;
      stayed++;
      if (!onError) throw thrown;
      onError(path, thrown);
    }
  };
  const slots = new Slots(CONCURRENCY);
  const removals = await Promise.allSettled(
    copied.filter((one) => !isFolder(one)).map(async (one) => {
      const free = await slots.take();
      await remove(one).finally(free);
    }),
  );
  for (const removal of removals) if (removal.status === "rejected") throw removal.reason;
  // A directory's contents come before it in this list.
  for (const one of copied.filter(isFolder)) await remove(one);
  return stayed === 0;
}

function isFolder({ attr }: Pick<Copied, "attr">): boolean {
  return (attr.mode & S.IFMT) === S.IFDIR;
}

/** Removes only the files that a failed move has made in a directory. The paths are the source's. */
async function removeCopies(
  source: CopyLocation,
  { side, path: top }: CopyLocation,
  directories: readonly string[],
  copied: readonly Copied[],
): Promise<void> {
  const copyOf = (path: string) => top + path.slice(source.path.length);
  // The move has reported its failure, and the source is whole. A copy that stays loses nothing.
  const remove = (path: string) => side.remove(copyOf(path)).catch(() => {});
  const unlock = async ({ path }: Copied) => {
    await using dir = await side.file(copyOf(path));
    await dir.change({ mode: 0o700 });
  };
  // A single file may have replaced another one already.
  const inside = copied.filter(({ path }) => path !== source.path || directories.includes(path));
  for (const one of inside.filter(isFolder).reverse()) await unlock(one).catch(() => {});
  await mapConcurrently(inside.filter((one) => !isFolder(one)), CONCURRENCY, ({ path }) => remove(path));
  for (const path of directories.toReversed()) await remove(path);
}

async function checkTarget(source: CopyLocation, target: CopyLocation, signal?: AbortSignal): Promise<void> {
  const [from, to] = await Promise.all([
    source.side.stat(source.path, false, signal),
    target.side.stat(target.path, false, signal),
  ]);
  if (!from || !to) return;
  const isSame = await isSameLocation(source, target, false, signal);
  const path = JSON.stringify(source.path);
  const there = JSON.stringify(target.path);
  if (isSame) throw new NineError("EINVAL", `${path} and ${there} are the same file`);
  const isDir = isFolder({ attr: to });
  if (isDir !== isFolder({ attr: from })) {
    throw new NineError(isDir ? "EISDIR" : "ENOTDIR", `${there} is ${isDir ? "a" : "not a"} directory`);
  }
  if (!isDir) return;
  for await (const _ of target.side.entries(target.path, signal)) {
    throw new NineError("ENOTEMPTY", `${there} is a directory with files in it`);
  }
  if (isSame === undefined) {
    throw new NineError("EEXIST", `${there} exists and may be ${path} itself: remove one of them first`);
  }
}

async function sync({ side, path }: CopyLocation, signal?: AbortSignal): Promise<void> {
  await using file = await side.file(path, false, signal);
  await ignoreErrno(["EOPNOTSUPP"], file.sync(signal));
}

/** Whether the source is still what was copied. Of several names of a file, the removal of one changes the version. */
function isUnchanged(now: CopyAttr, before: CopyAttr): boolean {
  if (now.id !== before.id) return false;
  if ((now.mode & S.IFMT) === S.IFDIR) return true;
  // A file that is generated on reading has no size to compare.
  if (before.version === 0) return true;
  const isSame = now.size === before.size && now.mtime.sec === before.mtime.sec &&
    now.mtime.nsec === before.mtime.nsec;
  return isSame && (before.nlink > 1 || now.version === before.version);
}
