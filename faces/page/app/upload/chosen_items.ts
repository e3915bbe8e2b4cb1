import type { Item } from "./dropped_items.ts";

/** The files from a picker. A folder picker gives only files, so their folders are added in front of them. */
export function chosenItems(files: readonly File[]): Item[] {
  const items = files.map((file) => ({ name: file.webkitRelativePath || file.name, file }));
  const folders = new Set(items.map(({ name }) => name.split("/").slice(0, -1).join("/")).filter(Boolean));
  return [...Array.from(folders, (name) => ({ name })), ...items];
}
