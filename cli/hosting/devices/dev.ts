import type { Command } from "../../base/command_line/command.ts";
import { askServers } from "../../../faces/client/control/mod.ts";
import { addSubcommands } from "../../base/command_line/subcommands.ts";
import { print, printJson, printLines, table, visible } from "../../base/output.ts";
import {
  type ConnectAndJsonOptions,
  type ConnectOptions,
  connectToNode,
  withConnectOptions,
} from "../../base/connect.ts";
import { defineAdd } from "./add.ts";
import type { DeviceRow } from "../../../services/hosting/mod.ts";
import { DRY_RUN, refuse, would } from "../../base/command_line/dry_run.ts";

export function define(command: Command): void {
  command.details(`
A driver shows a device of the node's machine as files in /dev/NAME. It runs in a confined process, which can open only that
device. Other nodes get it by lux9 mesh allow NODE --dev NAME.

Examples:
  lux9 dev add gps serial /dev/ttyUSB0 --line b4800
  lux9 dev ls
  lux9 help dev add`);
  addSubcommands(command, [
    ["add", "run a driver for a device", defineAdd],
    ["ls", "list the devices and their states", defineList],
    ["rm", "stop a driver, and remove it from lux9.yaml", defineRemove],
  ]);
}

function defineList(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 dev ls")
    .action(async ({ json, ...options }: ConnectAndJsonOptions) => {
      await using tree = await connectToNode(options);
      const devices = await askServers<DeviceRow[]>(tree, ["dev-ls"]);
      if (json) return printJson(devices);
      if (devices.length === 0) return print("There are no devices: lux9 dev add runs a driver");
      const rows = devices.map(({ name, driver, device, state }) =>
        [name, driver, device ?? "-", state].map((cell) => visible(cell))
      );
      printLines(table([["NAME", "DRIVER", "DEVICE", "STATE"], ...rows]));
      for (const { name, trouble } of devices) if (trouble) print(visible(`${name}: ${trouble}`));
    });
}

function defineRemove(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "its name in /dev")
    .option(...DRY_RUN)
    .details("\nIt also takes the device from all who were allowed it.\n\nExamples:\n  lux9 dev rm gps")
    .action(async (name: string, options: ConnectOptions) => {
      await using tree = await connectToNode(options);
      if (options.dryRun) {
        const devices = await askServers<DeviceRow[]>(tree, ["dev-ls"]);
        if (!devices.some((one) => one.name === name)) {
          refuse(`There is no device ${name}: lux9 dev ls lists them`);
        }
        return would([`remove /dev/${name}`]);
      }
      await askServers(tree, ["dev-rm", name]);
      print(`Removed /dev/${visible(name)}`);
    });
}
