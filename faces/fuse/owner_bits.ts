/**
 * The permission checks of a mount of another node's folder. The kernel's own checks would go by this machine's groups, and so
 * refuse a `chgrp` that the serving user may make. The other node checks that user's rights, but lets its owner do everything in
 * a volume. So the mount obeys the owner's bits in the user's own files, which keeps read-only files read-only.
 */
import { type Attr, canRead, canWrite, NineError, O, S } from "../../9p/mod.ts";
import { type FileSystem, stale } from "./file_system.ts";
import type { Inode } from "./inodes.ts";
import { abi, Fattr, Opcode } from "./kernel/abi.ts";
import type { Request } from "./kernel/request.ts";

const READ = 4;
const WRITE = 2;
const EXEC = 1;
/** __FMODE_EXEC, which execve(2) adds to the flags of its open. */
const FOR_EXEC = 0x20;

/** Undefined if the request may go on, and otherwise a promise that rejects. It takes none of the request's arguments. */
export function refusalByBits(fs: FileSystem, request: Request, inode: Inode): Promise<never> | undefined {
  const { opcode } = request.header;
  const start = abi.in_header.bytes;
  const need = (wanted: number, file = inode) =>
    allows(fs, file.attr, wanted) ? undefined : refuse(fs, request, file, wanted);
  switch (opcode) {
    case Opcode.LOOKUP:
      return need(EXEC);
    case Opcode.OPENDIR:
      return need(READ);
    case Opcode.OPEN: {
      const { flags } = abi.open_in.read(request.view, start);
      if (flags & FOR_EXEC) return need(EXEC);
      return need((canRead(flags) ? READ : 0) | (canWrite(flags) || flags & O.TRUNC ? WRITE : 0));
    }
    case Opcode.ACCESS:
      return need(abi.access_in.read(request.view, start).mask);
    case Opcode.SETATTR: {
      const { valid } = abi.setattr_in.read(request.view, start);
      return valid & Fattr.SIZE && !(valid & Fattr.FH) ? need(WRITE) : undefined;
    }
    case Opcode.RENAME:
    case Opcode.RENAME2:
      return need(WRITE | EXEC) ??
        need(WRITE | EXEC, fs.inodes.get(abi.rename_in.read(request.view, start).newdir));
    case Opcode.CREATE:
    case Opcode.MKDIR:
    case Opcode.MKNOD:
    case Opcode.SYMLINK:
    case Opcode.LINK:
    case Opcode.UNLINK:
    case Opcode.RMDIR:
      return need(WRITE | EXEC);
  }
}

/** Only the other node knows whether its user is in a file's group, so those bits count as given. */
function allows({ owners }: FileSystem, { uid, mode }: Attr, wanted: number): boolean {
  const bits = owners.uid(uid) === owners.own.uid ? mode >> 6 : mode >> 3 | mode;
  return (bits & wanted) === wanted;
}

/** The known mode may be outdated. After ESTALE the kernel repeats the call. */
async function refuse(fs: FileSystem, request: Request, inode: Inode, wanted: number): Promise<never> {
  const attr = await fs.getattr(inode, undefined, request);
  if (!allows(fs, attr, wanted)) {
    throw new NineError("EACCES", `The mode 0${(attr.mode & ~S.IFMT).toString(8)} denies this access`);
  }
  inode.attr = { ...inode.attr, mode: attr.mode, uid: attr.uid };
  throw stale();
}
