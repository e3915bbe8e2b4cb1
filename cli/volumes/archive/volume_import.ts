import {
  type Change,
  Errno,
  errnoOf,
  type Identity,
  isSameFile,
  makedev,
  NineError,
  O,
  type Principals,
  reasonOf,
  type RemoteFile,
  S,
  type Source,
  writeAll,
  writeFrom,
} from "../../../9p/mod.ts";
import type { TarEntry, TarReader } from "../../tar/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { type Bulk, openBulk } from "../../../faces/client/bulk/mod.ts";

export interface ImportOptions {
  readonly principals: Principals;
  readonly signal: AbortSignal;
  /** The archive, where it is a file. */
  readonly archive?: Identity;
  readonly onProgress: (files: number, bytes: number, path: string) => void;
  /** Called for each member that could not be imported. */
  readonly onError: (path: string, thrown: unknown) => void;
}

/** Files up to this size are buffered, so that several can be created at a time. */
const SMALL_BYTES_MAX = 64 * 1024;
const AT_ONCE = 128;
const NAME_BYTES_MAX = 255;
const DEPTH_MAX = 1000;
const TARGET_BYTES_MAX = 4095;
/** How many directories wait until the end for their times. Beyond that, the oldest get them at once. */
const FOLDERS_MAX = 500_000;
/** The number shown for a principal that has none. */
const NOBODY = 65534;

/**
 * Extracts an archive below a directory. Members replace existing files, but not directories. Symlinks in paths are not
 * followed, so none leads out of the directory. A member that cannot be created is reported and skipped. A broken archive
 * ends the import, and the files so far stay.
 */
export async function importTree(
  root: RemoteFile,
  reader: TarReader,
  options: ImportOptions,
): Promise<{ files: number; bytes: number; failed: number }> {
  await using bulk = await openBulk(root);
  const importing = new Importing(root, bulk, options);
  return await importing.run(reader);
}

class Importing {
  #files = 0;
  #bytes = 0;
  #failed = 0;
  readonly #root: RemoteFile;
  readonly #options: ImportOptions;
  /** Small files that are being made, by their paths. */
  readonly #underWay = new Map<string, Promise<void>>();
  readonly #folders = new Map<string, Change>();
  /** The owner and group that new files get in the directory of the last small file. */
  #inherited: { readonly dir: string; readonly attr: Promise<Change> } | undefined;

  constructor(root: RemoteFile, readonly bulk: Bulk | undefined, options: ImportOptions) {
    this.#root = root;
    this.#options = options;
  }

