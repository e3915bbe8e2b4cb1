import type { DocId } from "./id.ts";

/**
 * Locates a node's entries: the documents that have any, each with the parts of its keys. Packed as words
 * separated by zero bytes, with `@` before a document: `@DOC·e·c·@DOC·e`.
 */
export type EntryLocations = Map<DocId, Set<string>>;

export function packEntryLocations(records: EntryLocations): string {
  const words: string[] = [];
  for (const [doc, parts] of records) words.push("@" + doc, ...parts);
  return words.join("\0");
}

export function unpackEntryLocations(packed: string): EntryLocations {
  const records: EntryLocations = new Map();
  let parts = new Set<string>();
  if (packed === "") return records;
  for (const word of packed.split("\0")) {
    if (word[0] === "@") records.set(word.slice(1) as DocId, parts = new Set());
    else parts.add(word);
  }
  return records;
}

/** Whether all of a node's entries are in `doc`. */
export function isOnlyIn(packed: string, doc: DocId): boolean {
  return packed.startsWith(`@${doc}\0`) && packed.indexOf("\0@") < 0;
}
