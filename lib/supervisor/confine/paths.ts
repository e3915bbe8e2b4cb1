import { dirname } from "node:path";
import type { PathRule } from "./landlock.ts";

export async function pathRule(named: string, use: PathRule["use"]): Promise<PathRule> {
  const [path, { isDirectory, dev, ino }] = await Promise.all([Deno.realPath(named), Deno.stat(named)]);
  return { named, path, isFolder: isDirectory, use, device: dev, inode: ino };
}

export async function existingRules(paths: readonly string[], use: PathRule["use"]): Promise<PathRule[]> {
  return (await Promise.all(paths.map((path) => pathRule(path, use).catch(() => [])))).flat();
}

/** The folders that lead to a path, the nearest first. */
export function foldersAbove(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [] : [parent, ...foldersAbove(parent)];
}
