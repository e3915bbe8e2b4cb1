import { reasonOf } from "../../../../os/mod.ts";
import { type PackedFile, type PackedFiles, unpackedBytesOf, unpackFiles } from "../../../script/mod.ts";
import { RunStop } from "../stop.ts";
import { type TreeNode, treeOf } from "./read_only_tree.ts";

/** Of the trees that are kept, if every file in them were read. The newest is kept whatever its size. */
const KEPT_BYTES_MAX = 128 * 1024 * 1024;
const KEPT_TREES_MAX = 16;

export interface PackedTree extends Pick<PackedFiles, "whole" | "omitted"> {
  readonly root: TreeNode;
  readonly bytesMax: number;
}

/** Keeps the files of recent translators, so that they reach this process and are decompressed only once. No run can change them. */
export class PackedTrees {
  /** By their modules' hashes, the least recently used first. */
  readonly #trees = new Map<string, PackedTree>();

  get(hash: string, fetch: () => Uint8Array): PackedTree {
    const tree = this.#trees.get(hash) ?? treeIn(fetch());
    this.#trees.delete(hash);
    let bytes = this.#trees.values().reduce((sum, { bytesMax }) => sum + bytesMax, tree.bytesMax);
    for (const [oldest, { bytesMax }] of this.#trees) {
      if (bytes <= KEPT_BYTES_MAX && this.#trees.size < KEPT_TREES_MAX) break;
      this.#trees.delete(oldest);
      bytes -= bytesMax;
    }
    this.#trees.set(hash, tree);
    return tree;
  }
}

function treeIn(bytes: Uint8Array): PackedTree {
  const { files, whole, omitted } = orInvalid(() => unpackFiles(bytes));
  const root = treeOf(files.map((file) => ({ ...file, load: () => orInvalid(() => inflate(file)) })));
  return { root, whole, omitted, bytesMax: bytes.length + unpackedBytesOf(files) };
}

function inflate({ deflated, size }: PackedFile): Uint8Array {
  // Loaded here, since most processes never need it.
  const { inflateSync } = process.getBuiltinModule("node:zlib");
  // A copy, as a short result is a view of a longer buffer.
  return new Uint8Array(inflateSync(deflated, { maxOutputLength: Math.max(1, size) }));
}

function orInvalid<T>(action: () => T): T {
  try {
    return action();
  } catch (thrown) {
    throw new RunStop("link", `${reasonOf(thrown)}: build it again`);
  }
}
