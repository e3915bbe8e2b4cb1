import type { Command } from "../base/command_line/command.ts";
import { collect } from "../base/command_line/arguments.ts";
import { checkVault, checkVerdict, reportRestored } from "../../services/jobs/vaults/check_vault.ts";
import { Exit } from "../base/exit.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { printJson, shellWord } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../base/connect.ts";
import { momentText } from "../base/text/field_text.ts";
import { askVaults, loadFormat, vaultsOf } from "../../services/jobs/vaults/client.ts";
import { boundIn, KEY_HELP, readPaperKey } from "./client.ts";
import type { RestoreRow } from "../../services/vaults/mod.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import type { BucketOptions } from "../../services/jobs/vaults/bucket_settings.ts";
import { vaultWithSettings, withBucket } from "./bucket_options.ts";
import { meshStatusIfAny, warnOfWithheld } from "./withheld_volumes.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectAndJsonOptions, BucketOptions {
  key?: string;
  as?: string;
  cache?: string;
  at?: string;
  path?: string[];
  to?: string;
  takeOver?: boolean;
}

const HEAL_ADVICE =
  "To repair it, run lux9 vault sync --heal on a node that has the files and uses this vault";

export function defineRestore(command: Command): void {
  withBucket(withConnectOptions(command))
    .usage("[options] [volume] <vault>")
    .argument("<volume>", "the volume's name in the vault (default: all that the key opens)")
    .argument("[vault]", "a folder, s3://BUCKET/PREFIX, or a node with the role vault")
    .option("--key <file>", KEY_HELP)
    .option("--at <when>", "a restore point: latest, a time, a snapshot, or an id from lux9 vault history")
    .option("--path <path>", "only this file or folder, from the top of the volume; repeatable", collect)
    .option("--to <folder>", "write ordinary files there, and make no volume")
    .option("--as <name>", "the name of the restored volume")
    .option(
      "--cache <size>",
      "restore the names now, fetch contents when they are read, and keep at most so much",
    )
    .option("--take-over", "with --cache: continue the backup of a machine that is gone")
    .option("--single-writer", "with --cache: accept a bucket without conditional writes")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
It needs only the vault and the paper key, so it also works on a new machine. It
never replaces a volume that has files. Check the date that it prints, because
an untrusted vault could serve an outdated backup. A vault node keeps its vault
in vaults/stored of its data directory.
With --to it needs no node, fetches only the chosen files, and replaces none. After an interruption, run the same command again.

Examples:
  lux9 vault restore /media/usb/backup
  lux9 vault restore /media/usb --at "3d ago" --path thesis --to ~/recovered
  lux9 vault restore photos attic --as photos-again
  lux9 vault restore s3://backups/home --endpoint URL --cache 20GB`)
    .action(restore);
}

export function defineCheck(command: Command): void {
  withBucket(withConnectOptions(command))
    .usage("[options] [volume] [vault]")
    .argument("[volume]", "the volume (default: all that the key opens)")
    .argument(
      "[vault]",
      "a folder, s3://BUCKET/PREFIX, or a node with the role vault (default: those of this node)",
    )
    .option("--key <file>", KEY_HELP)
    .option("--json", "as JSON")
    .details(`
It first updates a vault that this node writes, and fails if files or changes from before the command stay out of it. Then it restores
each volume into the data directory, verifies it, and deletes it again, leaving out contents that would not fit. If it finds damage,
lux9 vault sync --heal repairs that.

Examples:
  lux9 vault check
  lux9 vault check data /media/usb/backup`)
    .action(check);
}

