/** Finds the readings of sensors. The units are those of Linux's hwmon/sysfs-interface and power/power_supply_class. */
import { basename } from "node:path";
import { errnoOf, NineError, reasonOf } from "lux9";
import type { SensorClass, SensorFolder } from "./folders.ts";

export interface Reading {
  /** The three names of its path in the driver's tree, such as `hwmon`, `lm75` and `temp1`. */
  readonly names: readonly [string, string, string];
  readonly file: string;
  readonly label?: string;
  /** Absent for a value that is shown as it is. */
  readonly scale?: Scale;
}

/** The file's number divided by the first is in the second. */
type Scale = readonly [divisor: number, unit: string];

// deno-fmt-ignore
const HWMON: Readonly<Record<string, Scale>> = {
  temp: [1e3, "°C"], in: [1e3, "V"], curr: [1e3, "A"], power: [1e6, "W"], energy: [1e6, "J"],
  fan: [1, "RPM"], humidity: [1e3, "%"], freq: [1, "Hz"],
};
const HWMON_FILE = /^(([a-z]+)\d+)_(input|average|min|max|crit)$/;

const POWER: readonly (readonly [RegExp, Scale?])[] = [
  [/^(status|type|health|online|present|capacity_level|cycle_count)$/],
  [/^capacity$/, [1, "%"]],
  [/^temp$/, [10, "°C"]],
  [/^voltage_(now|avg)$/, [1e6, "V"]],
  [/^current_(now|avg)$/, [1e6, "A"]],
  [/^power_(now|avg)$/, [1e6, "W"]],
  [/^energy_(now|full|full_design)$/, [1e6, "Wh"]],
  [/^charge_(now|full|full_design)$/, [1e6, "Ah"]],
];

const TOPS: Readonly<Record<SensorClass, string>> = {
  hwmon: "hwmon",
  thermal: "thermal",
  power_supply: "power",
};

export async function findReadings(folders: readonly SensorFolder[]): Promise<Reading[]> {
  const names = await namesOf(folders);
  const all = await Promise.all(folders.map(async ({ kind, path }, i) => {
    const entries = await Array.fromAsync(Deno.readDir(path)).catch(() => []);
    const readings: Reading[] = [];
    for (const file of entries.map(({ name }) => name).sort()) {
      const found = await describe(kind, path, file);
      if (!found) continue;
      const { name = file, ...rest } = found;
      readings.push({ names: [TOPS[kind], names[i], name], file: `${path}/${file}`, ...rest });
    }
    return readings;
  }));
  return all.flat();
}

/** Asks the sensor. */
export async function valueOf({ file, scale }: Reading): Promise<number | string> {
  const text = await Deno.readTextFile(file).then((text) => text.trim(), (thrown) => {
    const isGone = thrown instanceof Deno.errors.NotFound;
    throw new NineError(isGone ? "ENODEV" : errnoOf(thrown), `The sensor gave no value: ${reasonOf(thrown)}`);
  });
  if (/^-?\d+$/.test(text)) return Number(text) / (scale?.[0] ?? 1);
  if (scale) {
    throw new NineError("EIO", `${file} has ${JSON.stringify(text.slice(0, 40))}, which is no number`);
  }
  return text;
}

async function describe(
  kind: SensorClass,
  folder: string,
  file: string,
): Promise<Pick<Reading, "label" | "scale"> & { name?: string } | undefined> {
  if (kind === "thermal") return file === "temp" ? { scale: HWMON.temp } : undefined;
  if (kind === "power_supply") {
    const row = POWER.find(([pattern]) => pattern.test(file));
    return row && { scale: row[1] };
  }
  const [, channel, quantity, item] = HWMON_FILE.exec(file) ?? [];
  if (!Object.hasOwn(HWMON, quantity)) return undefined;
  const label = await textOf(`${folder}/${channel}_label`);
  return { name: item === "input" ? channel : file, scale: HWMON[quantity], label };
}

/** The numbers in `hwmon3` change with each boot, so a chip goes by its name. Two of one name get their place on the bus too. */
async function namesOf(folders: readonly SensorFolder[]): Promise<string[]> {
  const clean = (name: string) => name.replace(/[^\w.:+-]|^\./g, "_");
  let names = await Promise.all(folders.map(async ({ kind, name, path }) => {
    const own = kind === "power_supply"
      ? name
      : await textOf(`${path}/${kind === "hwmon" ? "name" : "type"}`);
    return clean(own || name);
  }));
  const places = await Promise.all(
    folders.map(({ name, path }) => Deno.realPath(`${path}/device`).then(basename, () => name)),
  );
  for (const suffixes of [places, folders.map(({ name }) => name)]) {
    names = names.map((name, i, all) =>
      all.some((other, j) => other === name && j !== i && folders[j].kind === folders[i].kind)
        ? `${name}-${clean(suffixes[i])}`
        : name
    );
  }
  return names;
}

function textOf(file: string): Promise<string | undefined> {
  return Deno.readTextFile(file).then((text) => text.trim(), () => undefined);
}
