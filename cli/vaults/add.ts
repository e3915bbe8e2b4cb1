import { Option } from "commander";
import type { Command } from "../command_line/command.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { note, plural, print, printJson, shellWord, visible, warn } from "../output.ts";
import { type WhereAndJson, withWhere } from "../reach.ts";
import {
  announceVaultLosses,
  askVaults,
  loadFormat,
  readPaperKey,
  vaultArgument,
  vaultsOf,
} from "./client.ts";
import { reportSynced } from "./list.ts";
import type { VaultPlan } from "../../services/vaults/mod.ts";
import { refuse, would } from "../command_line/dry_run.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";
import { type BucketOptions, vaultWithSettings, withBucket } from "./bucket_options.ts";
import { THIN_HELP, thinOption } from "../folders/thin.ts";
import type { Tree } from "../../9p/mod.ts";
import type { Source, SourceOptions } from "./source/mod.ts";
import { Exit } from "../exit.ts";
import { checkCompression } from "./upgrade.ts";

interface Options extends WhereAndJson, BucketOptions, SourceOptions {
  key?: string;
  newKey?: boolean;
  withoutMesh?: boolean;
  renewLocks?: boolean;
  compress?: boolean;
}

const loadSpace = (): Promise<typeof import("../folders/check_space.ts")> =>
  import(import.meta.resolve("../folders/check_space.ts"));

/** Loaded late, as the code for folders would slow the start of every other vault command. */
const loadSource = (): Promise<typeof import("./source/mod.ts")> =>
  import(import.meta.resolve("./source/mod.ts"));

const KEEP_BOTH_KEYS =
  "The vault may not have the new paper key. Keep the old paper too: lux9 vault check shows which key opens it";

export function defineAdd(command: Command): void {
  withBucket(withWhere(command))
    .argument("<volume>", "the volume to store, or a folder of this machine, written with a slash")
    .argument("<vault>", "a folder, s3://BUCKET/PREFIX, or a node with the role vault")
    .option("--key <file>", "use this paper key, also to open a vault that another home made; - asks for it")
    .addOption(new Option("--new-key", "make a new paper key, which replaces the vault's").conflicts("key"))
    .option("--compress", "compress new contents in an existing vault too")
    .option("--no-compress", "stop compressing, so that sizes reveal less")
    .option("--single-writer", "accept a bucket without conditional writes, to which no other node may write")
    .option("--renew-locks", "keep renewing a bucket's Object Lock, which otherwise runs out")
    .option("--no-renew-locks", "stop renewing it")
    .option("--without-mesh", "keep using the vault of a mesh that no longer exists")
    .addOption(thinOption("for a folder: "))
    .option(
      "--exclude <pattern>",
      "for a folder: leave out a path, or names as in .gitignore (repeatable)",
      (pattern: string, all: string[] = []) => [...all, pattern],
    )
    .option("--exclude-caches", "for a folder: leave out directories with a CACHEDIR.TAG")
    .option("--two-way", "let other machines change the folder through its vaults")
    .option("--no-two-way", "let only this machine change it (default for a new folder)")
    .option("--take-over", "continue the backup of a machine that is gone")
    .option("--json", "as JSON")
    .option(
      "--dry-run",
      "show the files that would be backed up and left out, or the key that would be replaced",
    )
    .details(`
The first vault of a home prints a paper key, and later ones use the same. The command waits for the first upload; after
^C a running node goes on with it. From then on the node stores each change within seconds. The other nodes that have a
shared volume use a vault node by themselves.
A folder that is not synced yet gets a new volume, which is shared with nobody. No other machine can change it or its backup,
and deletions need no confirmation. It may contain synced folders. The exclusions are kept in lux9.yaml.
A bucket's keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and the node keeps them.

${THIN_HELP}

Examples:
  lux9 vault add data /media/usb/backup
  lux9 vault add ~/Documents /media/usb/backup
  lux9 vault add ~ /media/usb --exclude '*.iso' --exclude-caches --dry-run
  lux9 vault add photos attic
  lux9 vault add photos s3://backups/home --endpoint https://s3.example.org
  lux9 vault add photos attic --new-key`)
    .action(add);
}

