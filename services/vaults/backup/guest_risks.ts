import { shellWord } from "../../../lib/text/shell_word.ts";
import type { BackupFile } from "../backup_file.ts";
import { paperName } from "../head/mod.ts";
import { nameOf } from "../locations.ts";
import type { VaultRisk } from "../vault_row.ts";
import type { VaultsHost } from "../vaults_host.ts";

/** A warning if the vault has a paper key that a guest may have set. */
export function guestRisks(host: VaultsHost, { volume, place, memory }: BackupFile): VaultRisk[] {
  const mesh = host.mesh();
  if (mesh?.kept.self?.only) return [];
  const vault = nameOf(host, place);
  const risks: VaultRisk[] = [];
  if (memory.head && memory.paperSuspects?.length) {
    const names = memory.paperSuspects.map((key) => mesh?.nameOf(key) ?? key.slice(0, 8)).join(" or ");
    const add = `lux9 vault add ${shellWord(volume)} ${shellWord(vault)}`;
    risks.push({
      kind: "guest-key",
      text: `The guest ${names} may have set its paper key ${paperName(memory.head.paper)}, ` +
        `so your paper may not open it. To use your own key, enter it into ${add} --key - --new-key. ` +
        "Or make a new one with --new-key alone. Both keep all restore points",
      command: `${add} --key - --new-key`,
    });
  }
  return risks;
}
