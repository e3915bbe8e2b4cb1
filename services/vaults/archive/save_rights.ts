/** Keeps the rights of a restored volume's files for the folder that will get them. */
import { isPrivileged } from "../../../lib/rights/mod.ts";
import { pointGapText } from "../../../lib/stages/mod.ts";
import { RestoredRightsWriter } from "../../folders/sync/rights/mod.ts";
import type { Archive } from "../head/mod.ts";
import type { Objects, OpenVault } from "../objects/mod.ts";
import { unpackEntry } from "./entry.ts";
import { type Change, readPoints, unpackChanges } from "./parts.ts";
import { hasUnknownRights, type Trust, trustIn } from "./restored_entry.ts";

type Batch = Iterable<Pick<Change, "path" | "entry">>;

/** For a volume with the vault's latest state. Returns warnings, with the known gaps of that state. */
export async function saveLatestRights(
  { head, objects }: OpenVault,
  volumeFolder: string,
): Promise<string[]> {
  const { points = [] } = head.archive ? await readPoints(objects, head.archive) : {};
  const point = points.findLast(({ isForeign, snapshot }) => !isForeign && !snapshot);
  if (!point?.hasRights) {
    using writer = new RestoredRightsWriter(volumeFolder);
    writer.setAllUnknown(head.time);
    writer.commit();
    return [];
  }
  const changes = changesUpTo(point.number, head.archive!, objects);
  return [
    ...point.gaps?.map(pointGapText) ?? [],
    ...await saveRights(changes, trustIn(point, head), volumeFolder),
  ];
}

/** A later change of a path replaces an earlier one. Returns warnings. */
export async function saveRights(
  batches: AsyncIterable<Batch> | Batch[],
  trust: Trust,
  volumeFolder: string,
): Promise<string[]> {
  using writer = new RestoredRightsWriter(volumeFolder);
  const privileged = new Set<string>();
  for await (const batch of batches) {
    for (const { path, entry: packed } of batch) {
      const entry = packed && unpackEntry(packed);
      const rights = entry && (trust.isForeign || hasUnknownRights(entry, trust) ? "unknown" : entry.rights);
      if (rights) writer.set(path, entry.mtime.sec, rights);
      else writer.delete(path);
      if (rights && rights !== "unknown" && isPrivileged(rights)) privileged.add(path);
      else privileged.delete(path);
    }
  }
  writer.commit();
  if (privileged.size === 0) return [];
  return [
    `A synced folder never gets setuid, setgid or capabilities, which ${privileged.size} of the files had. ` +
    "lux9 vault restore with --to FOLDER brings them back",
  ];
}

async function* changesUpTo(last: number, archive: Archive, objects: Objects): AsyncGenerator<Batch> {
  const batchOf = (bytes: Uint8Array) => unpackChanges(bytes).filter(({ point }) => point <= last);
  // The restore reports an object that is lost.
  for (const { ref } of archive.changes) yield batchOf(await objects.read(ref) ?? new Uint8Array());
  yield batchOf(Uint8Array.fromBase64(archive.recentChanges));
}
