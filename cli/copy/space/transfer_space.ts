/** The check for space of `put`, `get`, `cp`, and the commands that copy as they do. */
import { S } from "../../../9p/client_only.ts";
import type { CopyLocation, Tree } from "../../../9p/mod.ts";
import { isWithin, joinPath } from "../../../os/mod.ts";
import { allocatedAt } from "../../../services/space/local_files.ts";
import { spaceAtSync } from "../../../os/libc/disk_space.ts";
import { readMounts } from "../../../servers/host/mounts/mount_table.ts";

const loadTight = (): Promise<typeof import("./tight_transfer.ts")> =>
  import(import.meta.resolve("./tight_transfer.ts"));

/** Listing a tree costs a request for each file. It gets this time, and more for each byte that it finds. */
const LISTING_MS = 30;
const BYTES_PER_MS = 2_000_000;
/** With less free space, it gets all the time that it needs. */
const AMPLE_BYTES = 1024 ** 3;
const STATS_AT_ONCE = 32;

/** A regular file of a tree. */
export interface ListedFile {
  readonly path: string;
  readonly size: number;
  readonly nlink: number;
  readonly isSparse: boolean;
}

/** Exits if the copy certainly does not fit, and warns if it may not. With enough room, it only adds up sizes. */
export async function checkTransfer(tree: Tree, source: CopyLocation, target: CopyLocation): Promise<void> {
  const { side } = target;
  // The copy itself reports a target that cannot be looked at.
  const isThere = await side.stat(target.path, true).catch(() => undefined);
  const parent = isThere ? target.path : joinPath(target.path, "..");
  const freeBytes = await (side.freeBytes ?? side.diskFreeBytes)?.(parent);
  if (freeBytes === undefined || "bulk" in source.side && usedBytesAround(source.path) < freeBytes) return;
  const files = "bulk" in source.side ? undefined : await listFiles(source, freeBytes);
  const bytes = files?.reduce((sum, { size }) => sum + size, 0) ?? allocatedAt(source.path);
  if (bytes <= freeBytes) return;
  await (await loadTight()).checkTightTransfer(tree, { source, target, files, bytes, freeBytes });
}

/** The used space of a path's whole disk, which often saves walking the path. */
function usedBytesAround(path: string): number {
  try {
    const { totalBytes, usedBytes } = spaceAtSync(path);
    const hasOtherDisks = readMounts().some((mount) => mount.path !== path && isWithin(mount.path, path));
    return totalBytes === 0 || hasOtherDisks ? Infinity : usedBytes;
  } catch {
    return Infinity;
  }
}

async function listFiles({ side, path: top }: CopyLocation, freeBytes: number): Promise<ListedFile[]> {
  const files: ListedFile[] = [];
  let endMs = freeBytes < AMPLE_BYTES ? Infinity : performance.now() + LISTING_MS;
  const pending = [top];
  async function look(path: string): Promise<void> {
    const attr = await side.stat(path, false);
    const type = (attr?.mode ?? 0) & S.IFMT;
    if (type === S.IFDIR) {
      for await (const { name } of side.entries(path)) {
        if (performance.now() > endMs) break;
        pending.push(joinPath(path, name));
      }
    } else if (attr && type === S.IFREG && attr.version !== 0) {
      // A file without a version is generated on reading, and its size may mean nothing.
      files.push({ path, size: attr.size, nlink: attr.nlink, isSparse: attr.isSparse });
      endMs += attr.size / BYTES_PER_MS;
    }
  }
  while (pending.length > 0 && performance.now() < endMs) {
    // The copy itself reports a name that cannot be read.
    await Promise.allSettled(pending.splice(-STATS_AT_ONCE).map(look));
  }
  return files;
}
