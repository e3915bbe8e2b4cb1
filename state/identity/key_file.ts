import { Buffer } from "node:buffer";
import {
  closeSync,
  constants,
  fsyncSync,
  linkSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { realDisk } from "../disk/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { fileIdentity, hasIdentity } from "../guard/mod.ts";
import { KEY_BYTES, newCopyKey } from "../record/mod.ts";

/**
 * The file holds the key and the file's own place (inode and birth time). A copied file has another place, so
 * two homes never share a key.
 */
const FILE_BYTES_MAX = KEY_BYTES + 128;

/**
 * The 32 secret bytes of the key that a home's replicas sign with. Creates a new key if the file is missing
 * or was copied. Without `file`, returns a new key each time.
 */
export function secretIn(file: string | undefined): Uint8Array {
  if (file === undefined) return newCopyKey();
  const found = foundAt(file);
  return found instanceof Uint8Array ? found : make(file, found);
}

/** `foreign` means that the file was copied from elsewhere, or is not a key file. */
function foundAt(file: string): Uint8Array | "none" | "foreign" {
  try {
    const stat = statSync(file);
    if (!stat.isFile()) throw new NineError("EINVAL", "it is not a file");
    if (stat.size > FILE_BYTES_MAX) return "foreign";
    const bytes = readFileSync(file);
    const place = bytes.subarray(KEY_BYTES).toString();
    return hasIdentity(file, place) ? new Uint8Array(bytes.subarray(0, KEY_BYTES)) : "foreign";
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT) return "none";
    throw new NineError(
      errnoOf(thrown),
      `The key of the data directory, ${file}, cannot be read (${
        reasonOf(thrown)
      }): make it readable, or move it away to get a new key`,
    );
  }
}

function make(file: string, instead: "none" | "foreign"): Uint8Array {
  const secret = newCopyKey();
  const next = `${file}.${Buffer.from(crypto.getRandomValues(new Uint8Array(4))).toString("hex")}`;
  try {
    const fd = openSync(next, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL, 0o600);
    try {
      // The temporary file keeps its place when it is renamed or linked.
      writeSync(fd, Buffer.concat([secret, Buffer.from(fileIdentity(next))]));
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
    if (instead === "foreign") renameSync(next, file);
    else linkSync(next, file);
    realDisk(dirname(file)).syncFolderBlocking("");
    return secret;
  } catch (thrown) {
    // Another process created the file first.
    if (errnoOf(thrown) === Errno.EEXIST && instead === "none") return secretIn(file);
    throw new NineError(
      errnoOf(thrown),
      `The key of the data directory, ${file}, cannot be made (${
        reasonOf(thrown)
      }): new copies of volumes need it to sign changes`,
    );
  } finally {
    rmSync(next, { force: true });
  }
}
