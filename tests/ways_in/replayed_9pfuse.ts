/**
 * The 9P messages that 9pfuse sends for each system call, for machines without it. They follow src/cmd/9pfuse/main.c of
 * plan9port: a name has a fid that is never opened, and each open file is a clone of this fid.
 */
import { O, type RemoteFile, S, splitPath, Tree } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { ignoreErrno } from "../../os/mod.ts";
import type { Way } from "./ways.ts";

const PIECE_BYTES = 4096;

export async function replayed9pfuse(address: string): Promise<Way & AsyncDisposable> {
  const tree = await Tree.dial(address, { dialects: ["9P2000"], msize: 8192 });

  /** FLUSH does nothing, and RELEASE drops the error of its Tclunk. */
  async function released<T>(file: RemoteFile, act: (file: RemoteFile) => Promise<T>): Promise<T> {
    return await act(file).finally(() => file.close().catch(() => {}));
  }

  /** `goesOn`: as stdio does after a failed write. */
  async function writeAt(file: RemoteFile, offset: number, text: string, goesOn = false): Promise<void> {
    const bytes = new TextEncoder().encode(text);
    let failure: unknown;
    for (let at = 0; at < bytes.length && (goesOn || !failure); at += PIECE_BYTES) {
      await file.write(offset + at, bytes.subarray(at, at + PIECE_BYTES)).catch((thrown) => failure = thrown);
    }
    if (failure) throw failure;
  }

  /** Returns the length that the kernel has afterwards. It truncates after the open, by the name's fid. */
  async function write(path: string, text: string, goesOn = false): Promise<number> {
    await using named = await ignoreErrno(["ENOENT"], tree.walk(path));
    const { dir, name } = splitPath(path);
    const opened = named
      ? await (await named.clone()).open(O.WRONLY)
      : await (await tree.walk(dir)).create(name, { mode: S.IFREG | 0o644 }, O.WRONLY);
    return await released(opened, async (file) => {
      await named?.setattr({ size: 0 });
      const { size } = await (named ?? file).getattr();
      await writeAt(file, 0, text, goesOn);
      return Math.max(size, text.length);
    });
  }

  async function read(path: string): Promise<string> {
    await using file = await tree.open(path);
    const pieces: Uint8Array[] = [];
    for (let at = 0; pieces.at(-1)?.length !== 0; at += pieces.at(-1)!.length) {
      pieces.push(await file.readBytes(at, PIECE_BYTES));
    }
    return new TextDecoder().decode(concatenate(pieces));
  }

  return {
    client: "9pfuse",
    read,
    write,
    writeInPieces: (path, text) => write(path, text, true),
    remove: (path) => tree.remove(path),
    // O_APPEND is dropped, and the kernel writes at the end that it knows.
    async writeAndAppend(path, first, second) {
      const end = await write(path, first);
      await released(await tree.open(path, O.WRONLY), (file) => writeAt(file, end, second));
    },
    truncate: async (path, size) =>
      released(await tree.open(path, O.WRONLY), (file) => file.setattr({ size })),
    rename: (path, newPath) => tree.rename(path, newPath),
    async pack(path) {
      const { size } = await tree.stat(path);
      return size === 0 ? "" : (await read(path)).slice(0, size);
    },
    [Symbol.asyncDispose]: () => tree[Symbol.asyncDispose](),
  };
}
