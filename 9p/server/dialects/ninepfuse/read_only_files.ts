/**
 * A node lets its owner write any file, and leaves it to the kernel of a mount to check the permission bits. 9pfuse does not
 * ask the kernel for that, so the node checks them for the mounts that `lux9 mount` has made for other users than root.
 */
import { NineError } from "../../../../os/mod.ts";
import { looksStored } from "../../../looks_computed.ts";
import { canWrite } from "../../../qid.ts";
import type { Fid } from "../../fid.ts";
import { type MaybePromise, then } from "../../file_server.ts";
import type { SessionRequest } from "../../session.ts";
import { inodes } from "./kernel_inode.ts";

/** 9pfuse shows every file as the user's own. */
const OWNER_WRITE = 0o200;

/** Throws EACCES if the fid's file is read-only. A file whose last known mode is writable costs no request. */
export function checkWritable(fid: Fid, request: SessionRequest): MaybePromise<void> {
  const { server } = request.session;
  const { node, user } = fid;
  if (user.standing !== "owner") return;
  const inode = inodes.get(fid);
  if (inode?.mode === undefined || inode.mode & OWNER_WRITE || !looksStored(server.qid(node))) return;
  // Another client may have made it writable meanwhile.
  return then(server.getattr(node, undefined, request), ({ mode }) => {
    if (mode & OWNER_WRITE) return;
    throw new NineError("EACCES", "The file is read-only: make it writable with chmod u+w");
  });
}

/** Like `checkWritable`, but the creator of a read-only file may truncate it, which 9pfuse can do by another fid. */
export function checkTruncatable(fid: Fid, request: SessionRequest): MaybePromise<void> {
  const inode = inodes.get(fid);
  const isWriter = (number: number) => {
    const open = request.session.fids.get(number);
    return open?.use.kind === "open" && inodes.get(open) === inode && canWrite(open.use.flags);
  };
  if (!fid.isOpen && !inode?.opens.some(isWriter)) return checkWritable(fid, request);
}

/** Throws EACCES if `dir` is read-only, so that no name in it may be made or removed. */
export function checkFolderWritable(dir: unknown, request: SessionRequest): MaybePromise<void> {
  const { server } = request.session;
  if (request.user.standing !== "owner") return;
  // The modes of a server's folders need not say what it allows.
  if (!looksStored(server.qid(dir))) return;
  return then(server.getattr(dir, undefined, request), ({ mode }) => {
    if (mode & OWNER_WRITE) return;
    throw new NineError("EACCES", "The folder is read-only: make it writable with chmod u+w");
  });
}
