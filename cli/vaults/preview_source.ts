import { existsSync, readdirSync, realpathSync } from "node:fs";
import { parse } from "yaml";
import { ignoreErrno, ignoreErrnoSync } from "../../os/mod.ts";
import { refuse, would } from "../base/command_line/dry_run.ts";
import { Exit } from "../base/exit.ts";
import { amountOf } from "../../services/jobs/folders/sync_folder.ts";
import { homeOf } from "../base/home.ts";
import { printJson } from "../base/output.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import { announceVaultLosses, vaultArgument } from "../../services/jobs/vaults/client.ts";
import {
  findSource,
  type Known,
  knownOf,
  type SourceOptions,
} from "../../services/jobs/vaults/find_source.ts";
import { decideIgnored } from "../../services/jobs/vaults/decide_ignored.ts";
import { linksOutsideTexts } from "../../services/jobs/vaults/report_source.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";
import type { BackupOptions } from "../../services/jobs/vaults/back_up.ts";
import { checkMounted, checkOtherDisk, checkParent } from "../../services/vaults/backup/vault_disk.ts";
import { type BackupFile, readBackup } from "../../services/vaults/backup_file.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

/** `lux9 vault add FOLDER VAULT --dry-run`. It does not touch the vault. */
export async function previewSource(
  what: string,
  vault: string,
  options: BackupOptions & ConnectOptions,
): Promise<void> {
  const { path } = vaultArgument(vault);
  const known = await knownAt(what, options);
  const source = findSource(TERMINAL, what, path, options, known);
  const { named, isNew } = decideIgnored(TERMINAL, source, options, known);
  if (named === undefined) throw new Exit("usage", "--dry-run is for --new-key, or for a folder");
  const { folder, survey } = named;
  // Only the node can tell a folder's name without a slash from that of a member.
  if (path !== undefined && vault.includes("/")) {
    // A vault that has the volume already is not begun, so its disk is not checked.
    const mayHaveVolume = (!isNew || options.takeOver) &&
      namesIn(path).some((name) => name.startsWith("lux9-"));
    if (!mayHaveVolume) {
      await checkMounted(path, known.home === undefined ? [] : await backupsIn(known.home));
      if (!options.sameDisk) await checkOtherDisk(path, [folder]);
    }
    await checkParent(path);
  }
  const effects = [
    `back up ${folder} to ${vault}: ${amountOf(survey)}`,
    ...survey.leftOut.map(({ path, reason }) => `leave out ${path} (${reason})`),
    ...linksOutsideTexts(survey).map((text) => `leave out ${text}`),
  ];
  if (options.json) printJson({ dryRun: true, would: effects, folder, ...survey });
  else would(effects);
}

async function backupsIn(home: string): Promise<BackupFile[]> {
  const links = `${home}/vaults/links`;
  // The node reports a damaged record, and does not use its vault.
  const reads = namesIn(links).map((name) =>
    ignoreErrno(["ENOENT", "EINVAL"], readBackup(`${links}/${name}`))
  );
  return (await Promise.all(reads)).flatMap((file) => file && !file.isRemoved ? [file] : []);
}

function namesIn(folder: string): string[] {
  return ignoreErrnoSync(["ENOENT"], () => readdirSync(folder)) ?? [];
}

/** `lux9 vault add --new-key --dry-run` */
export async function previewNewKey(
  what: string,
  vault: string,
  options: SourceOptions & ConnectOptions,
): Promise<void> {
  const { path } = vaultArgument(vault);
  await using tree = await connectToNode(options);
  const { volume, isNew, named } = findSource(TERMINAL, what, path, options, await knownOf(tree));
  if (isNew) refuse(`${named!.folder} has no vault yet`);
  await volumeOf(tree, volume);
  await announceVaultLosses(TERMINAL, tree, { kind: "new-key", volume, vault });
  would(
    [`replace the paper key of ${volume} in ${vault}, and use the new key for later vaults`],
    options.json,
  );
}

/** A dry run starts no node, which would sync. A home without folders needs none, as before its first backup. */
async function knownAt(what: string, options: ConnectOptions): Promise<Known> {
  try {
    await using tree = await connectToNode(options);
    return await knownOf(tree, what);
  } catch (thrown) {
    if (!(thrown instanceof Exit) || options.addr !== undefined) throw thrown;
    const home = homeOf(options.home);
    const text = ignoreErrnoSync(["ENOENT"], () => Deno.readTextFileSync(`${home}/lux9.yaml`));
    if (parse(text ?? "")?.folders?.length > 0) throw thrown;
    return { home: existsSync(home) ? realpathSync(home) : home, folders: [], volumes: [] };
  }
}
