import { ignoreErrnoSync, removeQuietly } from "../../../../os/mod.ts";
import { sendNotesFile } from "../index_files.ts";
import type { Base, BaseIndex } from "./base_index.ts";

/** A change that is about to be sent, with the base that it will give. A removal has none, and neither has a rename. */
export interface SendNote {
  readonly path: string;
  readonly base?: Base;
  /** `path` is the new name of a file or directory, whose bases move there. */
  readonly isRename?: boolean;
  /** The change writes into the tree's file, so a crash can leave a part of it. */
  readonly isPatch?: boolean;
}

let bootId: string | undefined;

/** Adds a line to the file of the sends since the index's last commit. It is never synced to disk. */
export function appendSendNotes(index: BaseIndex, notes: readonly SendNote[]): void {
  try {
    const line = `\n${prefixOf(index)}${JSON.stringify(notes)}`;
    Deno.writeTextFileSync(sendNotesFile(index.file), line, { append: true, mode: 0o600 });
  } catch {
    // A full disk must not stop a removal, and the notes matter only after a crash.
  }
}

export function readSendNotes(index: BaseIndex): SendNote[] {
  const text = ignoreErrnoSync(["ENOENT"], () => Deno.readTextFileSync(sendNotesFile(index.file)));
  if (text === undefined) return [];
  const prefix = prefixOf(index);
  return text.split("\n").flatMap((line) => line.startsWith(prefix) ? parsed(line.slice(prefix.length)) : []);
}

export function removeSendNotes(index: BaseIndex): void {
  removeQuietly(sendNotesFile(index.file));
}

/** Notes hold for one commit and one boot. After a power cut, a folder's file that fell back would look like an edit. */
function prefixOf(index: BaseIndex): string {
  bootId ??= Deno.readTextFileSync("/proc/sys/kernel/random/boot_id").trim();
  return `${bootId} ${index.meta("position") ?? ""} `;
}

function parsed(line: string): SendNote[] {
  try {
    return (JSON.parse(line) as SendNote[]).filter(({ path, base }) =>
      [path, ...base ? [base.folder.mtime, base.tree.mtime] : []].every((text) => typeof text === "string")
    );
  } catch {
    // The line was cut short or damaged. Its files keep their old bases.
    return [];
  }
}