async function restore(
  first: string,
  second: string | undefined,
  options: Options,
): Promise<void> {
  const { key = "-", as, cache, json, at, path, to, ...connectOptions } = options;
  if (options.takeOver && cache === undefined) {
    throw new Exit("usage", "--take-over is for --cache. After any other restore, give it to lux9 vault add");
  }
  const [volume, name] = second === undefined ? [undefined, first] : [first, second];
  if ((at ?? path ?? to) !== undefined) {
    if (cache !== undefined) {
      throw new Exit("usage", "--cache restores the present volume: leave out --at, --path and --to");
    }
    if (as !== undefined && to !== undefined) {
      throw new Exit("usage", "--as names a volume, and --to a folder: pass only one");
    }
    const { restorePoint }: typeof import("./restore_point.ts") = await import(
      import.meta.resolve("./restore_point.ts")
    );
    return await restorePoint(volume, name, options);
  }
  const bytes = cache === undefined ? undefined : boundIn(cache);
  const paperKey = await readPaperKey(key);
  const command = {
    do: connectOptions.dryRun ? "preview" : bytes ? "restore-bounded" : "restore",
    ...bytes && { bytes, recipient: await (await loadFormat()).paperRecipient(paperKey) },
    volume,
    vault: vaultWithSettings(name, connectOptions),
    as,
    paperKey,
    takesOver: options.takeOver,
  };
  const { rows, mesh } = await withNode(connectOptions, async (tree) => {
    await warnOfWithheld(tree, name, volume);
    const rows = await askVaults<RestoreRow[]>(TERMINAL, tree, command);
    return { rows, mesh: await meshStatusIfAny(tree) };
  });
  if (connectOptions.dryRun) return preview(rows, json);
  for (const [i, row] of rows.entries()) {
    if (!row.at?.length || row.problems.length === 0 && !row.hasUnfinished) continue;
    const { completeVolume }: typeof import("./complete_volume.ts") = await import(
      import.meta.resolve("./complete_volume.ts")
    );
    const inVault = volume ?? (as === undefined ? row.volume : undefined);
    rows[i] = await completeVolume(row, inVault, name, { ...connectOptions, paperKey });
  }
  report(rows, json, ({ volume, at = [], retention, isShared, source }) => {
    const add = `lux9 vault add ${shellWord(volume)} ${shellWord(name)} --key -`;
    let next = source === undefined ? add : `${add} --take-over # only if ${source} is gone for good`;
    const share = mesh.volumes?.find((shared) => shared.name === volume);
    if (isShared && as === undefined && share) {
      next = `lux9 subscribe ${shellWord(volume)} && ${add}`;
      const isOwnerGone = !mesh.members?.some((member) => member.name === share.sharer);
      if (share.access !== "write" && isOwnerGone && mesh.role === "admin") {
        next = `lux9 share ${shellWord(volume)} --owner ${mesh.node} && ${next}`;
      }
    } else if (isShared) {
      next =
        `A mesh stored it. If that still exists, use lux9 join and lux9 subscribe. If it is gone:\n${add} --without-mesh`;
    }
    return [
      `restored at ${at.join(" ")}`,
      ...retention ? [`It has the vault's retention, of up to ${counted(retention.daily, "day")}`] : [],
      bytes ? "Its contents stay in the vault until they are read" : `To continue backing it up: ${next}`,
      ...bytes || at.length === 0
        ? []
        : [`To get its files into an empty folder: lux9 folder add FOLDER ${shellWord(at[0])}`],
    ].join("\n");
  });
}

function preview(rows: readonly RestoreRow[], json: boolean | undefined): void {
  const effects = rows.filter(({ problems }) => problems.length === 0)
    .map(({ volume, vault, time }) =>
      `restore the volume ${volume} from ${vault}, in the state of ${momentText(time!)}`
    );
  if (effects.length > 0) would(effects, json);
  const problems = rows.flatMap(({ volume, vault, problems }) =>
    problems.map((one) => `${volume} in ${vault}: ${one}`)
  );
  if (problems.length > 0) refuse(problems.join("; "));
}

async function check(
  first: string | undefined,
  second: string | undefined,
  { key = "-", json, ...options }: Options,
): Promise<void> {
  const paperKey = await readPaperKey(key);
  const rows = await withNode(options, async (tree) => {
    const { vaults } = await vaultsOf(tree);
    const own = vaults.filter(({ volume }) =>
      second === undefined && (first === undefined || first === volume)
    );
    if (first === undefined && own.length === 0) {
      throw new Exit("usage", "This node uses no vault: name the folder or node to check");
    }
    const wanted = own.length > 0 ? own : [{ volume: second && first, vault: second ?? first! }];
    const rows: RestoreRow[] = [];
    for (const { volume, vault } of wanted) {
      if (own.length === 0) await warnOfWithheld(tree, vault, volume);
      const command = { volume, vault: vaultWithSettings(vault, options), paperKey };
      rows.push(
        ...await checkVault(TERMINAL, tree, command).catch((thrown) => {
          // The other vaults are still checked.
          if (own.length === 0) throw thrown;
          return [{ volume: volume!, vault, problems: [thrown.message] }];
        }),
      );
    }
    return rows;
  });
  report(rows, json, (row) => checkVerdict(row, HEAL_ADVICE));
}

/** Exits with 1 if any volume has a problem. */
function report(
  rows: readonly RestoreRow[],
  json: boolean | undefined,
  verdict: (row: RestoreRow) => string,
): void {
  if (json) printJson(rows);
  reportRestored(TERMINAL, rows, { verdict: json ? undefined : verdict, timeText: momentText });
}
