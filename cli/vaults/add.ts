import type { Command } from "../base/command_line/command.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { print, printJson } from "../base/output.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../base/connect.ts";
import { readPaperKey } from "./client.ts";
import type { BucketOptions } from "../../services/jobs/vaults/bucket_settings.ts";
import { plainCopyOption } from "../folders/plain_copy_option.ts";
import { vaultWithSettings, withBucket } from "./bucket_options.ts";
import { THIN_HELP, thinOption } from "../folders/thin.ts";
import { Exit } from "../base/exit.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";
import type { BackupOptions } from "../../services/jobs/vaults/back_up.ts";
import type { Source } from "../../services/jobs/vaults/find_source.ts";

interface Options extends ConnectAndJsonOptions, BucketOptions, BackupOptions {
  key?: string;
}

/** Loaded late, as the code for folders would slow the start of every other vault command. */
const loadJob = (): Promise<typeof import("../../services/jobs/vaults/back_up.ts")> =>
  import(import.meta.resolve("../../services/jobs/vaults/back_up.ts"));
const loadPreview = (): Promise<typeof import("./preview_source.ts")> =>
  import(import.meta.resolve("./preview_source.ts"));

export function defineAdd(command: Command): void {
  withConnectOptions(command)
    .argument("<source>", "the name of a volume, or a folder of this machine, written with a slash")
    .argument("<vault>", "a folder, s3://BUCKET/PREFIX, or a node with the role vault")
    .option("--json", "as JSON")
    .option(
      "--dry-run",
      "show the files that would be backed up and left out, or the key that would be replaced",
    )
    .optionsGroup("Options for a folder:")
    .option(
      "--exclude <pattern>",
      "leave out a path, or names as in .gitignore (repeatable)",
      (pattern: string, all: string[] = []) => [...all, pattern],
    )
    .option("--exclude-caches", "leave out directories with a CACHEDIR.TAG")
    .option(
      "--include-ignored <folder>",
      "also back up what .lux9ignore leaves out in this synced folder inside the folder (repeatable)",
      (folder: string, all: string[] = []) => [...all, folder],
    )
    .addOption(thinOption())
    .option("--two-way", "let other machines change the folder through its vaults")
    .option("--no-two-way", "let only this machine change it (default for a new folder)")
    .option("--take-over", "continue an earlier backup from the folder as it is, as after a reinstall")
    .addOption(plainCopyOption())
    .optionsGroup("Options for the vault:")
    .option("--key <file>", "use this paper key, also to open a vault that another node made; - asks for it")
    .option("--new-key", "replace the vault's paper key by a new one, or by that of --key")
    .option("--same-disk", "accept a vault below /media, /run/media or /mnt on the disk of its own files")
    .option("--compress", "compress new contents in an existing vault too")
    .option("--no-compress", "stop compressing, so that sizes reveal less")
    .option("--without-mesh", "keep using the vault of a mesh that no longer exists")
    .optionsGroup("Options for a bucket:");
  withBucket(command)
    .option("--single-writer", "accept a bucket without conditional writes, to which no other node may write")
    .option("--renew-locks", "keep renewing a bucket's Object Lock, which otherwise runs out")
    .option("--no-renew-locks", "stop renewing it")
    .details(`
The first vault of a node prints a paper key, and later ones use the same. The command waits for the first upload; after
^C a running node goes on with it. From then on the node stores each change within seconds. The other nodes that have a
shared volume use a vault node by themselves.
A folder that is not synced yet gets a new volume, which is shared with nobody. No other machine can change it or its backup,
and deletions need no confirmation. It may contain synced folders. If their ignore rules keep files out, the command asks whether
to back those up. In a script, a new backup includes them, unless it is shared or two-way. The exclusions are kept in lux9.yaml.
With --take-over and --key, the folder continues the vault's backup of the same name, and none of its files is changed. If it
lacks many files or looks like an older copy, the node waits for lux9 folder confirm or lux9 folder revert. The machine
that made the backup stops writing to this vault.
A bucket's keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and the node keeps them.

${THIN_HELP}

Examples:
  lux9 vault add data /media/usb/backup
  lux9 vault add ~/Documents /media/usb/backup
  lux9 vault add ~ /media/usb --exclude '*.iso' --exclude-caches --dry-run
  lux9 vault add ~/Documents /media/usb/backup --key - --take-over
  lux9 vault add photos attic
  lux9 vault add photos s3://backups/home --endpoint https://s3.example.org
  lux9 vault add photos attic --new-key
  lux9 vault add photos /media/usb/backup --key - --new-key`)
    .action(add);
}

async function add(what: string, name: string, options: Options): Promise<void> {
  const { key, newKey, renewLocks, json, dryRun } = options;
  if (renewLocks !== undefined && !name.startsWith("s3://")) {
    throw new Exit("usage", "--renew-locks and --no-renew-locks are for a vault named s3://BUCKET/PREFIX");
  }
  if (dryRun && !newKey) return await (await loadPreview()).previewSource(what, name, options);
  const given = key === undefined ? undefined : await readPaperKey(key);
  if (dryRun) return await (await loadPreview()).previewNewKey(what, name, options);
  const { settings } = vaultWithSettings(name, options);
  const job = await loadJob();
  function handOverKey(paperKey: string | undefined, { volume, named }: Source): string | undefined {
    if (json) printJson({ volume, vault: name, paperKey, folder: named?.folder, ...named?.survey });
    else if (paperKey) {
      print("Paper key, to write down and keep away from this machine and the vault. It is not shown again:");
      print(`  ${paperKey}\n`);
    }
    return paperKey;
  }
  await withNode(
    options,
    (tree) => job.backUp(TERMINAL, tree, { what, name, settings, given, handOverKey }, options),
  );
}
