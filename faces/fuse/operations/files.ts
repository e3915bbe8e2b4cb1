import {
  type Attr,
  type CachingContext,
  canRead,
  canWrite,
  DURABLE_XATTR,
  Errno,
  errnoOf,
  NineError,
  O,
  reasonOf,
  seekXattr,
  VIEW_CTIME_NSEC,
  type Whence,
} from "../../../9p/mod.ts";
import { isSameProcess } from "../kernel/caller.ts";
import { Buffers } from "../buffers.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { isMadeUp, isStream } from "../kernel_cache.ts";
import { type FileSystem, isGone, type Operations, stale } from "../file_system.ts";
import { type Inode, isSameFile } from "../inodes.ts";
import { checkNotReadElsewhere } from "../second_route.ts";
import { abi, Fopen, Fuse, PAGE_BYTES } from "../kernel/abi.ts";
import { type Reply, type Request, UNINTERRUPTED } from "../kernel/request.ts";
import { OpenFile } from "../open_file.ts";
import { ReadAhead } from "../read_ahead.ts";
import { RecentOpens } from "../lag/recent_opens.ts";
import { SmallFile } from "./small_files.ts";
import { dropSetid } from "./setid.ts";
import { creationOf, handOver, isGuest } from "./creation.ts";
import { checkSameResult, fixSnapshot, isSnapshot, needsPageCache, prepareMadeUp } from "./made_up.ts";
import { joinPiece, mayBePiece, sendPieces } from "./split_messages.ts";
import { NewContents } from "../lag/new_contents.ts";
import { mayLackChangeTime } from "../../../lib/time/racy_times.ts";

/** The flags that are the server's affair. O_SYNC and O_NONBLOCK come with each request. */
const OPEN_FLAGS = O.ACCMODE | O.TRUNC | O.APPEND;
const SEEK_DATA = 3;
/** poll(2): POLLIN, POLLOUT, POLLRDNORM and POLLWRNORM, which a file on a disk always has; and the two for writing. */
const POLL_READY = 0x145;
const POLL_WRITABLE = 0x104;
const POLL_READABLE = POLL_READY & ~POLL_WRITABLE;
/**
 * A read holds the lock of the file position, for which a write on that descriptor would wait. A write holds the lock of the
 * inode, for which the flush of any close(2) would wait.
 */
const STREAM_FLAGS = Fopen.STREAM | Fopen.NOFLUSH;
const VOLATILE = { ms: 500, bytesMax: 128 * 1024 };
const AHEAD: CachingContext = { ...UNINTERRUPTED, keepsData: true };

