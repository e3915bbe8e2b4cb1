import { dirname } from "node:path";
import { writeAll } from "../../../lib/io/write_all.ts";
import { ignoreErrno, NineError, removeQuietly, syncFile } from "../../../os/mod.ts";
import type { RepositoryStore } from "./source.ts";

const PIECE_BYTES = 256 * 1024;

/** A repository in a folder of this machine. Its files get the umask's mode, so that a web server can read them. */
export function folderStore(folder: string): RepositoryStore {
  const unsynced = new Set<string>();
  async function write(path: string, pieces: AsyncIterable<Uint8Array> | Uint8Array[]): Promise<void> {
    await Deno.mkdir(dirname(`${folder}/${path}`), { recursive: true });
    await writeDurably(`${folder}/${path}`, pieces, 0o666);
    for (const above of foldersAbove(path)) unsynced.add(above);
  }
  return {
    label: folder,
    read: (path, signal) => filePieces(`${folder}/${path}`, signal),
    write,
    async replace(path, contents) {
      const bytes = typeof contents === "string" ? new TextEncoder().encode(contents) : contents;
      try {
        await write(`${path}.new`, [bytes]);
        for (const above of unsynced) await syncFile(`${folder}/${above}`);
        unsynced.clear();
        await Deno.rename(`${folder}/${path}.new`, `${folder}/${path}`);
      } finally {
        removeQuietly(`${folder}/${path}.new`);
      }
      await syncFile(dirname(`${folder}/${path}`));
    },
    remove: (path) => ignoreErrno(["ENOENT"], Deno.remove(`${folder}/${path}`)),
  };
}

export async function* filePieces(path: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  const { isFile, size } = await Deno.stat(path);
  // Opening a fifo would wait without end.
  if (!isFile) throw new NineError("EINVAL", `${path} is not a regular file`);
  using file = await Deno.open(path);
  const buffer = new Uint8Array(Math.min(size + 1, PIECE_BYTES));
  for (let count; (count = await file.read(buffer)) !== null;) {
    signal?.throwIfAborted();
    yield buffer.subarray(0, count);
  }
}

export async function writeDurably(
  path: string,
  pieces: AsyncIterable<Uint8Array> | Uint8Array[],
  mode: number,
): Promise<void> {
  using file = await Deno.open(path, { write: true, create: true, truncate: true, mode });
  for await (const piece of pieces) {
    await writeAll(file, piece);
  }
  await file.sync();
}

/** `.`, `a` and `a/b` for `a/b/c`. */
export function foldersAbove(path: string): string[] {
  const names = path.split("/");
  return names.map((_, count) => names.slice(0, count).join("/") || ".");
}
