import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import { announceVaultLosses, askVaults, loadFormat, vaultArgument, vaultsOf } from "./client.ts";
import { reportSynced, type Synced } from "./report_synced.ts";
import type { VaultPlan } from "../../vaults/mod.ts";
import type { Tree } from "../../../9p/mod.ts";
import { Exit } from "../../../os/mod.ts";
import type { PlainCopyOption } from "../folders/check_plain_copy.ts";
import { checkSpace } from "../folders/check_space.ts";
import { typedPath } from "../folders/typed_path.ts";
import type { FrontEnd } from "../front_end.ts";
import { addWithSource } from "./add_with_source.ts";
import { decideIgnored } from "./decide_ignored.ts";
import {
  findSource,
  knownOf,
  knownVolumeOf,
  type Source,
  type SourceOptions,
  unsyncedFolder,
} from "./find_source.ts";
import { reportSource } from "./report_source.ts";
import {
  findEarlierBackup,
  recordedExclusions,
  restoreEarlierBackup,
  type VaultAndKey,
  warnOfEarlierBackup,
  warnOfExcludedInVolume,
} from "./take_over.ts";
import { withVolume } from "./with_volume.ts";
import { counted } from "../../../lib/text/counted.ts";

const KEEP_BOTH_KEYS =
  "The vault may not have the new paper key. Keep the old paper too: lux9 vault check shows which key opens it";
const KEY_IN_DOUBT =
  "The vault may not have this paper key yet. Keep it, but if your next attempt shows another key, write that one down too";

export interface BackupOptions extends SourceOptions, PlainCopyOption {
  newKey?: boolean;
  sameDisk?: boolean;
  withoutMesh?: boolean;
  renewLocks?: boolean;
  compress?: boolean;
}

interface Backup {
  /** A volume, or a folder of this machine. */
  readonly what: string;
  /** The vault: a folder, a bucket or a node. */
  readonly name: string;
  /** Of a bucket. */
  readonly settings?: Record<string, unknown>;
  /** The paper key that the user has entered. */
  readonly given?: string;
  /** Gets a new paper key if the vault needs one, and returns the new key that the user has now. */
  handOverKey(paperKey: string | undefined, source: Source): string | undefined;
}

/** The job of `lux9 vault add`. It ends after the first upload. */
export async function backUp(
  ui: FrontEnd,
  tree: Tree,
  backup: Backup,
  options: BackupOptions,
): Promise<void> {
  const { compress, takeOver, json } = options;
  const vault = { ...vaultArgument(backup.name), settings: backup.settings };
  const where = { vault, paperKey: backup.given };
  const known = await knownOf(tree, backup.what);
  const folder = takeOver ? unsyncedFolder(backup.what, known) : undefined;
  const earlier = folder === undefined
    ? undefined
    : await findEarlierBackup(ui, tree, folder, where, options);
  const volume = takeOver ? knownVolumeOf(backup.what, known) : undefined;
  const inherited = volume === undefined
    ? earlier?.exclusions
    : await recordedExclusions(ui, tree, volume, where);
  const named = findSource(ui, backup.what, vault.path, { ...options, inherited }, known);
  const found = decideIgnored(ui, named, options, known);
  if (earlier) {
    const source = await restoreEarlierBackup(ui, tree, found, earlier, where, options);
    const plan = await planVault(ui, tree, source, where, options);
    return await addPlanned(ui, tree, { ...backup, source, plan }, options);
  }
  await withVolume(ui, tree, found, {
    vault: vault.path,
    compress,
    json,
    allowPlainCopy: options.allowPlainCopy,
    async plan() {
      const plan = await planVault(ui, tree, found, where, options);
      // The folder may have got a separate backup by an earlier command without --take-over.
      if (found.named && (plan.isEmpty || takeOver)) {
        await warnOfEarlierBackup(ui, tree, found, where, { isStored: !plan.isEmpty });
      }
      if (plan.isEmpty || takeOver) await warnOfExcludedInVolume(ui, tree, found);
      return plan;
    },
    add: (source, plan) => addPlanned(ui, tree, { ...backup, source, plan }, options),
  });
}

async function planVault(
  ui: FrontEnd,
  tree: Tree,
  { volume, entry }: Source,
  { vault, paperKey }: VaultAndKey,
  { newKey, sameDisk, compress }: BackupOptions,
): Promise<VaultPlan> {
  const plan = await askVaults<VaultPlan>(ui, tree, {
    do: "plan",
    volume,
    vault,
    isNewKey: newKey,
    paperKey,
    folder: entry?.folder,
    allowsSameDisk: sameDisk,
  });
  // A form has no --new-key, without which the node refuses the command.
  if (plan.replacesKey && ui.hasForms) {
    const question = `That is not the paper key of ${volume} in ${vault.name}. ` +
      "Replace the backup's key by this one? The old sheet will stop working";
    if (!ui.saysYes(visible(question))) throw new Exit("interrupted", "Nothing was changed");
  }
  if (plan.isEmpty && vault.path !== undefined) {
    await checkSpace(ui, tree, { volume, vault: vault.path, compresses: compress });
  }
  return plan;
}

