/**
 * A write or a truncation by anybody but root, and any change of the owner, end a file's setuid and setgid bits. With
 * FUSE_HANDLE_KILLPRIV_V2 the kernel leaves that to the mount, and in return stops asking for capabilities before each write.
 */
import { S } from "../../../9p/mod.ts";
import type { FileSystem } from "../file_system.ts";
import type { Inode } from "../inodes.ts";
import type { Request } from "../kernel/request.ts";
import type { OpenFile } from "../open_file.ts";

/** For a write or a truncation. Like the kernel, it goes by the cached mode, so that ordinary files cost no round trip. */
export async function dropSetid(
  fs: FileSystem,
  inode: Inode,
  file: OpenFile | undefined,
  request: Request,
): Promise<void> {
  if (setidBits(inode.attr.mode) === 0) return;
  const mode = await modeWithoutSetid(fs, inode, file, request);
  if (mode === undefined) return;
  await fs.through(inode, file, (node, handle) => fs.server.setattr(node, { mode }, handle, request));
  inode.attr = await fs.getattr(inode, file, request);
  fs.device.invalidateAttributes(inode.id);
}

/** Undefined if the file has neither bit. It asks the server, since a cached mode could undo another client's chmod. */
export async function modeWithoutSetid(
  fs: FileSystem,
  inode: Inode,
  file: OpenFile | undefined,
  request: Request,
): Promise<number | undefined> {
  const { mode } = await fs.getattr(inode, file, request);
  return setidBits(mode) === 0 ? undefined : mode & 0o7777 & ~setidBits(mode);
}

/** Without execute permission for the group, setgid only marks a file for mandatory locking. */
function setidBits(mode: number): number {
  return mode & (S.ISUID | (mode & 0o010 ? S.ISGID : 0));
}
