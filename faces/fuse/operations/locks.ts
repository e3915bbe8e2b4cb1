import { LockType, NineError } from "../../../9p/mod.ts";
import type { FileSystem, Operations } from "../file_system.ts";
import { abi, Fuse } from "../kernel/abi.ts";
import type { Request } from "../kernel/request.ts";

/** The last byte of a lock that has no end. */
const OFFSET_MAX = 2n ** 63n - 1n;
/** Offsets are numbers, so all bytes from this one on count as one. */
const START_MAX = Number.MAX_SAFE_INTEGER - 1;

/** fcntl(2) and flock(2). 9P has one kind of lock, so the two exclude each other, as on NFS. */
export function lockOperations(fs: FileSystem): Operations {
  const { locks } = fs;

  function argumentsOf(request: Request) {
    const lk = request.take(abi.lk_in);
    const isFlock = (lk.lk_flags & Fuse.LK_FLOCK) !== 0;
    const range = {
      // `FLOCK_OWNER` tells the two kinds apart by this word.
      owner: `${isFlock ? "flock " : ""}${lk.owner}`,
      start: Math.min(lk["lk.start"], START_MAX),
      end: lk["lk.end"] >= START_MAX ? Infinity : lk["lk.end"] + 1,
      pid: lk["lk.pid"],
    };
    return { file: fs.files.get(lk.fh), type: lk["lk.type"] as LockType, range, isFlock };
  }

  async function set(request: Request, waits: boolean): Promise<void> {
    const { file, type, range, isFlock } = argumentsOf(request);
    const { inode } = file;
    if (type === LockType.UNLOCK) return await locks.release(inode, range);
    if (!await locks.take(file, { ...range, type }, request)) {
      if (!waits) throw new NineError("EAGAIN", "Another owner has locked the file");
      // flock(2) gives a shared lock up while it waits for an exclusive one.
      if (isFlock) await locks.release(inode, range);
      await locks.wait(file, { ...range, type }, request);
    }
    // The new holder must read what the last one wrote. The lock is taken, even if this getattr fails.
    const attr = await fs.getattr(inode, file, request).catch(() => undefined);
    if (attr && attr.size > inode.attr.size) await fs.lengths.grow(inode, attr.size);
    if (attr && fs.cache.revalidate(inode, attr)) return;
    inode.writes++;
    await fs.device.invalidatePages(inode.id);
  }

  return {
    SETLK: (request) => set(request, false),
    SETLKW: (request) => set(request, true),
    async GETLK(request) {
      const { file, type, range } = argumentsOf(request);
      const held = type === LockType.UNLOCK
        ? undefined
        : await locks.conflict(file, { ...range, type }, request);
      if (!held) return (out) => out.put(abi.file_lock, { type: LockType.UNLOCK });
      const end = held.end === Infinity ? OFFSET_MAX : BigInt(held.end - 1);
      return (out) => out.put(abi.file_lock, { ...held, end });
    },
  };
}
