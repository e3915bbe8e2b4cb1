import { existsSync, realpathSync } from "node:fs";
import { parse } from "yaml";
import { ignoreErrnoSync } from "../../os/mod.ts";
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
import { linksOutsideTexts } from "../../services/jobs/vaults/report_source.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

/** `lux9 vault add FOLDER VAULT --dry-run`. It does not touch the vault. */
export async function previewSource(
  what: string,
  vault: string,
  options: SourceOptions & ConnectOptions,
): Promise<void> {
  const { named } = findSource(TERMINAL, what, vaultArgument(vault).path, options, await knownAt(options));
  if (named === undefined) throw new Exit("usage", "--dry-run is for --new-key, or for a folder");
  const { folder, survey } = named;
  const effects = [
    `back up ${folder} to ${vault}: ${amountOf(survey)}`,
    ...survey.leftOut.map(({ path, reason }) => `leave out ${path} (${reason})`),
    ...linksOutsideTexts(survey).map((text) => `leave out ${text}`),
  ];
  if (options.json) printJson({ dryRun: true, would: effects, folder, ...survey });
  else would(effects);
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
async function knownAt(options: ConnectOptions): Promise<Known> {
  try {
    await using tree = await connectToNode(options);
    return await knownOf(tree);
  } catch (thrown) {
    if (!(thrown instanceof Exit) || options.addr !== undefined) throw thrown;
    const home = homeOf(options.home);
    const text = ignoreErrnoSync(["ENOENT"], () => Deno.readTextFileSync(`${home}/lux9.yaml`));
    if (parse(text ?? "")?.folders?.length > 0) throw thrown;
    return { home: existsSync(home) ? realpathSync(home) : home, folders: [], volumes: [] };
  }
}
