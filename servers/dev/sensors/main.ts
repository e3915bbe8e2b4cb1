/** The driver `sensors`: Linux's hwmon, thermal zones and power supplies. */
import { type Context, files, type FileServer, folder, type Item, reasonOf } from "lux9";
import { stateOf, statusFiles, textAndJson } from "../status_files.ts";
import type { SensorFolder } from "./folders.ts";
import { findReadings, type Reading, valueOf } from "./readings.ts";

/** The node finds the folders, and starts the driver anew when they change. */
export default async function sensors({ options }: Context): Promise<FileServer> {
  const folders = options.folders as SensorFolder[];
  const readings = await findReadings(folders);
  return files({
    ...itemsOf(readings, 0),
    ...textAndJson(
      "all",
      () => Promise.all(readings.map(rowOf)),
      (rows) =>
        rows.map(({ path, value = "-", unit, label, error }) =>
          [path, value, unit, label && `(${label})`, error].filter((word) => word !== undefined).join(" ")
        ),
    ),
    ...statusFiles(
      "status",
      () => ({ ...stateOf(undefined), sensors: folders.length, readings: readings.length }),
    ),
  });
}

function itemsOf(readings: readonly Reading[], depth: number): Record<string, Item> {
  const groups = Map.groupBy(readings, ({ names }) => names[depth]);
  return Object.fromEntries(
    groups.entries().map(([name, group]) => [
      name,
      depth < 2 ? folder(itemsOf(group, depth + 1)) : () => textOf(group[0]),
    ]),
  );
}

async function textOf(reading: Reading): Promise<string> {
  return `${await valueOf(reading)}${reading.scale ? ` ${reading.scale[1]}` : ""}\n`;
}

/** One sensor that fails does not hide the others. */
async function rowOf(reading: Reading) {
  const outcome: { value?: number | string; error?: string } = await valueOf(reading).then(
    (value) => ({ value }),
    (thrown) => ({ error: reasonOf(thrown) }),
  );
  return { path: reading.names.join("/"), ...outcome, unit: reading.scale?.[1], label: reading.label };
}
