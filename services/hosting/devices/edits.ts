import { isAlias, isMap, parseDocument, YAMLMap } from "yaml";
import { NineError } from "../../../os/mod.ts";
import type { DeviceEntry } from "./settings.ts";
import { unshare, withSection } from "../../../node/config/mod.ts";

/** The text of a `lux9.yaml` with this device, or without it if there is no `entry`. */
export function deviceIn(text: string, name: string, entry?: DeviceEntry): string {
  const document = parseDocument(text, { stringKeys: true });
  const found = document.get("devices");
  if (isAlias(found)) {
    throw new NineError("EINVAL", "devices in lux9.yaml is a YAML alias: edit it by hand, then lux9 apply");
  }
  const devices = isMap(found) ? found : new YAMLMap();
  unshare(document, devices, [devices]);
  devices.delete(name);
  if (entry?.driver === "modbus") {
    const { driver, registers, ...rest } = entry;
    const node = document.createNode({ driver, ...rest, registers }) as YAMLMap;
    // One line for each register.
    for (const { value } of (node.get("registers") as YAMLMap<unknown, YAMLMap>).items) value!.flow = true;
    devices.set(document.createNode(name), node);
  } else if (entry) devices.set(document.createNode(name), document.createNode(entry, { flow: true }));
  return withSection(text, document, "devices", devices.items.length > 0 ? devices : undefined);
}
