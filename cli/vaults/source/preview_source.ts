import { existsSync, realpathSync } from "node:fs";
import { parse } from "yaml";
import { unlessSync } from "../../../os/mod.ts";
import { would } from "../../command_line/dry_run.ts";
import { Exit } from "../../exit.ts";
import { amountOf } from "../../folders/sync_folder.ts";
import { homeOf } from "../../home.ts";
import { printJson } from "../../output.ts";
import { reach, type Where } from "../../reach.ts";
import { vaultArgument } from "../client.ts";
import { findSource, type Known, knownOf, type SourceOptions } from "./find_source.ts";

/** `lux9 vault add FOLDER VAULT --dry-run`. It does not touch the vault. */
export async function previewSource(
  what: string,
  vault: string,
  options: SourceOptions & Where,
): Promise<void> {
  const { named } = findSource(what, vaultArgument(vault).path, options, await knownAt(options));
  if (named === undefined) throw new Exit("usage", "--dry-run is for --new-key, or for a folder");
  const { folder, survey } = named;
  const effects = [
    `back up ${folder} to ${vault}: ${amountOf(survey)}`,
    ...survey.leftOut.map(({ path, reason }) => `leave out ${path} (${reason})`),
  ];
  if (options.json) printJson({ dryRun: true, would: effects, folder, ...survey });
  else would(effects);
}

/** A dry run starts no node, which would sync. A home without folders needs none, as before its first backup. */
async function knownAt(where: Where): Promise<Known> {
  try {
    await using tree = await reach(where);
    return await knownOf(tree);
  } catch (thrown) {
    if (!(thrown instanceof Exit) || where.addr !== undefined) throw thrown;
    const home = homeOf(where.home);
    const text = unlessSync(["ENOENT"], () => Deno.readTextFileSync(`${home}/lux9.yaml`));
    if (parse(text ?? "")?.folders?.length > 0) throw thrown;
    return { home: existsSync(home) ? realpathSync(home) : home, folders: [], volumes: [] };
  }
}