async function addPlanned(
  ui: FrontEnd,
  tree: Tree,
  { source, what, name, plan, given, handOverKey }: Backup & { source: Source; plan: VaultPlan },
  { newKey, withoutMesh, renewLocks, compress, takeOver, twoWay, json }: BackupOptions,
): Promise<void> {
  const { volume } = source;
  const { needsKey, others } = plan;
  const vault = vaultArgument(name);
  const replacesKey = newKey || plan.replacesKey && ui.hasForms;
  if (newKey && given === undefined) {
    await announceVaultLosses(ui, tree, { kind: "new-key", volume, vault: name });
  }
  const { newPaperKey, paperRecipient } = await loadFormat();
  const isKeyDue = given === undefined && (newKey || needsKey);
  // Before anything is sealed for the key, so that no failure can lose it.
  const made = handOverKey(isKeyDue ? await newPaperKey() : undefined, source);
  const recipient = (made ?? given) && await paperRecipient((made ?? given)!);
  const row = await addWithSource(ui, tree, source, {
    do: "add",
    volume,
    vault,
    recipient,
    paperKey: given,
    replacesKey,
    named: source.named && { path: typedPath(what), folder: source.named.folder },
    isWithoutMesh: withoutMesh,
    compresses: compress,
    takesOver: takeOver,
    isTwoWay: twoWay,
    renewsLocks: renewLocks,
  }).catch((thrown) => {
    if (replacesKey) ui.warn(KEEP_BOTH_KEYS);
    else if (made) ui.warn(KEY_IN_DOUBT);
    throw thrown;
  });
  if (others?.count) ui.warn(visible(otherVolumesText(others, name)));
  for (const other of replacesKey ? (await vaultsOf(tree)).vaults : []) {
    if (other.paperKey === undefined || other.paperKey === row.paperKey) continue;
    const command = `lux9 vault add ${shellWord(other.volume)} ${shellWord(other.vault)} --key - --new-key`;
    ui.warn(
      visible(
        `${other.volume} in ${other.vault} still opens only with the paper key ${other.paperKey}. To give it the new one: ${command}`,
      ),
    );
  }
  if (row.sameDisk) ui.warn(visible(`${row.vault}: ${row.sameDisk}`));
  if (row.upgrade) ui.note(visible(row.upgrade));
  try {
    reportSynced(ui, [row], { isQuiet: json });
  } catch (thrown) {
    await reportSource(ui, tree, source, { vault: row.vault, isComplete: false, json });
    throw thrown;
  }
  const mayBeUnseen = row.isGuest || row.risks?.some(({ kind }) => kind === "guest-key");
  if (!json && !made && !given && !mayBeUnseen) {
    ui.print(
      `It opens with the paper key ${visible(row.paperKey!)}, which you saved or entered earlier`,
    );
  } else if (!json && made) {
    const name = visible(row.paperKey!);
    ui.print(
      ui.hasForms
        ? `Write ${name} on the sheet with your paper key. Later messages call the key by that name`
        : `lux9 vault ls calls this paper key ${name}`,
    );
  }
  await reportSource(ui, tree, source, { vault: row.vault, isComplete: true, json });
  checkCompression(row, compress);
  if (renewLocks && !row.objectLock?.isRenewed) {
    throw new Exit("failed", "The node runs a version that renews no locks: upgrade and restart it");
  }
}

function otherVolumesText({ count, names }: NonNullable<VaultPlan["others"]>, vault: string): string {
  const named = names.length === 0 ? "" : ` (${names.length < count ? "including " : ""}${names.join(", ")})`;
  return `Keep the old paper: the new key does not open ${
    counted(count, "other volume")
  } in ${vault}${named}, which this node does not back up there. ` +
    `lux9 vault history ${shellWord(vault)} lists what the old key still opens. ` +
    `On a node that backs up such a volume, give the new key to lux9 vault add VOLUME ${
      shellWord(vault)
    } --key - --new-key. ` +
    "If no such node is left, begin with lux9 vault restore and the old key";
}

/** Exits unless the vault follows `--compress` or `--no-compress`. */
function checkCompression(
  { compresses = false, upgrade }: Synced,
  isWanted: boolean | undefined,
): void {
  if (isWanted === undefined || isWanted === compresses) return;
  throw new Exit(
    "failed",
    upgrade
      ? "The vault cannot compress in its present format: run this again once it is upgraded"
      : "The vault's compression is unchanged: run this on a node that may change the volume, and runs this version",
  );
}
