import { askLinkFacts } from "../../link_facts.ts";
import { realPath } from "../resolve.ts";
import { DURABLE_XATTR } from "../../invalidation.ts";
import { copiedMode } from "../../looks_computed.ts";
import type { Attr } from "../../server/file_server.ts";
import { O, Qt, S } from "../../qid.ts";
import { Errno, errnoOf, ignoreErrno } from "../../../os/mod.ts";
import { DISK_FREE_XATTR, seekXattr } from "../../xattrs.ts";
import type { RemoteFile } from "../remote_file.ts";
import { pieces } from "../reading.ts";
import type { Tree } from "../tree.ts";
import { type Source, wholeOrDiscarded, writeFrom } from "../writing.ts";
import {
  type CopyAttr,
  copyAttr,
  type CopyFile,
  type CopySide,
  type CopySink,
  type WriteOptions,
} from "./side.ts";
import { type Folder, isSmall, withFolders } from "./small_files.ts";

/** Only the output of a recipe has it. */
const EXPLAIN_XATTR = "user.lux9.explain";

/** A 9P tree as one end of a copy. */
export function remoteSide(tree: Tree): CopySide {
  const open = async (path: string, signal?: AbortSignal) =>
    remoteFolder(await tree.walk(path, { follow: true }, signal));
  return withFolders(open, {
    isRemote: true,
    stat: (path, follow, signal) =>
      ignoreErrno(
        ["ENOENT"],
        tree.stat(path, { follow }, signal).then((attr) => sourceAttr(attr, tree.client)),
      ),
    async identity(path, follow, signal) {
      await using file = await tree.walk(path, { follow }, signal);
      return await file.identity(signal);
    },
    async *identitiesAbove(path, signal) {
      let dir = await tree.walk(path, { follow: true }, signal);
      try {
        while (true) {
          yield await dir.identity(signal);
          const above = await dir.walk([".."], signal);
          const isRoot = above.qid.path === dir.qid.path;
          dir.letGo();
          dir = above;
          if (isRoot) return;
        }
      } finally {
        dir.letGo();
      }
    },
    async *entries(path, signal) {
      for await (const { name, qid } of tree.list(path, signal)) {
        yield { name, isDirectory: (qid.type & Qt.DIR) !== 0, id: qid.path };
      }
    },
    async source(path, size, signal) {
      const file = await tree.open(path, O.RDONLY, signal);
      return new PieceSource(file, pieces(file, { size, signal }));
    },
    readlink: (path, signal) => tree.readlink(path, signal),
    async linkFacts(path, follow, signal) {
      await using file = await tree.walk(path, { follow }, signal);
      return await askLinkFacts((name) => file.getxattr(name, signal));
    },
    realPath: (path) => realPath(tree.root, path),
    file: async (path, follow, signal) => new File(await tree.walk(path, { follow }, signal)),
    async freeBytes(path, signal) {
      // This and the next two are hints that many servers lack. The copy itself reports real errors.
      const space = await tree.statfs(path, signal).catch(() => undefined);
      return space?.blocks ? space.bavail * space.bsize : undefined;
    },
    async freeBesideHistory(path, signal) {
      await using file = await tree.walk(path, {}, signal);
      const value = await file.getxattr(DISK_FREE_XATTR, signal).catch(() => undefined);
      return value?.length ? Number(new TextDecoder().decode(value)) : undefined;
    },
    async isChecked(path) {
      await using dir = await tree.walk(path.slice(0, path.lastIndexOf("/")) || "/", { follow: true });
      const durable = await dir.getxattr(DURABLE_XATTR);
      // A volume may have the attribute too, with an empty value. Its files have versions.
      return durable.length > 0 || (await tree.stat(path)).qid.version === 0;
    },
    async firstHole(path, signal) {
      await using file = await tree.walk(path, { follow: true }, signal).catch(() => undefined);
      const value = await file?.getxattr(seekXattr("hole", 0), signal).catch(() => undefined);
      const offset = parseInt(new TextDecoder().decode(value));
      return Number.isNaN(offset) ? undefined : offset;
    },
    async isComputed(path, signal) {
      await using file = await tree.walk(path, {}, signal);
      const stored: number[] = [Errno.ENODATA, Errno.EOPNOTSUPP, Errno.EACCES];
      return await file.getxattr(EXPLAIN_XATTR, signal).then(() => true, (thrown) => {
        if (signal?.aborted || tree.client.end) throw thrown;
        // Any other error comes from a broken recipe.
        return !stored.includes(errnoOf(thrown));
      });
    },

    create: async (path, mode, signal) => new File(await tree.create(path, mode, O.WRONLY, signal)),
    empty: async (path, signal) => new File(await tree.open(path, O.WRONLY | O.TRUNC, signal)),
    make: (path, what, signal) => tree.make(path, what, signal),
    link: (path, newPath, signal) => tree.link(path, newPath, signal),
    rename: (path, newPath, signal) => tree.rename(path, newPath, signal),
    remove: (path, signal) => tree.remove(path, signal),
  });
}

