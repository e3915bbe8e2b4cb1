/**
 * Computed files and control files that are opened for reading. Their length is 0 until somebody has read them, and sendfile(2),
 * splice(2) and mmap(2) go by the length without asking. So an open finds it out, and keeps it for this inode.
 */
import {
  type Attr,
  Errno,
  errnoOf,
  NineError,
  O,
  READS_XATTR,
  type RequestContext,
} from "../../../9p/mod.ts";
import { type FileSystem, stale } from "../file_system.ts";
import type { Inode } from "../inodes.ts";
import { programOf } from "../kernel/caller.ts";
import type { Request } from "../kernel/request.ts";
import { OpenFile } from "../open_file.ts";
import { WaitingReads } from "../waiting_reads.ts";
import { STAT_XATTR } from "../../../servers/computed/xattrs.ts";

/** A read from here returns when an output is complete. */
const BEYOND_THE_END = 2 ** 52;
const COUNTED_BYTES = 128 * 1024;
/** These do not open a file whose length is 0. They also get the length of a control file, whatever the node's setting. */
const ARCHIVERS = /^(g?tar|bsdtar|(bsd)?cpio|pax|rsync|git|zip|7z[arz]?|mksquashfs)$/;

/** The attributes of a file of unknown length, with the true length if that is worth the wait. */
export async function attrForCaller(
  fs: FileSystem,
  inode: Inode,
  attr: Attr,
  request: Request,
): Promise<Attr> {
  if (!(attr.mode & 0o444) || !await isWorthMeasuring(fs, inode, request)) return attr;
  const { server } = fs;
  const { node } = inode;
  try {
    const file = new OpenFile(server, inode, node, await server.open(node, O.RDONLY, request), O.RDONLY);
    return await measured(fs, file, request).finally(() => file.close());
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.EINTR) throw thrown;
    // So the program opens the file, and reports the error. It would take an ENOENT from here for a removal.
    return { ...attr, size: 1, blocks: 1 };
  }
}

/** Any program may skip an empty file. `ls` reads no contents, and must not wait for every output in a folder. */
async function isWorthMeasuring(fs: FileSystem, inode: Inode, request: Request): Promise<boolean> {
  const program = programOf(request.header.pid);
  if (ARCHIVERS.test(program)) return await readsOf(fs, inode, request) === "finite";
  return program !== "ls" && await attributeOf(fs, inode, STAT_XATTR, request) === "wait";
}

/** Sets `file.fixed`, `file.waiting` and `file.stream`, as the node describes the file. `attr` is from after the open. */
export async function prepareMadeUp(
  fs: FileSystem,
  file: OpenFile,
  attr: Attr,
  call: RequestContext,
): Promise<void> {
  const reads = attr.qid.version === 0 ? await readsOf(fs, file, call) : "finite";
  const isOnlyRead = file.flags === O.RDONLY;
  if (reads === "stream") file.stream = { written: 0 };
  if (reads === "stream" || reads === "waiting" && isOnlyRead) {
    file.waiting = new WaitingReads((offset, into, call) => file.read(offset, into, call), !file.stream);
  }
  if (reads !== "finite" || !isOnlyRead) return;
  const { connections } = fs;
  const whole = attr.qid.version === 0 ? await measured(fs, file, call) : attr;
  const other = file.inode.fixed?.qid.version;
  // Both were looked up before either was open. The next lookup gives this result an inode of its own.
  if (other && other !== whole.qid.version) throw stale();
  file.fixed = { attr: whole, connections };
  if (whole.mode & 0o222 || file.inode.lengthMin < whole.size || needsPageCache(fs, file)) {
    await fs.device.grow(file.inode.id, whole.size);
  }
}

/**
 * Before Linux 6.6, a file can have a shared mapping only if its reads go through the page cache. That is safe for a read-only result,
 * which has an inode of its own while it is open. It is not for a view or a control file, whose readers may see different texts. An
 * empty result cannot be mapped anyway, and its read must reach the node to report a failed run.
 */
export function needsPageCache({ kernel }: FileSystem, { fixed }: OpenFile): boolean {
  if (kernel.mapsDirectFiles || !fixed) return false;
  const { qid, mode, size } = fixed.attr;
  return qid.version !== 0 && !(mode & 0o222) && size > 0;
}

/** After a read. On a new connection an output is opened again, and is another one if its inputs have changed. */
export async function checkSameResult(fs: FileSystem, file: OpenFile, call: RequestContext): Promise<void> {
  const { fixed } = file;
  const { connections } = fs;
  if (!fixed || fixed.connections === connections) return;
  if ((await measured(fs, file, call)).qid.version !== fixed.attr.qid.version) {
    throw new NineError("EIO", "The connection was lost, and the computed file has changed: open it again");
  }
  fixed.connections = connections;
}

/** Whether each open of a file that has a length sees contents of its own, which the page cache would mix. */
export async function isSnapshot(
  fs: FileSystem,
  file: OpenFile,
  attr: Attr,
  call: RequestContext,
): Promise<boolean> {
  return fs.isNode && attr.qid.version === 0 && await readsOf(fs, file, call) === "finite";
}

/** Makes fstat(2) describe the contents that a reader has opened. The kernel asks for those attributes without a handle. */
export async function fixSnapshot(fs: FileSystem, file: OpenFile, call: RequestContext): Promise<void> {
  const { connections } = fs;
  const attr = await fs.getattr(file.inode, file, call);
  file.fixed = { attr, connections };
  await fs.device.grow(file.inode.id, attr.size);
}

function readsOf(fs: FileSystem, file: OpenFile | Inode, call: RequestContext): Promise<string | undefined> {
  return attributeOf(fs, file, READS_XATTR, call);
}

async function attributeOf(
  { server }: FileSystem,
  { node }: OpenFile | Inode,
  name: string,
  call: RequestContext,
): Promise<string | undefined> {
  try {
    return new TextDecoder().decode(await server.getxattr(node, name, call));
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.EINTR) throw thrown;
  }
}

/** An output tells its length once it is complete. The text of a control file has to be counted. */
async function measured(fs: FileSystem, file: OpenFile, call: RequestContext): Promise<Attr> {
  await file.read(BEYOND_THE_END, new Uint8Array(1), call);
  const attr = await fs.getattr(file.inode, file, call);
  if (attr.qid.version !== 0) return attr;
  const into = new Uint8Array(COUNTED_BYTES);
  for (let size = 0;;) {
    const { length } = await file.read(size, into, call);
    if (length === 0) return { ...attr, size, blocks: Math.ceil(size / 512) };
    size += length;
  }
}
