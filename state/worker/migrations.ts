/** Finishes the migration of an older volume, with the steps that need its documents to be loaded. */
import type { IndexWriter } from "../store/mod.ts";
import type { NodeId } from "../tree/mod.ts";
import type { DocumentManager } from "../directories/mod.ts";

/** Nodes per transaction when migrating an older volume. */
const RECONCILED_AT_ONCE = 1000;
/** A key of `meta`, set until the migration from format 5 is complete. */
const IS_OF_FORMAT_5 = "isOfFormat5";

export interface MigratingVolume {
  readonly index: Pick<IndexWriter, "meta" | "removeMeta">;
  readonly documents: DocumentManager;
  /** Runs changes of the documents as one transaction and one journal record. */
  commit(act: () => void): void;
  /** Runs a transaction that adds nothing to the journal. */
  within(act: () => void): void;
  /** Updates the index rows of these nodes to match the tree. */
  reconcile(nodes: Set<NodeId>): void;
  makeDurable(): void;
}

/** Does nothing for a volume of the current format. */
export function finishMigration(volume: MigratingVolume, wasFormat3: boolean): void {
  if (wasFormat3) reconcileAll(volume);
  if (volume.index.meta(IS_OF_FORMAT_5) !== undefined) migrateFromFormat5(volume);
}

function migrateFromFormat5(volume: MigratingVolume): void {
  const { documents, index } = volume;
  volume.commit(() => documents.keepMerged());
  volume.within(() => {
    volume.reconcile(documents.decideAnew());
    index.removeMeta(IS_OF_FORMAT_5);
  });
  volume.makeDurable();
}

/** Older formats did not keep some times in the index equal to those in the documents. */
function reconcileAll(volume: MigratingVolume): void {
  const { tree } = volume.documents;
  for (let nodes = tree.after("", RECONCILED_AT_ONCE); nodes.length > 0;) {
    volume.within(() => volume.reconcile(new Set(nodes)));
    nodes = tree.after(nodes[nodes.length - 1], RECONCILED_AT_ONCE);
  }
}