  async run(reader: TarReader): Promise<{ files: number; bytes: number; failed: number }> {
    const { signal, onProgress } = this.#options;
    try {
      for (;;) {
        signal.throwIfAborted();
        const entry = await reader.next();
        if (entry === undefined) break;
        if ("refused" in entry) {
          this.#fail(entry.path, new NineError("EOPNOTSUPP", `Skipped: ${entry.refused}`));
          continue;
        }
        try {
          await this.#take(entry, reader);
        } catch (thrown) {
          // A broken archive or an abort ends the whole import.
          if (thrown instanceof Broken) throw thrown.cause;
          if (signal.aborted) throw thrown;
          this.#fail(entry.path, thrown);
        }
        onProgress(this.#files, this.#bytes, entry.path);
      }
    } finally {
      await Promise.all(this.#underWay.values());
      for (const [path, change] of [...this.#folders].reverse()) await this.#finish(path, change);
    }
    return { files: this.#files, bytes: this.#bytes, failed: this.#failed };
  }

  async #take(entry: TarEntry, reader: TarReader): Promise<void> {
    const names = namesOf(entry.path);
    const path = names.join("/");
    if (names.length === 0) {
      if (entry.kind !== "directory") throw new NineError("EINVAL", "It has no name");
      return await this.#folder("", entry);
    }
    // Wait for pending writes of the same name, or of a file that this member may link to.
    if (entry.kind === "file" && entry.size <= SMALL_BYTES_MAX) await this.#underWay.get(path);
    else await Promise.all(this.#underWay.values());
    if (entry.kind !== "file") {
      await this.#special(names, path, entry);
      this.#files++;
      return;
    }
    if (entry.sparse || entry.size > SMALL_BYTES_MAX) return await this.#large(names, entry, reader);
    const bytes = new Uint8Array(entry.size);
    for (let done = 0; done < bytes.length;) done += await readOf(reader, bytes.subarray(done)) ?? 0;
    const making = this.#small(names, entry, bytes)
      .catch((thrown) => this.#fail(entry.path, thrown))
      .finally(() => this.#underWay.delete(path));
    this.#underWay.set(path, making);
    if (this.#underWay.size >= AT_ONCE) await this.#underWay.values().drop(AT_ONCE / 2).next().value;
  }

  /** The stream makes a file by one request and one record. Whatever it refuses takes the ordinary way. */
  async #small(names: readonly string[], entry: TarEntry, bytes: Uint8Array): Promise<void> {
    const { signal } = this.#options;
    const { mode, mtime, atime } = entry;
    const isPlain = mode <= 0o777 && [...entry.xattrs].length === 0;
    // After a failure the file is made the ordinary way, which reports a lasting error.
    const isMade = isPlain &&
      await this.bulk?.create(names.join("/"), { mode: S.IFREG | mode, mtime, atime, bytes }).then(
        () => true,
        () => false,
      );
    if (!isMade) return await this.#file(names, entry, (file) => writeAll(file, 0, bytes, signal));
    const at = async <T>(act: (file: RemoteFile) => Promise<T>) => {
      await using file = await this.#root.walk(names);
      return await act(file);
    };
    const dir = names.slice(0, -1).join("/");
    if (this.#inherited?.dir !== dir) this.#inherited = { dir, attr: at((file) => file.getattr()) };
    const made = await this.#inherited.attr;
    const { uid, gid } = this.#change(entry);
    if (made.uid !== uid || made.gid !== gid) await at((file) => file.setattr({ uid, gid }));
    this.#files++;
    this.#bytes += entry.size;
  }

  async #large(names: readonly string[], entry: TarEntry, reader: TarReader): Promise<void> {
    const { signal, onProgress } = this.#options;
    const before = this.#bytes;
    let done = 0;
    await this.#file(names, entry, async (file) => {
      const onWritten = (count: number) => onProgress(this.#files, before + (done += count), entry.path);
      for (const { offset, length } of entry.sparse?.extents ?? [{ offset: 0, length: entry.size }]) {
        if (length > 0) {
          await writeFrom(file, offset, partOf(reader, length), signal, onWritten, { size: length });
        }
      }
      if (entry.sparse) await file.setattr({ size: entry.sparse.size }, signal);
    });
  }

  async #file(
    names: readonly string[],
    entry: TarEntry,
    write: (file: RemoteFile) => Promise<unknown>,
  ): Promise<void> {
    const { signal } = this.#options;
    const { dir, name } = await this.#at(names);
    await using file = dir;
    await this.#replacing(
      file,
      name,
      () => file.create(name, { mode: S.IFREG | 0o600 }, O.WRONLY | O.EXCL, signal),
    );
    try {
      await write(file);
    } catch (thrown) {
      // Leave no partial file.
      const { dir } = await this.#at(names);
      await using parent = dir;
      await this.#remove(parent, name);
      throw thrown;
    }
    await this.#attributes(file, entry);
    this.#files++;
    this.#bytes += entry.sparse?.size ?? entry.size;
  }

  async #special(names: readonly string[], path: string, entry: TarEntry): Promise<void> {
    const { signal } = this.#options;
    const { dir, name } = await this.#at(names);
    await using parent = dir;
    const replacing = (make: () => Promise<void>) => this.#replacing(parent, name, make);
    switch (entry.kind) {
      case "directory":
        return await this.#makeFolder(parent, name, path, entry);
      case "link": {
        const target = namesOf(entry.target);
        if (target.join("/") === path) return;
        await using file = await this.#root.walk(target, signal);
        return await replacing(() => parent.link(file, name, signal));
      }
      case "symlink":
        checkTarget(entry.target);
        await replacing(() => parent.make(name, { mode: S.IFLNK | 0o777, target: entry.target }, signal));
        break;
      case "fifo":
        await replacing(() => parent.make(name, { mode: S.IFIFO | 0o600 }, signal));
        break;
      default: {
        const type = entry.kind === "block" ? S.IFBLK : S.IFCHR;
        const rdev = makedev(entry.major, entry.minor);
        await replacing(() => parent.make(name, { mode: type | 0o600, rdev }, signal));
      }
    }
    await using file = await parent.walk([name], signal);
    await this.#attributes(file, entry);
  }

  async #makeFolder(parent: RemoteFile, name: string, path: string, entry: TarEntry): Promise<void> {
    const { signal } = this.#options;
    try {
      await parent.make(name, { mode: S.IFDIR | 0o700 }, signal);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EEXIST) throw thrown;
      await using there = await parent.walk([name], signal);
      if (!there.isDirectory) {
        await this.#remove(parent, name);
        await parent.make(name, { mode: S.IFDIR | 0o700 }, signal);
      }
    }
    await this.#folder(path, entry);
  }

  /** Creates a directory. It gets its final permissions only after its contents are in place. */
  async #folder(path: string, entry: TarEntry): Promise<void> {
    await using file = await this.#root.walk(path === "" ? [] : path.split("/"), this.#options.signal);
    await this.#xattrs(file, entry);
    this.#folders.delete(path);
    this.#folders.set(path, this.#change(entry));
    if (this.#folders.size <= FOLDERS_MAX) return;
    const [[first, change]] = this.#folders;
    this.#folders.delete(first);
    await this.#finish(first, change);
  }

  async #finish(path: string, change: Change): Promise<void> {
    try {
      await using file = await this.#root.walk(path === "" ? [] : path.split("/"));
      await file.setattr(change);
    } catch (thrown) {
      this.#fail(path, thrown);
    }
  }

