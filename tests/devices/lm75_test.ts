/** The driver sensors on Linux's own lm75 driver, in a guest. i2c-stub plays the chip, whose register the script sets. */
import assert from "node:assert/strict";
import { mustRun } from "../interop/command.ts";
import { cacheFolder, madeOnce } from "../interop/guest/cache.ts";
import { kernel } from "../interop/guest/kernel.ts";
import { guest, GUEST_PROJECT, guestMissing, guestProject, projectMissing } from "../interop/guest/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";

const SCRIPT = `
await() { for i in $(seq 600); do if "$@" >/dev/null 2>&1; then return; fi; sleep 1; done; cat /tmp/log /n/status; exit 1; }
shows() { test "$(cat /n/dev/sensors/hwmon/lm75/temp1)" = "$1"; }
for module in regmap-i2c i2c-dev lm75; do if [ -e $module.ko ]; then insmod $module.ko; fi; done
insmod i2c-stub.ko chip_addr=0x48
mkdir /n /tmp/home && echo 'devices: {sensors: {driver: sensors}}' >/tmp/home/lux9.yaml
${GUEST_PROJECT}/lux9 up --home /tmp/home >/tmp/log 2>&1 &
await mount -t 9p -o trans=unix,version=9p2000.L /tmp/home/run/9p /n
await grep 'sensors 0' /n/dev/sensors/status

# The chip is plugged in while the driver runs. It sends its high byte first.
i2cset -y 0 0x48 0 0x8019 w
echo lm75 0x48 >/sys/bus/i2c/devices/i2c-0/new_device
await shows '25.5 °C'
grep 'temp1 ' /n/dev/sensors/all
i2cset -f -y 0 0x48 0 0x00f6 w
await shows '-10 °C'
grep 'temp1 ' /n/dev/sensors/all
grep -o 'read /sys.*' /n/proc/dev-sensors/fences
`;

/** The modules are in the package of the guest's kernel, of which the guest keeps only a few. */
async function sensorModules(): Promise<Record<string, Uint8Array>> {
  const { name } = await kernel();
  const folder = await madeOnce(`${cacheFolder("guest")}/lm75-${name}`, async (folder) => {
    await Deno.mkdir(folder);
    const script = `apt-get download -q "linux-image-$1"
      dpkg --fsys-tarfile *.deb | tar x --transform 's|.*/||' --wildcards '*/lm75.ko*' '*/i2c-stub.ko*' '*/i2c-dev.ko*' '*/regmap*'
      rm *.deb; for file in *.xz; do if [ -e "$file" ]; then xz -d "$file"; fi; done`;
    await mustRun("sh", ["-ec", script, "sh", name], { cwd: folder, timeoutMs: 300_000 });
  });
  const files = [...Deno.readDirSync(folder)].filter(({ isFile }) => isFile);
  return Object.fromEntries(
    files.map(({ name }) => [`/guest/${name}`, Deno.readFileSync(`${folder}/${name}`)]),
  );
}

interopTest(
  "devices: sensors reads an lm75 that is plugged in",
  await guestMissing() ?? projectMissing(),
  async () => {
    const { files, programs } = await guestProject();
    const { output } = await guest({
      mounts: [],
      script: SCRIPT,
      extraFiles: { ...files, ...await sensorModules() },
      extraPrograms: programs,
      memoryMiB: 2048,
      timeoutMs: 900_000,
    });
    assert.deepEqual(output.trimEnd().split("\n").filter((line) => !line.startsWith("[")), [
      "hwmon/lm75/temp1 25.5 °C",
      "hwmon/lm75/temp1 -10 °C",
      "read /sys/devices/i2c-0/0-0048/hwmon/hwmon0",
    ]);
  },
);
