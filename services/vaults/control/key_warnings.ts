/** The warnings of `vault add` about who can open the vault afterwards. */
import { shellWord } from "../../../lib/text/shell_word.ts";
import type { Backup } from "../backup/backup.ts";
import type { Head } from "../head/mod.ts";
import { isRetiredPaper } from "../home_paper.ts";

/** `former` is the vault's head from before the command, if this node could read it. */
export async function keyWarnings(backup: Backup, former: Head | undefined): Promise<string[]> {
  const { volume, memory: { head } } = backup.file;
  if (head === undefined) return [];
  const command = `lux9 vault add ${shellWord(volume)} ${shellWord(backup.name)}`;
  const warnings: string[] = [];
  const hasLostReaders = former?.readers.some((key) => !head.readers.includes(key));
  if (hasLostReaders && former?.paper !== head.paper && !head.isShared) {
    warnings.push(
      "The paper key has changed, so the other machines that used this backup can no longer open it. " +
        `On each one that you still trust, enter the new key into: ${command} --key -`,
    );
  }
  if (await isRetiredPaper(backup.host.folder, head.paper)) {
    warnings.push(
      "This backup uses a paper key that was replaced earlier. If that key was seen or a machine was stolen, others may " +
        `read what is stored from now on. Enter a key that you have never replaced into ${command} --key - --new-key, ` +
        `or get a new one with ${command} --new-key`,
    );
  }
  return warnings;
}
