/** One way to look at a link's file on the machine and in the tree. Neither follows a symlink at the end of a path. */
import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { pieces, S, type Tree } from "../../9p/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";

export interface Found {
  readonly kind: "file" | "directory" | "symlink" | "special";
  readonly size: number;
  readonly mode: number;
}

export interface Side {
  find(path: string): Promise<Found | undefined>;
  list(path: string): Promise<string[]>;
  /** A piece is valid until the next one is asked for. */
  read(path: string): AsyncIterable<Uint8Array>;
  readlink(path: string): Promise<string>;
}

export const MACHINE: Side = {
  async find(path) {
    const info = await ignoreErrno(["ENOENT", "ENOTDIR"], Deno.lstat(path));
    return info && foundOf(info.mode!, info.size);
  },
  list: (path) => Array.fromAsync(Deno.readDir(path), ({ name }) => name),
  async *read(path) {
    yield* (await Deno.open(path)).readable;
  },
  readlink: (path) => Deno.readLink(path),
};

export function treeSide(tree: Tree): Side {
  return {
    async find(path) {
      const attr = await ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(path, { follow: false }));
      return attr && foundOf(attr.mode, Number(attr.size));
    },
    list: (path) => Array.fromAsync(tree.list(path), ({ name }) => name),
    async *read(path) {
      await using file = await tree.open(path);
      yield* pieces(file, { size: 0 });
    },
    readlink: (path) => tree.readlink(path),
  };
}

/** Equal for equal files, and for equal symlinks. */
export async function digestOf(side: Side, path: string, { kind }: Found): Promise<string> {
  if (kind !== "file") return kind === "symlink" ? `-> ${await side.readlink(path)}` : kind;
  const hash = createHash("sha256");
  for await (const piece of side.read(path)) hash.update(piece);
  return hash.digest("hex");
}

/** Makes the missing parents of a path, for the owner alone. */
export async function makeParents(tree: Tree, path: string): Promise<void> {
  const parent = dirname(path);
  if (await ignoreErrno(["ENOENT"], tree.stat(parent))) return;
  await makeParents(tree, parent);
  await ignoreErrno(["EEXIST"], tree.mkdir(parent, 0o700));
}

function foundOf(mode: number, size: number): Found {
  const kinds: Record<number, Found["kind"]> = {
    [S.IFREG]: "file",
    [S.IFDIR]: "directory",
    [S.IFLNK]: "symlink",
  };
  return { kind: kinds[mode & S.IFMT] ?? "special", size, mode: mode & 0o777 };
}
