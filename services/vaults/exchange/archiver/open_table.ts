import { statSync } from "node:fs";
import { roomAt } from "../../../../state/disk/mod.ts";
import { DATABASE } from "../../../../state/volume/mod.ts";
import { ArchiveTable } from "../../archive/mod.ts";
import type { ArchiverOptions } from "./options.ts";

/** The room to leave on the disk, besides that for a table as large as the replica's database. */
const FREE_BYTES_MIN = 64 * 1024 * 1024;

/**
 * Opens this node's working copy of the archive. On disk, it saves the next update from downloading the archive again.
 * A full disk or a damaged file must not stop the backup, so the table is then kept in memory.
 */
export function openTable({ folder, work }: ArchiverOptions): ArchiveTable {
  try {
    const hasRoom = roomAt(folder).free >= FREE_BYTES_MIN + statSync(`${folder}/${DATABASE}`).size;
    return new ArchiveTable(hasRoom ? work : undefined);
  } catch {
    ArchiveTable.remove(work);
    return new ArchiveTable();
  }
}
