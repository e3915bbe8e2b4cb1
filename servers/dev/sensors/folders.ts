import { ignoreErrno } from "../../../os/mod.ts";

export type SensorClass = keyof typeof NAMES;

/** The classes of sysfs, and the entries of each that are sensors. */
const NAMES = { hwmon: /^hwmon\d+$/, thermal: /^thermal_zone\d+$/, power_supply: /./ } as const;

export interface SensorFolder {
  readonly kind: SensorClass;
  /** Its name in the class, such as `hwmon3`. */
  readonly name: string;
  /** Without symbolic links. */
  readonly path: string;
}

/** The machine's sensors as they are now. The node grants the driver these folders, and no others. */
export async function sensorFolders(classes = "/sys/class"): Promise<SensorFolder[]> {
  const folders: SensorFolder[] = [];
  for (const kind of Object.keys(NAMES) as SensorClass[]) {
    const entries = await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(`${classes}/${kind}`))) ?? [];
    for (const name of entries.map(({ name }) => name).filter((name) => NAMES[kind].test(name)).sort()) {
      const path = await ignoreErrno(["ENOENT"], Deno.realPath(`${classes}/${kind}/${name}`));
      if (path !== undefined) folders.push({ kind, name, path });
    }
  }
  return folders;
}
