import { rowsOf, transaction } from "../store/mod.ts";
import { KEPT_DIRECTORY, OWN_ROOT } from "../store/thin_rows.ts";
import type { ExternalSweep } from "../collect/mod.ts";
import { ignoreErrnoSync, statIfThere } from "../../os/mod.ts";
import { releaseKept } from "./keep.ts";
import { bytesIn, type ThinParts } from "./parts.ts";
import { renewPins } from "./pins.ts";
import { storeChunks } from "./take_back.ts";

const ALL = 2 ** 31;

/** The part of a garbage collection that concerns external chunks. See `ExternalSweep`. */
export function sweep(
  parts: ThinParts,
  ...[isLive, rowsMax, isErasing]: Parameters<ExternalSweep>
): ReturnType<ExternalSweep> {
  const { db, rows } = parts;
  const sources = (sql: string) => Iterator.from(rowsOf<{ id: Uint8Array; file: number }>(db, sql));
  const dead = sources(
    "SELECT id, -pack AS file FROM chunk WHERE pack < 0 UNION ALL SELECT id, file FROM thin_spare",
  )
    .filter(({ id }) => !isLive(id)).take(rowsMax).toArray();
  const removeSpare = db.prepare("DELETE FROM thin_spare WHERE id = ? AND file = ?");
  const removeChunk = db.prepare("DELETE FROM chunk WHERE id = ? AND pack < 0");
  renewPins(parts);
  // These were taken back for a write or a copy that no longer exists. The folder's next scan frees them again.
  const doubled = sources("SELECT id, file FROM thin_spare").filter(({ id }) =>
    rows.isStored(id) && !rows.isPinned(id)
  );
  const files = new Set([...dead, ...doubled].map(({ file }) => file));
  transaction(db, () => {
    for (const { id, file } of dead) {
      removeSpare.run(id, file);
      removeChunk.run(id);
    }
    for (const file of files) rows.uncover(file);
  });
  return { isMore: dead.length === rowsMax, isErased: removeExpired(parts, isErasing) };
}

/** Removes the old versions that history no longer needs. Returns false if unneeded bytes had to stay. */
function removeExpired(parts: ThinParts, isErasing: boolean): boolean {
  const { rows, external, makeDurable } = parts;
  let isErased = true;
  // A power cut must not bring back a version whose file is gone.
  makeDurable();
  for (const root of [OWN_ROOT, ...rows.roots().map(({ number }) => number)]) {
    for (const file of rows.filesBelow(root, KEPT_DIRECTORY, ALL)) {
      const isReleased = () => {
        releaseKept(parts, file).toArray();
        return rows.file(file.number) === undefined;
      };
      if (isReleased()) continue;
      const needed = rows.externalChunksOf(file.number);
      if (needed.length > 0) {
        // The rest of a file that is needed only in part may be purged contents.
        const size = isErasing && file.covered === 0 && statIfThere(external.pathOf(file))?.size;
        if (!size || size <= bytesIn(needed)) continue;
        ignoreErrnoSync(["ENOSPC"], () => storeChunks(parts, needed).toArray());
      }
      if (!isReleased()) isErased = false;
    }
  }
  return isErased;
}
