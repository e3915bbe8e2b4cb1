import type { DocumentCore, TreeDocument } from "./document.ts";

/**
 * Copies a document's current values into a new document, without Automerge's history. Replicas exchange
 * records and not Automerge changes, so each may re-root at any time without coordination.
 */
export function reroot(core: DocumentCore, old: TreeDocument, actor: string): TreeDocument {
  const next = core.create(old.id, actor);
  for (const key of old.keys().sort()) next.set(key, old.get(key));
  next.commit();
  return next;
}
