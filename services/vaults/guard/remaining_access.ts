import { shellWord } from "../../../lib/text/shell_word.ts";
import type { Backup } from "../backup/backup.ts";
import type { VaultsHost } from "../vaults_host.ts";
import type { Loss } from "./changes.ts";

/**
 * Warns of the backups that stay open to a member that this line of `/mesh/ctl` removes. Those of unshared volumes trust
 * any writer that knows the paper key's recipient, so only a new key shuts the member out.
 */
export function remainingAccess(
  [verb, ...words]: readonly string[],
  host: VaultsHost,
  backups: readonly Backup[],
): Loss[] {
  if (verb !== "revoke" && verb !== "invite") return [];
  const member = host.mesh()?.kept.members.find(({ name }) =>
    verb === "revoke" ? words[0] === name : words.includes(`replaces=${name}`)
  );
  if (member === undefined) return [];
  const readable = backups.filter(({ file, access }) =>
    !file.isRemoved && access.members() === undefined && file.memory.head?.readers.includes(member.key)
  );
  return readable.map(({ name, file: { volume } }) => ({
    text:
      `${member.name} can still read and change the backup of the unshared volume ${volume} in ${name}. ` +
      `To shut it out: lux9 vault add ${shellWord(volume)} ${shellWord(name)} --new-key`,
    isRefused: false,
  }));
}
