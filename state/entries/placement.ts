import { type DocId, type NodeId, parseNodeId } from "./id.ts";

/**
 * The number of keys at which a document is full.
 *
 * A directory starts with one document, named after it. Once that is full, new names go one level down into
 * one of 16 shards, chosen by the name's hash: `DIR.3`, and when that is full, `DIR.3a`. Existing entries
 * never move. Readers combine the edges of all of a directory's documents, so placement affects only speed.
 * Replicas therefore need not agree on when a document is full, and two that create `DIR.3` concurrently
 * create the same document.
 *
 * Automerge applies a change in time proportional to the document's keys: 0.2 ms at 2,048, and 1 ms at 8,192.
 */
export const KEYS_MAX = 2048;
/** 16^6 shards hold more names than a volume does. */
const LEVELS_MAX = 6;

export function documentOf(directory: NodeId): DocId {
  return directory as string as DocId;
}

export function directoryOf(doc: DocId): NodeId {
  const dot = doc.indexOf(".");
  return (dot < 0 ? doc : doc.slice(0, dot)) as NodeId;
}

/** Undefined unless the text is a valid document id. */
export function parseDocId(text: string): DocId | undefined {
  const [directory, path, ...rest] = text.split(".");
  if (parseNodeId(directory) === undefined || rest.length > 0) return undefined;
  if (path !== undefined && !/^[0-9a-f]{1,6}$/.test(path)) return undefined;
  return text as DocId;
}

/**
 * The document for a new name: the first on the name's path through the shards that is not full. `keysIn`
 * returns a document's number of keys, or 0 if it does not exist.
 */
export function placeFor(directory: NodeId, name: string, keysIn: (doc: DocId) => number): DocId {
  let doc = documentOf(directory);
  let hash = 0;
  for (let level = 0; level < LEVELS_MAX && keysIn(doc) >= KEYS_MAX; level++) {
    if (level === 0) hash = hashOf(name);
    doc = `${directory}.${(hash >>> 8).toString(16).padStart(6, "0").slice(0, level + 1)}` as DocId;
  }
  return doc;
}

/** FNV-1a over the code units, with a last mix so that its upper bits depend on all of them. */
function hashOf(name: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}
