import { Buffer } from "node:buffer";
import { type CopySide, copyTree, type Place, reasonOf, S, type Source } from "../../9p/mod.ts";
import { Exit } from "../exit.ts";
import { visible, warn } from "../output.ts";
import { progress } from "../terminal/mod.ts";

export interface Merged {
  /** Files that are in the other directory now, too. */
  readonly added: number;
  /** Where a file stands that has other contents than the one of its name. */
  readonly beside: readonly string[];
}

const PIECE_BYTES = 256 * 1024;

/**
 * Puts all files of a directory into another one. Nothing there changes: what differs stands beside it, with `ending`. A second
 * call adds only what the first one did not.
 */
export async function mergeInto(from: Place, to: Place, ending: string): Promise<Merged> {
  let added = 0;
  const beside: string[] = [];

  async function copy(source: Place, target: Place): Promise<void> {
    const { files, failed } = await copyTree(source, target, {
      preserve: "all",
      onProgress: ({ files }, path) => progress.tell(`${added + files} files added, ${visible(path)}`),
      onError: (path, thrown) => warn(`${visible(path)}: ${reasonOf(thrown)}`),
      onLost: (path, what, reason) => warn(`${visible(path)}: copied without ${what}: ${reason}`),
    });
    if (failed > 0) throw new Exit("failed", `${visible(source.path)} was not copied whole`);
    added += files;
  }

  async function merge(source: Place, target: Place): Promise<void> {
    for await (const { name } of source.side.entries(source.path)) {
      await put(below(source, name), below(target, name));
    }
  }

  async function put(source: Place, wanted: Place): Promise<void> {
    const own = await source.side.stat(source.path, false);
    if (own === undefined) return;
    for (let tries = 0;; tries++) {
      const path = tries === 0 ? wanted.path : `${wanted.path}.${ending}${tries === 1 ? "" : `-${tries}`}`;
      const target = { side: wanted.side, path };
      const other = await target.side.stat(path, false);
      if (other === undefined) await copy(source, target);
      else if (isDirectory(own) && isDirectory(other)) await merge(source, target);
      else if (!await isSame(source, own, target, other)) continue;
      if (tries > 0) beside.push(path);
      return;
    }
  }

  await merge(from, to);
  return { added, beside };
}

type Attr = NonNullable<Awaited<ReturnType<CopySide["stat"]>>>;

function below({ side, path }: Place, name: string): Place {
  return { side, path: `${path.replace(/\/$/, "")}/${name}` };
}

async function isSame(a: Place, own: Attr, b: Place, other: Attr): Promise<boolean> {
  const type = own.mode & S.IFMT;
  if (type !== (other.mode & S.IFMT)) return false;
  if (type === S.IFLNK) return await a.side.readlink(a.path) === await b.side.readlink(b.path);
  if (type !== S.IFREG) return true;
  if (own.size !== other.size) return false;
  await using one = await a.side.source(a.path, own.size);
  await using another = await b.side.source(b.path, other.size);
  const bytes = Math.min(own.size + 1, PIECE_BYTES);
  const [left, right] = [new Uint8Array(bytes), new Uint8Array(bytes)];
  for (;;) {
    const [piece, otherPiece] = await Promise.all([readWhole(one, left), readWhole(another, right)]);
    if (Buffer.compare(piece, otherPiece) !== 0) return false;
    if (piece.byteLength < bytes) return true;
  }
}

async function readWhole(source: Source, into: Uint8Array): Promise<Uint8Array> {
  let done = 0;
  while (done < into.byteLength) {
    const count = await source.read(into.subarray(done));
    if (!count) break;
    done += count;
  }
  return into.subarray(0, done);
}

function isDirectory({ mode }: Attr): boolean {
  return (mode & S.IFMT) === S.IFDIR;
}
