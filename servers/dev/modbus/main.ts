/** The driver `modbus`: a file for each entry of a register map. */
import { type Context, type FileFunctions, files, type FileServer, folder, type Item } from "lux9";
import { statusFiles } from "../status_files.ts";
import { settingsOf } from "../tty/line_settings.ts";
import { Bus } from "./bus.ts";
import type { Register } from "./register.ts";
import { RtuLine } from "./rtu_line.ts";
import { TcpLine } from "./tcp_line.ts";

/** The device's entry in lux9.yaml. It has either `device` or `address`. */
export type ModbusOptions = {
  readonly device?: string;
  readonly line?: string;
  readonly address?: string;
  readonly id?: number;
  readonly timeoutMs?: number;
  readonly registers: Readonly<Record<string, Register>>;
};

let running: Bus | undefined;

export default function modbus({ options, setTrouble }: Context): FileServer {
  const { device, line, address, id = 1, timeoutMs = 1000, registers } = options as ModbusOptions;
  const report = () => setTrouble(bus.trouble);
  const bus: Bus = running = new Bus(
    device ? new RtuLine(device, settingsOf(line), timeoutMs, report) : new TcpLine(address!, timeoutMs),
    id,
    report,
  );
  const fileOf = (register: Register): FileFunctions => ({
    read: (call) => bus.read(register, call),
    ...register.write && { write: (text, call) => bus.write(register, text, call) },
  });
  return files({
    ...itemsOf(Object.entries(registers).map(([path, register]) => [path, fileOf(register)])),
    ...statusFiles("status", () => ({ ...bus.status(), device, address })),
  });
}

export async function stop(): Promise<void> {
  await running?.line[Symbol.asyncDispose]();
}

/** A path such as `west/power` makes a folder. */
function itemsOf(entries: readonly (readonly [string, FileFunctions])[]): Record<string, Item> {
  const groups = Map.groupBy(entries, ([path]) => path.split("/")[0]);
  return Object.fromEntries(
    groups.entries().map(([name, group]) => [
      name,
      group[0][0] === name
        ? group[0][1]
        : folder(itemsOf(group.map(([path, file]) => [path.slice(name.length + 1), file]))),
    ]),
  );
}
