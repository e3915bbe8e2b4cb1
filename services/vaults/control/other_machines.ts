import { signingKey } from "../../../lib/signing/mod.ts";
import type { Backup } from "../backup/backup.ts";

/** For a vault that was just added: what follows if another machine still uses it. In a mesh, syncing is no surprise. */
export async function otherMachineWarnings(backup: Backup, takesOver = false): Promise<string[]> {
  const { access, file: { memory: { head } } } = backup;
  if (head === undefined || access.members() || head.source && !takesOver) return [];
  const ownKeys = (await access.secrets()).map((secret) => signingKey(secret).publicKey.toHex());
  if (head.readers.every((key) => ownKeys.includes(key))) return [];
  return [
    takesOver
      ? "This machine continues the backup. If the other machine still exists, it stops writing to this vault. " +
        "Its notifications were local settings: set them again here"
      : "Another machine has used this vault. If it still does, the two will sync: edits and deletions here also change its files. " +
        "If you only meant to try a restore, run lux9 vault rm here before you change anything",
  ];
}
