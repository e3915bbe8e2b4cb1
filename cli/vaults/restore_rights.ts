/** The handling of owners and ACLs in the restore of one point, and its warnings. */
import { volumeFolder } from "../../node/home/mod.ts";
import { isPresent } from "../../os/mod.ts";
import type { Trust } from "../../services/vaults/archive/restored_entry.ts";
import { saveRights } from "../../services/vaults/archive/save_rights.ts";
import type { Extracted } from "../../services/vaults/points/mod.ts";
import { homeOf } from "../base/home.ts";
import { counted } from "../../lib/text/counted.ts";
import type { ConnectOptions } from "../base/connect.ts";
import type { Entries } from "../../services/vaults/archive/parts.ts";

export function rightsWarnings({ unknownRights, hasKeptTop }: Extracted, folder: string): string[] {
  return [
    unknownRights > 0 &&
    `This point does not record the original owners and ACLs of ${counted(unknownRights, "name")}. ` +
      "To be safe, their groups got no more access than other users",
    hasKeptTop &&
    `${folder} has other files too, so it did not get the owner, mode and ACLs of the backed-up folder`,
  ].filter((line) => typeof line === "string");
}

/** Keeps the rights beside a new volume, for the folder that will get its files. Returns warnings. */
export async function rightsForVolume(
  volume: string,
  entries: Entries,
  trust: Trust,
  { home, addr }: ConnectOptions,
): Promise<string[]> {
  const folder = volumeFolder(homeOf(home), volume);
  if (addr !== undefined || !isPresent(folder)) {
    return [
      "The new volume does not have the owners and ACLs of a backed-up folder: --to FOLDER restores them",
    ];
  }
  return await saveRights([Iterator.from(entries).map(([path, entry]) => ({ path, entry }))], trust, folder);
}