  /** Opens the parent directory, and creates it if the archive has no member for it. The caller closes it. */
  async #at(names: readonly string[]): Promise<{ dir: RemoteFile; name: string }> {
    const { signal } = this.#options;
    const name = names[names.length - 1];
    const above = names.slice(0, -1);
    const there = await ignoreErrno(["ENOENT"], this.#root.walk(above, signal));
    if (there) return { dir: there, name };
    let dir = await this.#root.clone(signal);
    for (const folder of above) {
      await using parent = dir;
      await ignoreErrno(["EEXIST"], parent.make(folder, { mode: S.IFDIR | 0o755 }, signal));
      dir = await parent.walk([folder], signal);
    }
    return { dir, name };
  }

  /** Makes a file, in place of one that has its name. */
  async #replacing(dir: RemoteFile, name: string, make: () => Promise<unknown>): Promise<void> {
    await make().catch(async (thrown) => {
      if (errnoOf(thrown) !== Errno.EEXIST) throw thrown;
      await this.#remove(dir, name);
      await make();
    });
  }

  async #remove(dir: RemoteFile, name: string): Promise<void> {
    const file = await dir.walk([name]);
    const { archive } = this.#options;
    // The archive can be a file of this volume only if it is read through a mount.
    if (archive?.isRelayed && isSameFile(await file.identity(), archive)) {
      file.letGo();
      throw new NineError("EBUSY", "Left as it is: it is the archive that is read");
    }
    await file.remove();
  }

  async #attributes(file: RemoteFile, entry: TarEntry): Promise<void> {
    // A symlink has no permissions of its own.
    const { mode, ...rest } = this.#change(entry);
    await file.setattr(entry.kind === "symlink" ? rest : { mode, ...rest }, this.#options.signal);
    // After the owner, because chown removes a file's capabilities.
    await this.#xattrs(file, entry);
  }

  /** Attributes that a volume cannot store, such as ACLs, are reported. The file is still imported. */
  async #xattrs(file: RemoteFile, { path, xattrs }: TarEntry): Promise<void> {
    for (const [name, value] of xattrs) {
      if (name.includes("\ufffd")) {
        this.#fail(
          path,
          new NineError("EILSEQ", `Skipped its attribute ${JSON.stringify(name)}: the name is not UTF-8`),
        );
        continue;
      }
      try {
        await file.setxattr(name, value, 0, this.#options.signal);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.EOPNOTSUPP) throw thrown;
        this.#fail(path, new NineError("EOPNOTSUPP", `Skipped its attribute ${JSON.stringify(name)}`));
      }
    }
  }

  #change({ mode, uid, gid, uname, gname, mtime, atime }: TarEntry): Change {
    const { principals } = this.#options;
    return {
      mode,
      // Prefer the name where this machine knows it: numbers differ between machines.
      uid: uname !== "" && principals.uid(uname) !== NOBODY ? uname : principals.user(uid),
      gid: gname !== "" && principals.gid(gname) !== NOBODY ? gname : principals.group(gid),
      mtime,
      ...(atime ? { atime } : {}),
    };
  }

  #fail(path: string, thrown: unknown): void {
    this.#failed++;
    this.#options.onError(path, thrown);
  }
}

/** An error of the whole archive, as opposed to one member. */
class Broken extends Error {}

/** The next `length` bytes of the present member. */
function partOf(reader: TarReader, length: number): Source {
  let left = length;
  return {
    async read(into) {
      const count = left === 0 ? null : await readOf(reader, into.subarray(0, left));
      left -= count ?? 0;
      return count;
    },
  };
}

async function readOf(reader: TarReader, into: Uint8Array): Promise<number | null> {
  try {
    return await reader.read(into);
  } catch (thrown) {
    throw new Broken(reasonOf(thrown), { cause: thrown });
  }
}

/** The names of a path in an archive. EINVAL for one that leads elsewhere, or that no file can have. */
export function namesOf(path: string): string[] {
  const wrong = (why: string) =>
    new NineError("EINVAL", `Skipped: its path or target ${JSON.stringify(path.slice(0, 300))} ${why}`);
  if (path.startsWith("/")) throw wrong("is absolute");
  const names = path.split("/").filter((name) => name !== "" && name !== ".");
  if (names.includes("..")) throw wrong("contains ..");
  if (names.length > DEPTH_MAX) throw wrong(`has ${names.length} names; the limit is ${DEPTH_MAX}`);
  for (const name of names) {
    if (name.includes("\0")) throw wrong("contains a NUL");
    const bytes = new TextEncoder().encode(name).length;
    if (bytes > NAME_BYTES_MAX) throw wrong(`has a name of ${bytes} bytes; the limit is ${NAME_BYTES_MAX}`);
  }
  return names;
}

function checkTarget(target: string): void {
  const { length } = new TextEncoder().encode(target);
  if (length > 0 && length <= TARGET_BYTES_MAX && !target.includes("\0")) return;
  throw new NineError(
    "EINVAL",
    `Skipped: a symbolic link with a target of ${length} bytes; allowed: 1 to ${TARGET_BYTES_MAX} bytes, without NUL`,
  );
}
