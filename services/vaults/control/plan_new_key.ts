/** The checks that come before a paper key is replaced or a new one is printed, since the old sheet then opens nothing. */
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { signingKey } from "../../../lib/signing/mod.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import { peekSignedHead } from "../peek_head.ts";
import type { VaultStore } from "../store/mod.ts";
import type { VaultParts } from "./vault_parts.ts";

/** Each name costs a download. */
const NAMED_MAX = 10;

/** Volumes in a vault that this node does not back up there. It can read the names of only some. */
export interface OtherVolumes {
  readonly count: number;
  readonly names: readonly string[];
}

/** Whether the node uses the vault, or can open it, while `paperKey` cannot. Using that key would then replace the vault's. */
export async function isOtherKey(
  vaults: VaultParts,
  file: BackupFile,
  paperKey: string,
  signal: AbortSignal,
): Promise<boolean> {
  const secrets = await vaults.backups.accessTo(file).secrets();
  const own = await peekSignedHead(vaults.host, file, { secrets }, signal);
  const entered = await peekSignedHead(vaults.host, file, { paperKey }, signal);
  // If another machine has replaced the key, this node opens only the head before that.
  if (entered) return own !== undefined && entered.head.serial < own.head.serial;
  const known = vaults.backups.get(file)?.file;
  // An update rebuilds a damaged vault from the head that the node remembers.
  const head = own?.head ?? (known?.isRemoved ? undefined : known?.memory.head);
  const { paperRecipient }: typeof import("../format/mod.ts") = await import(
    import.meta.resolve("../format/mod.ts")
  );
  return head !== undefined && head.paper !== await paperRecipient(paperKey);
}

/** A node that has never used a vault needs the old key, unless it can open the head and trusts the head's signer. */
export async function checkMayReplaceKey(
  vaults: VaultParts,
  file: BackupFile,
  signal: AbortSignal,
): Promise<void> {
  const access = vaults.backups.accessTo(file);
  const secrets = await access.secrets();
  const opened = await peekSignedHead(vaults.host, file, { secrets }, signal);
  const ownKeys = secrets.map((secret) => signingKey(secret).publicKey.toHex());
  if (opened && [...ownKeys, ...access.members()?.writers ?? []].includes(opened.by)) return;
  const add = `lux9 vault add ${shellWord(file.volume)} ${shellWord(access.backup.name)}`;
  throw new NineError(
    "EACCES",
    `No new key was made: this node has not used the vault before, and needs the old paper key first. Run ${add} --key -, and then --new-key again`,
  );
}

export async function otherVolumesIn(
  vaults: VaultParts,
  store: VaultStore,
  file: BackupFile,
  signal: AbortSignal,
): Promise<OtherVolumes> {
  const { place } = file;
  const folders = await ignoreErrno(["ENOENT"], orAborted(store.folders(), signal)) ?? [];
  const others = folders.filter((folder) => {
    const backup = vaults.backups.get({ place, folder });
    return folder !== file.folder && (backup === undefined || backup.file.isRemoved);
  });
  const secrets = await vaults.backups.accessTo(file).secrets();
  const names: string[] = [];
  for (const folder of others.slice(0, NAMED_MAX)) {
    // Damage to another volume must not keep this one from getting a new key.
    const opened = await peekSignedHead(vaults.host, { place, folder }, { secrets }, signal).catch(() =>
      undefined
    );
    if (opened) names.push(opened.head.name);
  }
  return { count: others.length, names };
}
