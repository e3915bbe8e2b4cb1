import { NineError, plainAttr, Qt, S } from "../../../../9p/interface/mod.ts";
import type { Attr, Entry, FileServer, Qid, U64 } from "../../../../9p/mod.ts";
import { readBytes } from "../../../../lib/io/read_bytes.ts";
import type { Preopen } from "../../../wasi/mod.ts";
import { GUEST_CALL } from "../../protocol/remote_files.ts";

/** The time of every file in a sandbox: 2000-01-01, as on its clock. A result may not depend on real times. */
export const FILE_TIME_SEC = 946_684_800;

export interface TreeFile {
  readonly path: string;
  readonly size: number;
  /** Called once, when the file is first read. */
  load(): Uint8Array;
}

export interface TreeNode {
  readonly name: string;
  readonly qid: Qid;
  readonly parent?: TreeNode;
  readonly children: Map<string, TreeNode>;
  /** Absent for a folder. */
  readonly file?: TreeFile;
  bytes?: Uint8Array;
  /** The children by position, once they were listed. */
  listed?: readonly TreeNode[];
}

/** The root of a tree with these files, and the folders that lead to them. If two paths conflict, the first wins. */
export function treeOf(files: Iterable<TreeFile>): TreeNode {
  let count = 0;
  function newNode(name: string, parent?: TreeNode, file?: TreeFile): TreeNode {
    const qid = { type: file ? Qt.FILE : Qt.DIR, version: 1, path: ++count };
    return { name, qid, parent, file, children: new Map() };
  }
  const root = newNode("");
  for (const file of files) {
    const names = file.path.split("/").filter((name) => name !== "");
    let node = root;
    for (const [i, name] of names.entries()) {
      const ownFile = i === names.length - 1 ? file : undefined;
      node = node.children.getOrInsertComputed(name, () => newNode(name, node, ownFile));
    }
  }
  return root;
}

export function nodeAt(root: TreeNode, names: readonly string[]): TreeNode | undefined {
  let node: TreeNode | undefined = root;
  for (const name of names) node = node?.children.get(name);
  return node;
}

export function contentsOf(node: TreeNode): Uint8Array {
  return node.bytes ??= node.file!.load();
}

/** Serves such a tree to a guest, in the guest's own thread. */
export class ReadOnlyTree implements FileServer<TreeNode> {
  constructor(readonly root: TreeNode) {}

  preopenAt(guestPath: string): Preopen {
    return { guestPath, server: this, root: this.root, writable: false, call: GUEST_CALL };
  }

  attach(): TreeNode {
    return this.root;
  }

  qid(node: TreeNode): Qid {
    return node.qid;
  }

  name(node: TreeNode): string {
    return node.name;
  }

  parent(node: TreeNode): TreeNode {
    return node.parent ?? node;
  }

  walk(dir: TreeNode, name: string): TreeNode {
    const node = dir.children.get(name);
    if (!node) throw new NineError("ENOENT", `There is no ${name} in ${dir.name}`);
    return node;
  }

  getattr(node: TreeNode): Attr {
    return {
      ...plainAttr(node.qid, modeOf(node), "none", "none", FILE_TIME_SEC),
      size: node.file?.size ?? 0,
    };
  }

  read(node: TreeNode, _handle: unknown, offset: number, into: Uint8Array): number {
    return readBytes(contentsOf(node), offset, into);
  }

  list(dir: TreeNode, _handle: unknown, cookie: U64, max: number): Entry[] {
    const first = Number(cookie);
    dir.listed ??= [...dir.children.values()];
    return dir.listed.slice(first, first + max)
      .map((node, i) => ({ name: node.name, qid: node.qid, mode: modeOf(node), cookie: first + i + 1 }));
  }
}

function modeOf({ file }: TreeNode): number {
  return file ? S.IFREG | 0o444 : S.IFDIR | 0o555;
}
