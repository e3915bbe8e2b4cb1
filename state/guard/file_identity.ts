import { statSync } from "node:fs";

/**
 * Identifies a file by inode number and birth time, which a copy of the file does not share (a block-level
 * copy of the whole file system does). Device numbers may change at a reboot, so they are used only if the
 * birth time is unknown.
 */
export function fileIdentity(path: string): string {
  const { ino, dev, birthtimeMs } = statSync(path, { bigint: true });
  return birthtimeMs > 0n ? `${ino} of ${birthtimeMs}` : `${ino} on ${dev}`;
}
