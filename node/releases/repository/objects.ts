/** The contents of files, stored by hash: a file that two releases share is stored and sent once. */
import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { Errno, errnoOf, ignoreErrno, NineError, syncFile } from "../../../os/mod.ts";
import { differences, type FileEntry, hashFile, sha256 } from "../manifest/mod.ts";
import { filePieces, foldersAbove, writeDurably } from "./folder_store.ts";
import type { RepositorySource, RepositoryStore } from "./source.ts";
import { missing } from "./verify.ts";

const FILES_AT_ONCE = 8;

export interface InstallOptions {
  /** Folders whose files never change, such as other installed versions. Equal files are hard links to theirs. */
  readonly reuse?: readonly string[];
  readonly signal?: AbortSignal;
}

/** Copies the contents that the store lacks or has damaged, and returns their bytes. */
export async function storeFiles(
  store: RepositoryStore,
  folder: string,
  files: readonly FileEntry[],
  signal?: AbortSignal,
): Promise<number> {
  const distinct = [...new Map(files.map((file) => [file.sha256, file])).values()];
  const sizes = await mapConcurrently(distinct, FILES_AT_ONCE, async (file) => {
    signal?.throwIfAborted();
    try {
      for await (const _ of verified(store.read(objectPath(file)), file, store.label)) continue;
      return 0;
    } catch {
      await store.write(
        objectPath(file),
        verified(filePieces(`${folder}/${file.path}`, signal), file, folder),
      );
      return file.size;
    }
  });
  return sizes.reduce((sum, size) => sum + size, 0);
}

/**
 * Makes `folder` hold the files, and `extra` by name. The folder appears whole, verified and durable, or not at all. One that
 * exists is kept if it has the files, and else replaced. Returns the bytes read from the source. Only one call at a time
 * may install to a folder.
 */
export async function installFiles(
  source: RepositorySource,
  files: readonly FileEntry[],
  extra: Readonly<Record<string, Uint8Array>>,
  folder: string,
  { reuse = [], signal }: InstallOptions = {},
): Promise<number> {
  const extras = Object.entries(extra).map(([path, bytes]) => ({
    path,
    sha256: sha256(bytes),
    size: bytes.length,
  }));
  const partial = `${folder}.partial`;
  const replaced = `${folder}.replaced`;
  await removeFolder(partial);
  await removeFolder(replaced);
  if ((await differences(folder, [...extras, ...files])).length === 0) return 0;
  try {
    const folders = new Set(files.flatMap(({ path }) => foldersAbove(path)));
    for (const path of folders) {
      await Deno.mkdir(`${partial}/${path}`.replace(/\/\.$/, ""), { recursive: true });
    }
    for (const [name, bytes] of Object.entries(extra)) {
      await writeDurably(`${partial}/${name}`, [bytes], 0o644);
    }
    const sizes = await mapConcurrently(files, FILES_AT_ONCE, async (file) => {
      signal?.throwIfAborted();
      if (Object.hasOwn(extra, file.path)) throw new NineError("EINVAL", `The name ${file.path} is reserved`);
      const target = `${partial}/${file.path}`;
      for (const other of [...reuse, folder]) if (await link(`${other}/${file.path}`, target, file)) return 0;
      const pieces = verified(source.read(objectPath(file), signal), file, source.label);
      await writeDurably(target, pieces, file.executable ? 0o755 : 0o644).catch((thrown) => {
        throw errnoOf(thrown) === Errno.ENOENT ? missing(source, `the contents of ${file.path}`) : thrown;
      });
      return file.size;
    });
    await mapConcurrently([...folders], FILES_AT_ONCE, (path) => syncFile(`${partial}/${path}`));
    await ignoreErrno(["ENOENT"], Deno.rename(folder, replaced));
    await Deno.rename(partial, folder);
    await syncFile(dirname(folder));
    await removeFolder(replaced);
    return sizes.reduce((sum, size) => sum + size, 0);
  } catch (thrown) {
    await removeFolder(partial).catch(() => {});
    if (errnoOf(thrown) !== Errno.ENOSPC && errnoOf(thrown) !== Errno.EDQUOT) throw thrown;
    const megabytes = Math.ceil(files.reduce((sum, { size }) => sum + size, 0) / 1e6);
    throw new NineError(
      errnoOf(thrown),
      `The disk of ${dirname(folder)} is full: free up to ${megabytes} MB`,
    );
  }
}

function objectPath({ sha256 }: FileEntry): string {
  return `objects/${sha256.slice(0, 2)}/${sha256}`;
}

/** Whether `existing` is that file, and could be linked. */
async function link(existing: string, target: string, file: FileEntry): Promise<boolean> {
  const found = await hashFile(existing).catch(() => undefined);
  if (found?.sha256 !== file.sha256 || found.executable !== file.executable) return false;
  if (!await Deno.link(existing, target).then(() => true, () => false)) return false;
  await syncFile(target);
  return true;
}

/** Passes pieces on, and throws EPERM at the latest after the last if they are not the file. */
async function* verified(
  pieces: AsyncIterable<Uint8Array>,
  file: FileEntry,
  origin: string,
): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  let size = 0;
  for await (const piece of pieces) {
    if ((size += piece.length) > file.size) break;
    hash.update(piece);
    yield piece;
  }
  if (size === file.size && hash.digest("hex") === file.sha256) return;
  const problem = size < file.size ? `is cut short, at ${size} of ${file.size} bytes` : "was altered";
  throw new NineError("EPERM", `${file.path} in ${origin} ${problem}, and is refused: publish it again`);
}

async function removeFolder(folder: string): Promise<void> {
  await ignoreErrno(["ENOENT"], Deno.remove(folder, { recursive: true }));
}
