import { canWrite, Errno, errnoOf, type RemoteFile } from "../../9p/mod.ts";

const OWNER_MAY_WRITE = 0o200;
const PERMISSION_BITS = 0o7777;

/**
 * Opens a file again after a lost connection. A program may write to a file that it has created read-only, as git does with each
 * object, but a second open is refused. So the file is writable for that moment, if this user may change its mode.
 */
export async function openAsBefore(file: RemoteFile, flags: number): Promise<void> {
  try {
    await file.open(flags);
  } catch (refusal) {
    if (errnoOf(refusal) !== Errno.EACCES || !canWrite(flags)) throw refusal;
    const mode = (await file.getattr()).mode & PERMISSION_BITS;
    if (mode & OWNER_MAY_WRITE) throw refusal;
    await file.setattr({ mode: mode | OWNER_MAY_WRITE }).catch((thrown) => {
      throw errnoOf(thrown) === Errno.EPERM ? refusal : thrown;
    });
    try {
      await file.open(flags);
    } finally {
      await file.setattr({ mode });
    }
  }
}
