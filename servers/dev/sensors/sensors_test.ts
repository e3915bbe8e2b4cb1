import assert from "node:assert/strict";
import { dirname } from "node:path";
import { connect } from "lux9";
import { sensorFolders } from "./folders.ts";
import sensors from "./main.ts";

const SYSFS = {
  "hwmon/hwmon0": { name: "nvme", temp1_input: "38850", temp1_label: "Composite", temp1_alarm: "0" },
  "hwmon/hwmon1": { name: "nvme", temp1_input: "-500" },
  "hwmon/hwmon2": { name: "ina/226", in1_input: "12034", power1_average: "1500000", fan1_input: "oops" },
  "thermal/thermal_zone0": { type: "cpu-thermal", temp: "51000" },
  "thermal/cooling_device0": { type: "fan", temp: "1" },
  "power_supply/BAT0": { status: "Charging", capacity: "80", energy_now: "41230000", temp: "305" },
};

Deno.test("sensors: chips go by their names, and values have units", async () => {
  const root = await Deno.makeTempDir();
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => Deno.remove(root, { recursive: true }));
  for (const [path, files] of Object.entries(SYSFS)) {
    for (const folder of [`devices/${path}`, `class/${dirname(path)}`]) {
      await Deno.mkdir(`${root}/${folder}`, { recursive: true });
    }
    await Deno.symlink(`../../devices/${path}`, `${root}/class/${path}`);
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${root}/devices/${path}/${name}`, `${text}\n`);
    }
  }
  await Deno.mkdir(`${root}/devices/nvme0`);
  await Deno.symlink(`${root}/devices/nvme0`, `${root}/devices/hwmon/hwmon0/device`);
  await using tree = await connect(sensors, { options: { folders: await sensorFolders(`${root}/class`) } });
  assert.deepEqual((await tree.readText("/all")).replace(/ - RPM .*no number/, " failed").split("\n"), [
    "hwmon/nvme-nvme0/temp1 38.85 °C (Composite)",
    "hwmon/nvme-hwmon1/temp1 -0.5 °C",
    "hwmon/ina_226/fan1 failed",
    "hwmon/ina_226/in1 12.034 V",
    "hwmon/ina_226/power1_average 1.5 W",
    "thermal/cpu-thermal/temp 51 °C",
    "power/BAT0/capacity 80 %",
    "power/BAT0/energy_now 41.23 Wh",
    "power/BAT0/status Charging",
    "power/BAT0/temp 30.5 °C",
    "",
  ]);
  await Deno.writeTextFile(`${root}/devices/power_supply/BAT0/capacity`, "81\n");
  assert.equal(await tree.readText("/power/BAT0/capacity"), "81 %\n");
  await Deno.remove(`${root}/devices/power_supply/BAT0`, { recursive: true });
  await assert.rejects(tree.readText("/power/BAT0/capacity"), { code: "ENODEV" });
});
