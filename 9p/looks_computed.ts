import type { Attr } from "./server/file_server.ts";
import { type Qid, Qt } from "./qid.ts";

/** A node gives stored files a qid.path from here on, and computed ones a lower one, with times in whole seconds. */
export const STORED_PATH_MIN = 2 ** 52;

/** Also true for a directory below `/x` that takes temporary files. */
export function looksComputed({ qid, atimeSec, mtimeSec, ctimeSec, ctimeNsec }: Attr): boolean {
  return qid.path < STORED_PATH_MIN && ctimeNsec === 0 && ctimeSec === mtimeSec && atimeSec === mtimeSec;
}

/** The copy of a computed file is not read-only, so that its owner can replace and remove it. */
export function copiedMode(attr: Attr): number {
  return looksComputed(attr) ? attr.mode | 0o200 : attr.mode;
}

/** Whether a node's qid may belong to a stored file, directory or link. It is false for computed files, control files and streams. */
export function looksStored({ path, type, version }: Qid): boolean {
  return path >= STORED_PATH_MIN && (version !== 0 || (type & (Qt.DIR | Qt.SYMLINK)) !== 0);
}
