import { NineError } from "../../../os/mod.ts";
import type { Head } from "./head.ts";

/** Throws if a machine without one of `ownKeys` backs up a folder to the vault (docs/design/vaults.md#backup-folders). */
export function checkNoOtherSource({ source }: Pick<Head, "source">, ownKeys: readonly string[]): void {
  if (source === undefined || ownKeys.includes(source.key)) return;
  throw new NineError(
    "EPERM",
    `Another machine, ${source.node}, backs up a folder to this vault, and only that one may change the backup. ` +
      "To get the files, use lux9 vault restore with --to. If that machine is gone for good, pass --take-over. " +
      "To sync the two through the vault, first run lux9 vault add VOLUME VAULT --two-way there",
  );
}
