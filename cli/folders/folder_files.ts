import type { Tree } from "../../9p/mod.ts";
import type { FolderRow } from "../../services/folders/settings.ts";
import { unless } from "../../os/mod.ts";
import { order } from "../../faces/client/control/mod.ts";

export type { FolderRow };

/** A node of an earlier release has none. */
export async function foldersOf(tree: Tree): Promise<FolderRow[]> {
  return JSON.parse(await unless(["ENOENT"], tree.readText("/folders.json")) ?? "[]");
}

export function orderFolder(tree: Tree, words: readonly string[]): Promise<void> {
  return order(tree, words, "/folders.ctl");
}

/** A folder as a command wants it. Without `thin`, one that is synced already keeps its mode. */
export type WantedFolder = Pick<FolderRow, "folder" | "path" | "direction" | "thin">;

/** Adds a folder or changes its settings, and does not wait for its files. */
export function addFolder(tree: Tree, { folder, path, direction, thin }: WantedFolder): Promise<void> {
  const words = ["add", folder, path, direction];
  if (thin !== undefined) words.push(thin ? "thin" : "ordinary");
  return orderFolder(tree, words);
}
