import { errnoOf, NineError, reasonOf } from "./error.ts";
import { Errno } from "./errno.ts";

/** As in Linux. */
const SYMLINKS_MAX = 40;

/**
 * Replaces a file's contents atomically and durably: after a crash it has the old or the new ones, and the new ones once this
 * has resolved. Keeps the file's owner and mode, and follows symbolic links. A new file gets mode 600, and its missing folders 700.
 * A failure leaves no temporary file. Of two concurrent calls for one path, either may win.
 */
export async function replaceFile(path: string, contents: Uint8Array | string): Promise<void> {
  try {
    for (const file of replace(path, contents)) await file.sync();
  } catch (thrown) {
    throw notWritten(path, thrown);
  }
}

/** `replaceFile` that blocks the isolate while the disk syncs. */
export function replaceFileSync(path: string, contents: Uint8Array | string): void {
  try {
    for (const file of replace(path, contents)) file.syncSync();
  } catch (thrown) {
    throw notWritten(path, thrown);
  }
}

/** fsync(2) of a file or a folder. */
export async function syncFile(path: string): Promise<void> {
  using file = await Deno.open(path);
  await file.sync();
}

/** Does all steps but the slow ones: it yields each file or folder that the caller must sync before the next step. */
function* replace(path: string, contents: Uint8Array | string): Generator<Deno.FsFile> {
  const { target, old } = followLinks(path);
  if (old && !old.isFile) {
    throw new NineError(old.isDirectory ? "EISDIR" : "EINVAL", "it is not a regular file");
  }
  const folder = folderOf(target);
  yield* makeFolder(folder);
  const temporary = `${folder}/.lux9-${crypto.randomUUID().slice(-12)}.new`;
  using file = Deno.openSync(temporary, { write: true, createNew: true, mode: 0o600 });
  try {
    const bytes = typeof contents === "string" ? new TextEncoder().encode(contents) : contents;
    for (let done = 0; done < bytes.byteLength;) done += file.writeSync(bytes.subarray(done));
    if (old) {
      const { uid, gid } = file.statSync();
      if (uid !== old.uid || gid !== old.gid) Deno.chownSync(temporary, old.uid, old.gid);
      Deno.chmodSync(temporary, old.mode! & 0o777);
    }
    yield file;
    Deno.renameSync(temporary, target);
  } finally {
    if (lstat(temporary)) Deno.removeSync(temporary);
  }
  using directory = Deno.openSync(folder);
  yield directory;
}

function* makeFolder(folder: string): Generator<Deno.FsFile> {
  if (lstat(folder)) return;
  yield* makeFolder(folderOf(folder));
  Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
  using parent = Deno.openSync(folderOf(folder));
  yield parent;
}

/** Unlike realpath(3), this also follows a link to a file that does not exist yet. */
function followLinks(path: string): { target: string; old?: Deno.FileInfo } {
  let target = path;
  for (let links = 0; links <= SYMLINKS_MAX; links++) {
    const old = lstat(target);
    if (!old?.isSymlink) return { target, old };
    const link = Deno.readLinkSync(target);
    // Not normalised: only the kernel knows where ".." leads after a link to a folder.
    target = link.startsWith("/") ? link : `${folderOf(target)}/${link}`;
  }
  throw new NineError("ELOOP", `it is behind more than ${SYMLINKS_MAX} symbolic links`);
}

function lstat(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.lstatSync(path);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
  }
}

/** Without node:path, which every command would have to load. */
function folderOf(path: string): string {
  const slash = path.lastIndexOf("/");
  return slash < 0 ? "." : path.slice(0, slash) || "/";
}

function notWritten(path: string, thrown: unknown): NineError {
  const reason = errnoOf(thrown) === Errno.EBUSY
    ? "a file that is a mount point cannot be replaced: mount its folder instead, and link to the file"
    : reasonOf(thrown);
  return new NineError(errnoOf(thrown), `${path} cannot be written: ${reason}`);
}
