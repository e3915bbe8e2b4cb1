import { Argument, InvalidArgumentError } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import { parseDuration } from "../../../lib/amounts.ts";
import { askServers } from "../../../faces/client/control/mod.ts";
import { errnoOf, NineError, reasonOf, resolvePath } from "../../../os/mod.ts";
import { checkedYaml } from "../../../lib/yaml/mod.ts";
import { Exit } from "../../base/exit.ts";
import { print, printJson, visible } from "../../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import type { DeviceRow } from "../../../services/hosting/mod.ts";
import { DRIVERS, REGISTER_MAP } from "../../../services/hosting/devices/settings.ts";

type Driver = typeof DRIVERS[number];

interface Options extends ConnectAndJsonOptions {
  line?: string;
  map?: string;
  id?: number;
  timeout?: number;
  write?: boolean;
}

const MAP_BYTES_MAX = 256 * 1024;
const DRIVERS_OF_OPTION: Readonly<Record<string, readonly Driver[]>> = {
  line: ["serial", "modbus"],
  map: ["modbus"],
  id: ["modbus"],
  timeout: ["modbus"],
  write: ["block"],
};

export function defineAdd(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "its name in /dev")
    .addArgument(new Argument("<driver>", "its kind").choices(DRIVERS))
    .argument("[device]", "a path on the node's machine, or HOST:PORT for Modbus TCP")
    .option("--line <settings>", 'of a serial line, as "b19200 pe"; the default is "b9600 l8 pn s1"')
    .option("--map <file>", "modbus: the register map, in YAML")
    .option("--id <number>", "modbus: the device's id, in place of the map's", idOf)
    .option(
      "--timeout <time>",
      "modbus: how long an answer may take, as 200ms; the default is 1s",
      millisecondsOf,
    )
    .option("--write", "block: the disk or image may be changed")
    .option("--json", "as JSON")
    .details(`
The device and its map are written to lux9.yaml: change them there, and run lux9 apply. A device need not be plugged in.

Examples:
  lux9 dev add gps serial /dev/ttyUSB0 --line b4800
  lux9 dev add meter modbus /dev/ttyUSB1 --map meter.yaml
  lux9 dev add solar modbus 192.168.1.20:502 --map solar.yaml
  lux9 dev add sensors sensors
  lux9 dev add sys sys
  lux9 dev add card block /dev/sdb`)
    .action(add);
}

async function add(
  name: string,
  driver: Driver,
  device: string | undefined,
  options: Options,
): Promise<void> {
  const { line, map, id, timeout, write } = options;
  for (const [option, drivers] of Object.entries(DRIVERS_OF_OPTION)) {
    if (option in options && !drivers.includes(driver)) {
      throw new Exit("usage", `--${option} is for ${drivers.join(" and ")}, and not for ${driver}`);
    }
  }
  const hasDevice = driver !== "sensors" && driver !== "sys";
  if (hasDevice && !device) throw new Exit("usage", `Name the device: lux9 dev add NAME ${driver} DEVICE`);
  if (!hasDevice && device !== undefined) throw new Exit("usage", `The driver ${driver} takes no device`);
  if (driver === "modbus" && !map) throw new Exit("usage", "Name the register map: --map FILE");
  const isAddress = driver === "modbus" && !device!.includes("/") && /[:.]/.test(device!);
  const entry = {
    driver,
    ...device && (isAddress ? { address: device } : { device: resolvePath(device) }),
    line: line?.trim().split(/[\s,]+/).join(" "),
    write,
    timeoutMs: timeout,
    ...map && await readMap(map),
    ...id !== undefined && { id },
  };
  await using tree = await connectToNode(options);
  const row = await askServers<DeviceRow>(tree, ["dev-add", name, JSON.stringify(entry)]);
  if (options.json) printJson(row);
  else print(visible(row.trouble ? `Added /dev/${name}, but ${row.trouble}` : `Added /dev/${name}`));
}

async function readMap(file: string): Promise<object> {
  const bytes = new Uint8Array(MAP_BYTES_MAX + 1);
  let length = 0;
  try {
    using opened = await Deno.open(file);
    for (let count; length < bytes.length && (count = await opened.read(bytes.subarray(length)));) {
      length += count;
    }
  } catch (thrown) {
    throw new NineError(errnoOf(thrown), `The register map cannot be read: ${reasonOf(thrown)}`);
  }
  if (length > MAP_BYTES_MAX) throw new NineError("EFBIG", `${file} has more than ${MAP_BYTES_MAX} bytes`);
  return checkedYaml(REGISTER_MAP, bytes.subarray(0, length), file, MAP_BYTES_MAX).value;
}

function idOf(text: string): number {
  if (/^\d{1,3}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Write a number, such as 1.");
}

function millisecondsOf(text: string): number {
  const ms = Math.ceil(parseDuration(text));
  if (Number.isFinite(ms)) return ms;
  throw new InvalidArgumentError("Write a number and a unit, as 200ms or 2s.");
}