function remoteFolder(dir: RemoteFile): Folder {
  return {
    async read(name, into, signal) {
      const file = await dir.walk([name], signal);
      try {
        const attr = sourceAttr(await file.getattr(signal), file.client);
        if (!isSmall(attr)) return { attr };
        await file.open(O.RDONLY, signal);
        // A read that fills the request would not show that the file has grown.
        if (attr.size >= file.iounit) return { attr };
        return { attr, count: await file.read(0, into.subarray(0, attr.size + 1), signal) };
      } finally {
        file.letGo();
      }
    },
    async write(name, { mode, bytes, change }, signal) {
      const file = await dir.clone(signal);
      try {
        await file.create(name, { mode: S.IFREG | mode }, O.WRONLY | O.EXCL, signal);
        for (let done = 0; done < bytes.byteLength;) {
          done += await file.write(done, bytes.subarray(done), signal);
        }
        await file.setattr(change, signal);
      } catch (thrown) {
        file.letGo();
        if (file.isOpen) throw thrown;
        return false;
      }
      await file.close();
      return true;
    },
    [Symbol.asyncDispose]: () => dir.close().catch(() => {}),
  };
}

class File implements CopySink {
  constructor(readonly file: RemoteFile) {}

  attr = async (signal?: AbortSignal) => copyAttr(await this.file.getattr(signal));
  change: CopyFile["change"] = (change, signal) => this.file.setattr(change, signal);
  sync = (signal?: AbortSignal) => this.file.fsync(false, signal);
  setXattr: CopyFile["setXattr"] = (name, value, signal) => this.file.setxattr(name, value, 0, signal);

  async xattrs(signal?: AbortSignal): Promise<Map<string, Uint8Array>> {
    const found = new Map<string, Uint8Array>();
    if (this.file.client.dialect !== "9P2000.L") return found;
    try {
      for (const name of await this.file.listxattr(signal)) {
        found.set(name, await this.file.getxattr(name, signal));
      }
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EOPNOTSUPP) throw thrown;
    }
    return found;
  }

  async write(source: Source, { size, isSparse, onWritten, signal }: WriteOptions): Promise<void> {
    const writing = writeFrom(this.file, 0, source, signal, onWritten, { size, isSparse });
    const end = await wholeOrDiscarded(this.file, writing, signal);
    if (isSparse) await this.file.setattr({ size: end }, signal);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.file.close();
  }
}

/** Pieces that arrive, given out in whatever amounts are asked for. */
class PieceSource implements Source, AsyncDisposable {
  #piece: Uint8Array = new Uint8Array();

  constructor(readonly file: RemoteFile, readonly pieces: AsyncGenerator<Uint8Array>) {}

  async read(into: Uint8Array): Promise<number | null> {
    if (this.#piece.byteLength === 0) {
      const { value, done } = await this.pieces.next();
      if (done) return null;
      this.#piece = value;
    }
    const part = this.#piece.subarray(0, into.byteLength);
    into.set(part);
    this.#piece = this.#piece.subarray(part.byteLength);
    return part.byteLength;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pieces.return(undefined);
    await this.file.close();
  }
}

/** The older dialects have whole seconds for all files, so a computed one cannot be told there. */
function sourceAttr(attr: Attr, { dialect }: Tree["client"]): CopyAttr {
  return copyAttr(dialect === "9P2000.L" ? { ...attr, mode: copiedMode(attr) } : attr);
}
