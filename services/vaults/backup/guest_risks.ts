import { shellWord } from "../../../lib/text/shell_word.ts";
import { accessTo } from "../../../mesh/membership/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import { paperName } from "../head/mod.ts";
import { nameOf, shareOf } from "../locations.ts";
import type { VaultRisk } from "../vault_row.ts";
import type { VaultsHost } from "../vaults_host.ts";

/** The ways in which a guest controls this backup, or could take control of it. */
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
        `so your paper may not open it. To use your own key, enter it into ${add} --key -. ` +
        "Or make a new one with --new-key. Both keep all restore points",
      command: `${add} --key -`,
    });
  }
  const share = shareOf(mesh, volume);
  if (!mesh || !share || !("node" in place)) return risks;
  const guests = mesh.kept.members.filter((member) => member.only && accessTo(share, member) === "write");
  if (guests.length > 0 && mesh.about(place.node)?.abilities?.includes("guests-read") === false) {
    risks.push({
      kind: "unprotected",
      text: `It is unprotected: ${vault} runs an older lux9, which lets the guest ` +
        `${
          guests.map(({ name }) => name).join(" or ")
        } change or delete this backup. Upgrade lux9 on ${vault}`,
      command: "lux9 mesh peers",
    });
  }
  return risks;
}
