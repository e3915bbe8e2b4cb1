/**
 * Restores regular files to this machine pack by pack instead of file by file. A file's chunks lie in several packs, so going by
 * files would fetch each pack many times. Here a round fetches each once, and a Worker writes its chunks to their places.
 *
 * @module
 */
export { PackRestore } from "./pack_restore.ts";
export { PART_MODE, type PlainRights } from "./part_file.ts";
export type { PlannedFile } from "./plan_round.ts";