/** Opening, reading, writing and closing regular files. */
export function fileOperations(fs: FileSystem, log: (message: string) => void, mayLag = false): Operations {
  const { server, files, cache } = fs;
  const buffers = new Buffers();
  // Nothing is lost if the close of a reader fails, as it does after the mount has ended.
  const recent = mayLag ? new RecentOpens((file) => void file.close().catch(() => {})) : undefined;

  /** A write that waits for a borrow is in the page cache already, and holds the locks of its page and of a flush. */
  function mayMeetWrite({ flags, inode }: OpenFile): boolean {
    return fs.isBorrowed && flags === O.RDONLY && inode.opens.some((one) => canWrite(one.flags));
  }

  function opened(file: OpenFile, attr: Attr, isStored: boolean, small?: SmallFile): Reply {
    const hadPages = file.inode.mayHavePages;
    file.inode.mayHavePages ||= canRead(file.flags);
    file.isStream = !isStored && isStream(attr) && !file.fixed;
    // The server decides where an append lands, and the page cache would split it. A write-only file needs no
    // cached pages.
    file.isDirect = !isStored || file.appends || (file.flags & O.ACCMODE) === O.WRONLY;
    if (isStored && mayMeetWrite(file)) {
      file.isDirect = true;
      const open_flags = Fopen.DIRECT_IO | Fopen.KEEP_CACHE | Fopen.NOFLUSH;
      return (out) => out.put(abi.open_out, { fh: files.add(file), open_flags });
    }
    const isUnchanged = cache.revalidate(file.inode, attr);
    if (file.fixed && !hadPages && small?.push(fs, file, attr)) {
      file.isDirect = false;
      return (out) => out.put(abi.open_out, { fh: files.add(file), open_flags: Fopen.KEEP_CACHE });
    }
    // Without KEEP_CACHE, since the inode may have pages of an earlier result.
    if (needsPageCache(fs, file)) return (out) => out.put(abi.open_out, { fh: files.add(file) });
    if (isStored && file.flags === O.RDONLY && fs.kernel.mapsDirectFiles) {
      file.isDirect = file.isVolatile = keepsChanging(file.inode, isUnchanged);
    }
    const isPushed = isStored && !file.isDirect && !hadPages && small?.push(fs, file, attr);
    const keepsPages = isPushed || isUnchanged && !isStream(attr) && !(isStored && mayLackChangeTime(attr));
    const open_flags = (keepsPages ? Fopen.KEEP_CACHE : 0) |
      (file.isDirect ? Fopen.DIRECT_IO : 0) | (file.stream ? STREAM_FLAGS : 0);
    if (!file.isDirect && (file.flags & O.ACCMODE) === O.RDONLY) {
      file.ahead = new ReadAhead(
        file.inode,
        (offset, count) => file.read(offset, new Uint8Array(count), AHEAD),
      );
      if (!(open_flags & Fopen.KEEP_CACHE)) file.ahead.start(small?.validRead(file, attr));
      recent?.add(file);
    }
    return (out) => out.put(abi.open_out, { fh: files.add(file), open_flags });
  }

  /** The kernel hands no error of RELEASE to the program. */
  function close(file: OpenFile): void {
    const sent = file.pieces &&
      Promise.all([...file.pieces.keys()].map((pid) => sendPieces(file, pid, UNINTERRUPTED)));
    (sent?.finally(() => file.close()) ?? file.close()).catch((thrown) =>
      log(`Closing ${server.name(file.node)}: ${reasonOf(thrown)}`)
    );
    fs.locks.closed(file);
  }

  /** Asked at the first write, not at close(2): a program that exits cannot be interrupted. */
  async function isDurable(dir: Inode, request: Request): Promise<Inode["isDurable"]> {
    try {
      const value = await server.getxattr(dir.node, DURABLE_XATTR, request);
      return new TextDecoder().decode(value) === "opener" ? "opener" : true;
    } catch (thrown) {
      return errnoOf(thrown) === Errno.EINTR ? undefined : false;
    }
  }

  /** Undefined for ENXIO. Where the server does not tell of holes, the whole file is data. */
  async function seek(
    file: OpenFile,
    whence: Whence,
    offset: number,
    request: Request,
  ): Promise<number | undefined> {
    if (fs.isNode && !isMadeUp(file.inode.attr)) {
      const value = await Promise.resolve(server.getxattr(file.node, seekXattr(whence, offset), request))
        .catch(() => undefined);
      const text = new TextDecoder().decode(value);
      if (text === "none") return undefined;
      if (/^\d{1,16}$/.test(text) && Number(text) >= offset) return Number(text);
    }
    const { size } = file.fixed?.attr ?? await fs.getattr(file.inode, file, request);
    return offset >= size ? undefined : whence === "data" ? offset : size;
  }

  return {
    async OPEN(request, inode) {
      const wanted = request.take(abi.open_in);
      const flags = wanted.flags & OPEN_FLAGS;
      const parked = flags === O.RDONLY && !fs.isBorrowed ? recent?.take(inode) : undefined;
      if (parked) {
        return (out) => out.put(abi.open_out, { fh: files.add(parked), open_flags: Fopen.KEEP_CACHE });
      }
      const { node, writes } = inode;
      const isQuiet = inode.opens.length === 0;
      // An open changes the attributes of a truncated or computed file. For other files, all requests go out
      // at once.
      const isPlain = !(flags & O.TRUNC) && !isMadeUp(inode.attr);
      if (!isPlain || fs.isDistant(inode.dentries.at(-1)?.dir)) request.seen = undefined;
      if (flags & O.TRUNC) {
        await checkNotReadElsewhere(fs, inode, request);
        await fs.lengths.settled(inode);
      }
      using _cutting = flags & O.TRUNC ? fs.lengths.cutting(inode) : undefined;
      if (flags & O.TRUNC) {
        await fs.checkName(inode, request);
        request.hasEffect = true;
        inode.cuts++;
      }
      const small = SmallFile.at(fs, inode, flags);
      request.firstRead = small?.read;
      const [handle, early, named] = await Promise.allSettled([
        server.open(node, flags, request),
        isPlain && !request.seen ? fs.getattr(inode, undefined, request) : undefined,
        isPlain ? fs.checkName(inode, request) : undefined,
      ]);
      // A computed file says ENOENT for a missing input.
      if (handle.status === "rejected") throw isPlain && isGone(handle.reason) ? stale() : handle.reason;
      const file = new OpenFile(server, inode, node, handle.value, flags);
      file.opener = request.header.pid;
      try {
        if (named.status === "rejected") throw named.reason;
        if (wanted.open_flags & Fuse.OPEN_KILL_SUIDGID) await dropSetid(fs, inode, file, request);
        const known = (early.status === "fulfilled" && early.value) || request.seen?.get(node) ||
          await small?.read.attr;
        const attr = known && isSameFile(inode.attr, known) ? known : await fs.getattr(inode, file, request);
        const mayBeSpecial = flags === O.RDONLY ? isMadeUp(attr) : canRead(flags) && isStream(attr);
        if (fs.isNode && mayBeSpecial) await prepareMadeUp(fs, file, attr, request);
        else if (flags & O.TRUNC) inode.lastCut = { pid: request.header.pid, size: 0 };
        else if (attr.size > inode.attr.size && !mayMeetWrite(file)) {
          await fs.lengths.grow(inode, attr.size);
        }
        if (mayMeetWrite(file)) file.reader = { pid: request.header.pid, hasRead: true };
        const isOwn = !isMadeUp(attr) && await isSnapshot(fs, file, attr, request);
        if (isOwn && flags === O.RDONLY) await fixSnapshot(fs, file, request);
        if (isQuiet) file.end = { offset: (file.fixed?.attr ?? attr).size, writes };
        return opened(file, attr, !isMadeUp(attr) && !isOwn, small);
      } catch (thrown) {
        close(file);
        throw thrown;
      }
    },

    async CREATE(request, dir) {
      const { flags, mode } = request.take(abi.create_in);
      const name = request.name();
      const { epoch } = cache;
      const kept = flags & OPEN_FLAGS;
      // In /agreed an exclusive create waits for a quorum.
      const mayExist = !(flags & O.EXCL) && !isGuest(fs, request);
      cache.changing(dir, name);
      const { node, handle } = await Promise.resolve(
        server.create(dir.node, name, { ...creationOf(fs, request, mode), mayExist }, kept, request),
      ).catch((thrown) => {
        // Another client was faster. Upon ESTALE the kernel finds that file, checks its permissions and opens it.
        throw errnoOf(thrown) === Errno.EEXIST && !(flags & O.EXCL) ? stale() : thrown;
      });
      try {
        await handOver(fs, request, node, mode);
        const inode = await fs.enter({ dir, name, node }, handle, request);
        const file = new OpenFile(server, inode, node, handle, kept);
        file.opener = request.header.pid;
        if (mayLag && canRead(kept) && inode.attr.size === 0 && !isMadeUp(inode.attr)) {
          file.created = new NewContents(inode);
        }
        const open = opened(file, inode.attr, true);
        return (out) => {
          fs.entry(inode, epoch)(out);
          open(out);
        };
      } catch (thrown) {
        Promise.allSettled([server.close(node, handle, UNINTERRUPTED)]);
        throw thrown;
      }
    },

    async READ(request, inode) {
      const { fh, offset, size, flags, read_flags } = request.take(abi.read_in);
      const file = files.get(fh);
      const { isStream, end, ahead, waiting, reader } = file;
      if (reader) reader.hasRead = true;
      if (waiting) {
        waiting.ask(size);
        if (flags & O.NONBLOCK && !waiting.isReady) throw new NineError("EAGAIN", "Nothing to read yet");
        const bytes = await waiting.take(size, request);
        return (out) => out.data(bytes);
      }
      // The read of an empty result still has to report a failed run.
      if (file.fixed && offset > 0 && offset >= file.fixed.attr.size) {
        return (out) => out.data(new Uint8Array());
      }
      const into = buffers.take(size);
      let done = 0;
      // To the kernel a short read is the end of the file; to 9P it is not.
      while (done < size) {
        let piece = await ahead?.take(offset + done, size - done, request);
        if (!piece) {
          const beganMs = performance.now();
          piece = await file.read(offset + done, into.subarray(done, size), request);
          // A quick answer for a distant file came from the node's cache, and says nothing about the link.
          if (ahead && !fs.isDistant(inode.dentries.at(-1)?.dir)) ahead.took(performance.now() - beganMs);
        }
        if (piece.buffer !== into.buffer) into.set(piece, done);
        done += piece.length;
        const isAtEnd = end?.writes === inode.writes && end.offset === offset + done;
        if (piece.length === 0 || isStream || isAtEnd) break;
        // A second read could add the tail of another text.
        if (file.isVolatile && piece.length < PAGE_BYTES) break;
      }
      // Only a read that bypasses the page cache names its lock owner.
      if (done < size && !file.isDirect && !(read_flags & Fuse.READ_LOCKOWNER)) {
        await fs.lengths.endedAt(inode, offset + done, request.header.pid);
      }
      if (file.fixed) await checkSameResult(fs, file, request);
      return (out) => {
        out.endWith(into.subarray(0, done));
        buffers.giveBack(into);
      };
    },

    async WRITE(request, inode) {
      const { fh, offset: position, size, flags, write_flags } = request.take(abi.write_in);
      using kept = fs.device.keepRequest();
      const data = kept ? request.dataInPlace(size) : request.data(size);
      const file = files.get(fh);
      if (fs.isNode && mayBePiece(file, data) && await joinPiece(file, data, request)) {
        return (out) => out.put(abi.write_out, { size });
      }
      const offset = file.stream?.written ?? position;
      const isMapped = (write_flags & Fuse.WRITE_CACHE) !== 0;
      // The kernel writes mapped pages in the name of no process.
      if (isMapped) request.caller = file.opener;
      const appends = !isMapped && (flags & O.APPEND) !== 0;
      const handle = appends === file.appends || file.isStream
        ? file.handle
        : await orAborted(file.twin(request), request.signal);
      const dir = inode.dentries.at(-1)?.dir;
      const dropsSetid = fs.kernel.marksSetidWrites
        ? (write_flags & Fuse.WRITE_KILL_SUIDGID) !== 0
        : file.isDirect && !isMapped && request.header.uid !== 0;
      if (dropsSetid) await dropSetid(fs, inode, file, request);
      // Only the close needs the answer, so the question travels beside the write.
      const asking = dir && request.seen && dir.isDurable === undefined ? isDurable(dir, request) : undefined;
      inode.writes++;
      inode.pagesOf = undefined;
      let done = 0;
      try {
        while (done < size) {
          done += await server.write(file.node, handle, offset + done, data.subarray(done), request);
        }
      } catch (thrown) {
        // The kernel would take a short write of mapped pages for a whole one. After these errors more may have been written.
        const errno = errnoOf(thrown);
        if (done === 0 || isMapped || errno === Errno.EIO || errno === Errno.EINTR) throw thrown;
      } finally {
        // Bytes that were read ahead meanwhile may be older.
        inode.writes++;
        if (file.stream) file.stream.written += done;
        const answer = asking && await asking;
        if (dir) dir.isDurable ??= answer;
        if (dir?.isDurable) file.syncsAtClose = dir.isDurable;
      }
      if (!appends && done === size) file.created?.wrote(offset, data);
      // O_SYNC, O_DSYNC, and RWF_SYNC or RWF_DSYNC of this call. After a cached write the kernel sends FSYNC itself.
      if (file.isDirect && !isMapped && flags & O.DSYNC) {
        await server.fsync(file.node, handle, !(flags & O.SYNC), request);
      }
      if (file.isDirect && !isMapped) await fs.lengths.admit(inode, offset + done);
      else {
        await fs.lengths.settled(inode);
        fs.lengths.told(inode, offset + done);
      }
      // Older kernels keep the pages that a direct write has passed.
      if (file.isDirect && !isMapped && inode.opens.some((one) => !one.isDirect)) {
        await fs.device.invalidatePages(inode.id, offset);
      }
      return (out) => out.put(abi.write_out, { size: done });
    },

    async FSYNC(request, inode) {
      const { fh, fsync_flags } = request.take(abi.fsync_in);
      const file = files.get(fh);
      if (file.pieces) await sendPieces(file, request.header.pid, request);
      // VS Code ignores an error of fdatasync(2), so close(2) must repeat a view's refusal, also of an empty text.
      if (inode.attr.ctimeNsec === VIEW_CTIME_NSEC && canWrite(file.flags)) file.syncsAtClose = true;
      for (const handle of await orAborted(file.handles(), request.signal)) {
        await server.fsync(file.node, handle, (fsync_flags & Fuse.FSYNC_FDATASYNC) !== 0, request);
      }
    },

    async LSEEK(request, inode) {
      const { fh, offset, whence } = request.take(abi.lseek_in);
      const file = files.get(fh);
      // Unflushed writes through a mapping would look like a hole.
      if (inode.opens.some(({ flags }) => (flags & O.ACCMODE) === O.RDWR)) {
        await fs.device.invalidatePages(inode.id);
      }
      const found = offset < 0
        ? undefined
        : await seek(file, whence === SEEK_DATA ? "data" : "hole", offset, request);
      if (found === undefined) throw new NineError("ENXIO", `No data from offset ${offset} on`);
      return (out) => out.put(abi.lseek_out, { offset: found });
    },

    POLL(request) {
      const { fh, kh, events } = request.take(abi.poll_in);
      const { waiting } = files.get(fh);
      if (events & POLL_READABLE) waiting?.ask();
      // The kernel keeps one `kh` for each open file.
      if (waiting?.ready.size === 0) waiting.ready.subscribe(() => fs.device.wakePoll(kh));
      return (out) =>
        out.put(abi.poll_out, { revents: waiting?.isReady === false ? POLL_WRITABLE : POLL_READY });
    },

    async FLUSH(request, inode) {
      const { fh, lock_owner } = request.take(abi.flush_in);
      const file = files.get(fh);
      // close(2) of any descriptor ends the process's locks on the file.
      await fs.locks.release(inode, { owner: `${lock_owner}`, start: 0, end: Infinity });
      if (file.pieces) await sendPieces(file, request.header.pid, request);
      if (!file.syncsAtClose) return;
      if (file.syncsAtClose === "opener" && !isSameProcess(file.opener, request.header.pid)) return;
      file.syncsAtClose = false;
      // The clunk comes with RELEASE, for which no program waits.
      await server.fsync(file.node, file.handle, false, request);
    },

    RELEASE(request, inode) {
      const file = files.remove(request.take(abi.release_in).fh);
      // Locks end only with the server's handle.
      if (!recent || [...fs.locks.holders(inode)].length > 0 || !recent.park(file)) close(file);
    },
  };
}

/**
 * For a reader's open: whether a small file changes between opens in quick succession. The page cache saves nothing then, and
 * would cut a new text to the length of an old one.
 */
function keepsChanging(inode: Inode, isUnchanged: boolean): boolean {
  const now = performance.now();
  const hasChanged = !isUnchanged || inode.opens.some(({ flags }) => flags & O.TRUNC);
  if (hasChanged && now - inode.readAtMs < VOLATILE.ms) inode.volatileUntilMs = now + VOLATILE.ms;
  inode.readAtMs = now;
  return now < inode.volatileUntilMs && inode.attr.size <= VOLATILE.bytesMax;
}
