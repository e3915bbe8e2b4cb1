/** The words with which a folder's status explains what waits, and what the user can do about it. */
import { shellWord } from "../../../../lib/text/shell_word.ts";
import { childOf } from "../entry.ts";
import type { FolderSpec, Notes, Side } from "../types.ts";
import type { Backlog } from "./backlog.ts";

type Folder = Pick<FolderSpec, "folder" | "path" | "direction" | "isSingle">;

interface HeldDeletion {
  /** The side that still has the files. */
  readonly side: Side;
  readonly files: number;
  readonly mayBeClone: boolean;
  readonly isThin: boolean;
}

export function heldReason(folder: string, { side, files, mayBeClone, isThin }: HeldDeletion): string {
  const subject = files === 1 ? "1 file was" : `${files} files were`;
  const doubt = mayBeClone ? ", or its disk is a clone of the one that was synced" : "";
  const where = side === "tree" ? `in the folder${doubt}` : "in the volume";
  const advice = `lux9 folder confirm ${folder} deletes them ${side === "tree" ? "everywhere" : "here too"}`;
  const limit = isThin && side === "tree"
    ? ". The folder is thin, so files above 1 MiB come back only if another node or a vault has them"
    : "";
  return `${subject} deleted ${where}: ${advice}, lux9 folder revert brings them back${limit}`;
}

export function unconfirmedReason(
  spec: Folder,
  { question, paths, reason }: NonNullable<ReturnType<Backlog["unconfirmed"]>>,
): string {
  const names = paths.length > 1 ? `${paths[0]} and ${paths.length - 1} more` : paths[0];
  const command = `lux9 folder confirm ${shellWord(spec.folder)}`;
  switch (question) {
    case "replace unreadable":
      return `${names}: ${reason}. If the volume's version is lost, replace it with the folder's: ${command}`;
    case "replace database":
      return `Changes wait for databases that may be in use: ${names}. Close their programs, and then run ${command}`;
    case "accept rules":
      return `Another node has changed the ignore rules in ${names}. They do not apply here yet, as ignored files get no backup. ${reason}. To accept the rules: ${command}`;
    case "send ignored":
      return `Files that were ignored until now are not sent: ${names}. Name them in .lux9ignore, or send them with ${command}`;
    case "send deleted": {
      // The node writes nothing to a send-only folder.
      const discard = spec.direction === "send-only"
        ? "Delete them here"
        : `Delete them here with lux9 folder revert ${shellWord(spec.folder)}`;
      return `Files that were deleted or moved away in the volume are not sent: ${names}. ${discard}, or bring them back on all nodes with ${command}`;
    }
    case "accept damage":
      return `${names}: ${reason}. ${
        repairAdvice(spec, paths[0])
      }. To accept the present contents as an edit instead: ${command}`;
  }
}

export function problemsReason({ count, first: [first] }: Notes, thinAdvice: string | undefined): string {
  const advice = thinAdvice || first.lacksContents &&
      "If a file's contents are lost for good, lux9 restore FILE brings back its previous version, and lux9 rm with its path in the volume gives it up";
  const more = count > 1 ? `, and ${count - 1} more` : "";
  return `${first.path}: ${first.reason}${more}${advice ? `. ${advice}` : ""}`;
}

function repairAdvice({ folder, path: top, direction, isSingle }: Folder, path: string): string {
  if (direction !== "send-only") {
    return `To repair it from the volume, a peer or a vault: lux9 folder revert ${shellWord(folder)}`;
  }
  // The node writes nothing to a send-only folder.
  const sides = [top, folder].map((side) => shellWord(isSingle ? side : childOf(side, path)));
  return `To repair it: lux9 get ${sides.join(" ")}`;
}
