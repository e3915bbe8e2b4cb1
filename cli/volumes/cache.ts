import type { Tree } from "../../9p/mod.ts";
import { volumeOf, volumesOf } from "../../faces/client/control/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import type { BoundPlan } from "../../services/vaults/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { Exit } from "../base/exit.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { note, print, printJson, visible } from "../base/output.ts";
import { locate } from "../base/paths/locate.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import { confirmed } from "../base/terminal/confirmed.ts";
import { askVaults, vaultArgument, vaultsOf } from "../../services/jobs/vaults/client.ts";
import { boundIn } from "../vaults/client.ts";
import { inVolume } from "../../services/jobs/volume_path.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectOptions {
  vault?: string;
  yes?: boolean;
  remove?: boolean;
  json?: boolean;
}

export function defineCache(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name")
    .argument("[size]", "the limit, as 20GB; none fetches all contents again")
    .option(
      "--vault <vault>",
      "the vault that takes the contents (default: a bucket, else a node, else a folder)",
    )
    .option("--yes", "without a vault: accept that history depends on another replica")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Contents leave this node by last use once a vault has them, and come back when they are read. That vault is then no
backup: it may have the only copy. Names, small texts and pinned files stay, and do not count. Without a size, the
command shows the cache limit and the pins.

Examples:
  lux9 volume cache photos 20GB
  lux9 volume cache photos none`)
    .action(cache);
}

export function definePin(command: Command): void {
  withConnectOptions(command)
    .argument("<path>", "a file or folder in a volume")
    .option("--remove", "let its contents leave again")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
The command waits until the files are on this node. Files that arrive below the path later are fetched too.

Examples:
  lux9 volume pin /vol/photos/2026
  lux9 volume pin /vol/photos/2025 --remove`)
    .action(pin);
}

async function cache(
  volume: string,
  size: string | undefined,
  { vault, yes, json, ...options }: Options,
): Promise<void> {
  const bytes = size === undefined || size === "none" ? undefined : boundIn(size);
  if (vault !== undefined && bytes === undefined) throw new Exit("usage", "--vault needs a size");
  await withNode(options, async (tree) => {
    await volumeOf(tree, volume);
    if (size === "none") {
      if (options.dryRun) {
        return would([`end the cache limit of ${volume}, and fetch all its contents`], json);
      }
      await askVaults(TERMINAL, tree, { do: "unbound", volume });
    } else if (bytes !== undefined) {
      const command = {
        do: "bound",
        volume,
        bytes,
        to: vault && vaultArgument(vault),
        isPreview: options.dryRun,
      };
      const plan = await askVaults<BoundPlan>(TERMINAL, tree, command);
      if (plan.needsConfirmation) {
        note(
          `${volume} has no vault that this node writes to. Its contents would leave to a node that keeps all of it, ` +
            "so its history and snapshots here would depend on that replica and its retention",
        );
      }
      if (options.dryRun) {
        return would([
          `keep at most ${bytesText(bytes)} of ${volume} here, and the rest in ${
            plan.vault ?? "another replica"
          }`,
        ], json);
      }
      if (plan.needsConfirmation) {
        confirmed("Go on?", yes, "No limit was set");
        await askVaults(TERMINAL, tree, { ...command, isConfirmed: true });
      }
    }
    await show(tree, volume, json, size !== undefined);
  });
}

async function pin(given: string, { remove = false, json, ...options }: Options): Promise<void> {
  const { paths: [located], connectOptions } = await locate([given], options, {
    prefersHere: true,
    changes: true,
    needsVolume: true,
  });
  await withNode(connectOptions, async (tree) => {
    const { volume: { name, cache }, path, inside } = inVolume(await volumesOf(tree), located);
    if (options.dryRun) {
      if (!remove) await tree.stat(path);
      else if (!cache?.pins.includes(inside)) {
        refuse(`${name} has no pin ${inside}: lux9 volume cache ${name} lists them`);
      }
      return would(
        [remove ? `let ${path} leave this node` : `fetch ${path}, and keep it on this node`],
        json,
      );
    }
    await askVaults(TERMINAL, tree, { do: "pin", volume: name, path: inside, removes: remove });
    await show(tree, name, json, false);
  });
}

/** `isChecked`: exits with 1 unless the bound holds. */
async function show(tree: Tree, name: string, json: boolean | undefined, isChecked: boolean): Promise<void> {
  const { at: [at = ""], cache = { pins: [] } } = await volumeOf(tree, name);
  const { bytesMax, bytes = 0, pins, areWritersWaiting, trouble } = cache;
  const vault = (await vaultsOf(tree)).vaults.find(({ volume, takesEvicted }) =>
    volume === name && takesEvicted
  )?.vault;
  const lines = [
    bytesMax === undefined
      ? `${name} has no cache limit on this node`
      : `${name} keeps ${bytesText(bytes)} of at most ${bytesText(bytesMax)} here, and the rest in ${
        vault ?? "another replica"
      }`,
    ...bytesMax === undefined && vault ? [`Some contents are still to be fetched from ${vault}`] : [],
    ...pins.map((pin) => `pinned: ${pin === "/" ? at || pin : at.replace(/\/$/, "") + pin}`),
    ...areWritersWaiting ? ["Writers wait for room"] : [],
    ...trouble ? [trouble] : [],
  ];
  if (json) printJson({ volume: name, vault, ...cache });
  else for (const line of lines) print(visible(line));
  if (isChecked && trouble && bytes > (bytesMax ?? Infinity)) {
    throw new Exit("failed", "The limit is set, and writers wait until the contents can leave");
  }
}
