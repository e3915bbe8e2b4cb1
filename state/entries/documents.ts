import type { DocumentCore, TreeDocument } from "./document.ts";
import type { DocId } from "./id.ts";

/** The documents of a volume. A store loads them on demand and evicts those that were not used for long. */
export interface Documents {
  /**
   * Undefined if the document does not exist. A changed document must stay the same object until it is
   * committed.
   */
  get(id: DocId): TreeDocument | undefined;
  /** Creates a document that does not exist yet. */
  create(id: DocId): TreeDocument;
  /** The number of keys, or 0 for a missing document. Avoids loading the document if the count is known. */
  keysIn(id: DocId): number;
}

export class MemoryDocuments implements Documents {
  readonly #core: DocumentCore;
  readonly #actor: string;
  readonly #documents = new Map<DocId, TreeDocument>();

  constructor(core: DocumentCore, actor: string) {
    this.#core = core;
    this.#actor = actor;
  }

  get(id: DocId): TreeDocument | undefined {
    return this.#documents.get(id);
  }

  create(id: DocId): TreeDocument {
    const document = this.#core.create(id, this.#actor);
    this.#documents.set(id, document);
    return document;
  }

  keysIn(id: DocId): number {
    return this.#documents.get(id)?.size ?? 0;
  }

  put(document: TreeDocument): void {
    this.#documents.set(document.id, document);
  }

  all(): Iterable<TreeDocument> {
    return this.#documents.values();
  }
}
