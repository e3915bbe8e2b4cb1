/** The rules for the machine that backs up a folder to a vault (docs/design/vaults.md#backup-folders). They are pure. */
import { NineError } from "../../../os/mod.ts";
import type { Head } from "./head.ts";
import { type Memory, regression } from "./memory.ts";

/** Throws if a machine without one of `ownKeys` backs up a folder to the vault. */
export function checkNoOtherSource({ source }: Pick<Head, "source">, ownKeys: readonly string[]): void {
  if (source === undefined || ownKeys.includes(source.key)) return;
  throw new NineError(
    "EPERM",
    `Another machine, ${source.node}, backs up a folder to this vault, and only that one may change the backup. ` +
      "To get the files, use lux9 vault restore with --to. If that machine is gone for good, pass --take-over. " +
      "To sync the two through the vault, first run lux9 vault add VOLUME VAULT --two-way there",
  );
}

/**
 * The name of the machine that has taken this node's backup over, "" if it has left no name, or undefined if none has.
 * `head` is the vault's present head, and `by` its signer.
 */
export function takenOverBy(
  { head, by }: { head: Head; by: string },
  memory: Pick<Memory, "head" | "wasSource" | "takenOverBy">,
  ownKeys: readonly string[],
): string | undefined {
  const isOwn = (one: Head | undefined) => one?.source !== undefined && ownKeys.includes(one.source.key);
  if (isOwn(head)) return undefined;
  if (memory.takenOverBy !== undefined) return memory.takenOverBy;
  const seen = memory.head;
  // An old head may have the mark of the machine from which this one has taken over.
  if (!isOwn(seen) || regression(head, seen) !== undefined) return undefined;
  if (head.source) return head.source.node;
  // Up to format 3, a writer may have dropped the mark without knowing it. From format 4 on, only --take-over ends it.
  return memory.wasSource && seen!.format >= 4 && !ownKeys.includes(by) ? "" : undefined;
}

/** `machine` is the result of `takenOverBy`. */
export function takenOverText(machine: string): string {
  return `Another machine${
    machine && `, ${machine},`
  } has taken over this backup, so this one no longer writes to it. ` +
    "To take it back, run lux9 vault add FOLDER VAULT --take-over. To leave it to the other machine, run lux9 vault rm FOLDER VAULT";
}
