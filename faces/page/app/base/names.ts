import { join, nameOf, parentOf } from "./paths.ts";

/** A file's name without its extension. `.tar.gz` is one extension, and the `.2` of `v1.2` is none. */
export const stemOf = (name: string): string => name.replace(/(?<=.)(\.tar)?\.(?!\d+$)[^.\s]+$/s, "");

/** `a.tar.gz` becomes `a (2).tar.gz`. A folder has no extension. */
export function labelled(path: string, label: string | number, isFolder = false): string {
  const name = nameOf(path);
  const stem = isFolder ? name : stemOf(name);
  return join(parentOf(path), `${stem} (${label})${name.slice(stem.length)}`);
}
