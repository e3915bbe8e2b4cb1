/** The warning about the snapshots of a volume with a thin folder. */
export const THIN_SNAPSHOTS: string =
  "Files above 1 MiB are only in the thin folder. If you overwrite or delete one there, " +
  "snapshots lose it too, unless a peer or vault has it";
