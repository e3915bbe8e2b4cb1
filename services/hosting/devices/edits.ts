import type { YAMLMap } from "yaml";
import type { DeviceEntry } from "./settings.ts";
import { editedMap } from "../../../node/config/mod.ts";

/** The text of a `lux9.yaml` with this device, or without it if there is no `entry`. */
export function deviceIn(text: string, name: string, entry?: DeviceEntry): string {
  const { document, map: devices, result } = editedMap(text, "devices");
  devices.delete(name);
  if (entry?.driver === "modbus") {
    const { driver, registers, ...rest } = entry;
    const node = document.createNode({ driver, ...rest, registers }) as YAMLMap;
    // One line for each register.
    for (const { value } of (node.get("registers") as YAMLMap<unknown, YAMLMap>).items) value!.flow = true;
    devices.set(document.createNode(name), node);
  } else if (entry) devices.set(document.createNode(name), document.createNode(entry, { flow: true }));
  return result();
}