async function add(what: string, name: string, options: Options): Promise<void> {
  const { key, newKey, renewLocks, compress, json, dryRun } = options;
  if (renewLocks !== undefined && !name.startsWith("s3://")) {
    throw new Exit("usage", "--renew-locks and --no-renew-locks are for a vault named s3://BUCKET/PREFIX");
  }
  const { findSource, knownOf, previewSource, withVolume } = await loadSource();
  if (dryRun && !newKey) return await previewSource(what, name, options);
  const given = key === undefined ? undefined : await readPaperKey(key);
  const { path } = vaultArgument(name);
  const withSettings = dryRun ? undefined : vaultWithSettings(name, options);
  await withNode(options, async (tree) => {
    const source = findSource(what, path, options, await knownOf(tree));
    const { volume } = source;
    if (dryRun) {
      if (source.isNew) refuse(`${source.named!.folder} has no vault yet`);
      await volumeOf(tree, volume);
      await announceVaultLosses(tree, { kind: "new-key", volume, vault: name });
      return would(
        [`replace the paper key of ${volume} in ${name}, and use the new key for later vaults`],
        json,
      );
    }
    await withVolume(tree, source, {
      vault: path,
      compress,
      json,
      async plan() {
        const plan = await askVaults<VaultPlan>(tree, {
          do: "plan",
          volume,
          vault: withSettings,
          isNewKey: newKey,
        });
        if (source.entry && !plan.takesSource) {
          throw new Exit(
            "failed",
            "The node runs a version without backup folders: restart it with lux9 down && lux9 up --detach",
          );
        }
        if (plan.isEmpty && path !== undefined) {
          await (await loadSpace()).checkSpace(tree, { volume, vault: path, compresses: compress });
        }
        return plan;
      },
      add: (source, plan) => addPlanned(tree, { source, name, plan, given }, options),
    });
  });
}

/** `given` is the paper key that the user has entered. */
async function addPlanned(
  tree: Tree,
  { source, name, plan, given }: { source: Source; name: string; plan: VaultPlan; given?: string },
  { newKey, withoutMesh, renewLocks, compress, takeOver, twoWay, json }: Options,
): Promise<void> {
  const { addWithSource, reportSource } = await loadSource();
  const { volume, named } = source;
  const { needsKey, others } = plan;
  const vault = vaultArgument(name);
  if (newKey) await announceVaultLosses(tree, { kind: "new-key", volume, vault: name });
  const { newPaperKey, paperRecipient } = await loadFormat();
  const made = newKey || needsKey && given === undefined ? await newPaperKey() : undefined;
  const recipient = (made ?? given) && await paperRecipient((made ?? given)!);
  // Before anything is sealed for the key, so that no failure can lose it.
  if (json) printJson({ volume, vault: name, paperKey: made, folder: named?.folder, ...named?.survey });
  else if (made) {
    print("Paper key, to write down and keep away from this machine and the vault. It is not shown again:");
    print(`  ${made}\n`);
  }
  const row = await addWithSource(tree, source, {
    do: "add",
    volume,
    vault,
    recipient,
    paperKey: given,
    isWithoutMesh: withoutMesh,
    compresses: compress,
    takesOver: takeOver,
    isTwoWay: twoWay,
    renewsLocks: renewLocks,
  }).catch((thrown) => {
    if (newKey) warn(KEEP_BOTH_KEYS);
    throw thrown;
  });
  if (others?.count) warn(visible(otherVolumesText(others, name)));
  for (const other of newKey ? (await vaultsOf(tree)).vaults : []) {
    if (other.paperKey === undefined || other.paperKey === row.paperKey) continue;
    const command = `lux9 vault add ${shellWord(other.volume)} ${shellWord(other.vault)} --key -`;
    warn(
      visible(
        `${other.volume} in ${other.vault} still opens only with the paper key ${other.paperKey}. To give it the new one: ${command}`,
      ),
    );
  }
  if (row.sameDisk) warn(visible(`${row.vault}: ${row.sameDisk}`));
  if (row.upgrade) note(visible(row.upgrade));
  try {
    reportSynced([row], { isQuiet: json });
  } catch (thrown) {
    await reportSource(tree, source, { isComplete: false, json });
    throw thrown;
  }
  const mayBeUnseen = row.isGuest || row.risks?.some(({ kind }) => kind === "guest-key");
  if (!json && !made && !given && !mayBeUnseen) {
    print(`It opens with the paper key ${visible(row.paperKey!)}, which was printed earlier`);
  } else if (!json && made) print(`lux9 vault ls calls this paper key ${visible(row.paperKey!)}`);
  await reportSource(tree, source, { isComplete: true, json });
  checkCompression(row, compress);
  if (renewLocks && !row.objectLock?.isRenewed) {
    throw new Exit("failed", "The node runs a version that renews no locks: upgrade and restart it");
  }
}

function otherVolumesText({ count, names }: NonNullable<VaultPlan["others"]>, vault: string): string {
  const named = names.length === 0 ? "" : ` (${names.length < count ? "including " : ""}${names.join(", ")})`;
  return `Keep the old paper: the new key does not open ${
    plural(count, "other volume")
  } in ${vault}${named}, which this node does not back up there. ` +
    `lux9 vault history ${shellWord(vault)} lists what the old key still opens. ` +
    `On a node that backs up such a volume, give the new key to lux9 vault add VOLUME ${
      shellWord(vault)
    } --key -. ` +
    "If no such node is left, begin with lux9 vault restore and the old key";
}
