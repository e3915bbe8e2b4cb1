/** The driver sensors on Linux's own lm75 driver, in a guest. i2c-stub plays the chip, whose register the script sets. */
import assert from "node:assert/strict";
import { moduleFiles } from "../interop/guest/module_files.ts";
import { guest, GUEST_PROJECT, guestMissing, guestProject, projectMissing } from "../interop/guest/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";

const SCRIPT = `
await() { for i in $(seq 600); do if "$@" >/dev/null 2>&1; then return; fi; sleep 1; done; cat /tmp/log /n/status; exit 1; }
shows() { test "$(cat /n/dev/sensors/hwmon/lm75/temp1)" = "$1"; }
for module in regmap-i2c i2c-dev lm75; do if [ -e $module.ko ]; then insmod $module.ko; fi; done
insmod i2c-stub.ko chip_addr=0x48
mkdir /n /tmp/home && echo 'devices: {sensors: {driver: sensors}}' >/tmp/home/lux9.yaml
LUX9_WASMTIME=/nowhere ${GUEST_PROJECT}/lux9 up --home /tmp/home >/tmp/log 2>&1 &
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

interopTest(
  "devices: sensors reads an lm75 that is plugged in",
  await guestMissing() ?? projectMissing(),
  async () => {
    const { files, programs } = await guestProject();
    const { output } = await guest({
      mounts: [],
      script: SCRIPT,
      extraFiles: { ...files, ...await moduleFiles(["lm75", "i2c-stub", "i2c-dev", "regmap*"]) },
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
