/** A file, or a folder, by its path below the target. */
export interface Item {
  readonly name: string;
  readonly file?: File;
}

/** All that is in the dropped files and folders. A drop from another page has only `files`. */
export async function droppedItems(entries: FileSystemEntry[], files: readonly File[]): Promise<Item[]> {
  if (entries.length === 0) return files.map((file) => ({ name: file.name, file }));
  const items: Item[] = [];
  for (const entry of entries) {
    const name = entry.fullPath.slice(1);
    if (entry.isFile) {
      items.push({
        name,
        file: await new Promise((done, fail) => (entry as FileSystemFileEntry).file(done, fail)),
      });
      continue;
    }
    items.push({ name });
    const reader = (entry as FileSystemDirectoryEntry).createReader();
    for (;;) {
      const some = await new Promise<FileSystemEntry[]>((done, fail) => reader.readEntries(done, fail));
      if (some.length === 0) break;
      entries.push(...some);
    }
  }
  return items;
}
