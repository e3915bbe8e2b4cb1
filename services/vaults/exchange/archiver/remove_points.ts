import type { NotedPurge } from "../../../../state/store/noted_purges.ts";
import {
  type ArchiveTable,
  findRemnants,
  hasAllChunks,
  removeHistory,
  ReplicaTree,
} from "../../archive/mod.ts";
import { partsOfArchive } from "../../head/mod.ts";
import type { OpenVault } from "../../objects/mod.ts";

/** An archive with more small, uncompressed parts than this is rewritten. */
const SMALL_PARTS_MAX = 32;
const SMALL_PART_BYTES = 256 * 1024;

/** What is to leave the archive. Points go by their numbers. */
interface Removal {
  readonly expired: ReadonlySet<number>;
  /** The points that the owner deletes by name. */
  readonly named: ReadonlySet<number>;
  readonly purges: readonly NotedPurge[];
}

/**
 * Rewrites the table without these points and purged versions. `folder` is the replica's.
 *
 * Expiry never takes the last complete version of an existing file. A point that has one stays as a *remnant*, with only such
 * files. A point that the owner names is deleted all the same.
 */
export async function removePoints(
  vault: OpenVault,
  table: ArchiveTable,
  folder: string,
  { expired, named, purges }: Removal,
): Promise<void> {
  const removed = expired.union(named);
  const stored = await vault.chunks();
  using tree = new ReplicaTree(folder);
  const remnants = await findRemnants(
    table.changes(),
    table.points().filter(({ number }) => !named.has(number)),
    removed,
    (content) => hasAllChunks(stored, content, (id) => tree.chunk(id)),
  );
  if (removed.size > 0 || purges.length > 0 || needsRewrite(vault)) {
    removeHistory(table, removed, purges, remnants);
  }
}

/** Whether the stored archive is worth rewriting even so: a part lacks a sound second copy, or it is in many small parts. */
function needsRewrite({ head, objects }: OpenVault): boolean {
  const parts = partsOfArchive(head.archive);
  const smallParts = parts.filter(({ bytes, zstd }) => !zstd && bytes < SMALL_PART_BYTES);
  return parts.some((part) => objects.isWeak(part)) || smallParts.length > SMALL_PARTS_MAX;
}
