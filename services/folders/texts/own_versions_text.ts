import type { FolderRow } from "../settings.ts";

/** A folder that only receives never sends its conflict files, so the volume's list of conflicts lacks them. Undefined if it has none. */
export function ownVersionsText({ folder, direction, unsynced }: FolderRow): string | undefined {
  const paths = unsynced.first.map(({ path }) => path).filter((path) => path.includes(".conflict-"));
  if (direction !== "receive-only" || paths.length === 0) return undefined;
  return `${folder} only receives, so your own versions stay beside the shared files, on this machine alone: ${
    paths.join(", ")
  }. Move or delete them there`;
}
