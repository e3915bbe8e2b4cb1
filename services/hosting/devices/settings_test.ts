import assert from "node:assert/strict";
import { KEYS, parseConfig } from "../../../node/config/schema/config.ts";
import { type DeviceEntry, DEVICES, devicesOf } from "./settings.ts";
import { deviceIn } from "./edits.ts";

const parseDevices = (text: string) =>
  devicesOf(parseConfig(text, "lux9.yaml", { ...KEYS, devices: DEVICES }));

Deno.test("deviceIn adds and removes a device, with one line for each register", () => {
  const meter: DeviceEntry = {
    driver: "modbus",
    address: "[::1]:502",
    registers: { "1": { input: 0, unit: "%" } },
  };
  const text = deviceIn(deviceIn("# mine\n", "007", meter), "sys", { driver: "sys" });
  assert.deepEqual(parseDevices(text), { "007": meter, sys: { driver: "sys" } });
  assert.match(text, /^ {6}"1": \{input: 0, unit: "%"\}$/m);
  assert.equal(deviceIn(deviceIn(text, "007"), "sys"), "# mine\n");
});

Deno.test("a wrong device or register map is refused with its place", () => {
  const map = (registers: string) => `{driver: modbus, device: /dev/ttyS0, registers: {${registers}}}`;
  const rows: [string, RegExp][] = [
    ["{driver: gpio}", /must have a driver: serial, /],
    ["{driver: serial, device: ttyS0}", /absolute path/],
    ["{driver: serial, device: /dev/ttyS0, line: 9600 8N1}", /settings as b9600/],
    [
      "{driver: serial, device: /dev/ttyS0}, e: {driver: serial, device: /dev/ttyS0}",
      /is the device of d already/,
    ],
    ["{driver: modbus, registers: {a: {coil: 0}}}", /either device/],
    ['{driver: modbus, address: "*:502", registers: {a: {coil: 0}}}', /HOST:PORT/],
    [map(""), /must have 1 to 1000/],
    [map("a: {unit: W}"), /exactly one of coil/],
    [map("a: {input: 0, holding: 0}"), /exactly one of coil/],
    [map("a: {input: 65536}"), /65535/],
    [map("a: {input: 65535, type: f32}"), /no room for a f32/],
    [map("a: {input: 0, type: float}"), /f32/],
    [map("a: {input: 0, scael: 2}"), /scael/],
    [map("a: {input: 0, write: true}"), /only for a coil or a holding/],
    [map("a: {coil: 0, scale: 2}"), /not for a single bit/],
    [map("a: {holding: 0, scale: 0}"), /must not be 0/],
    [map("a: {holding: 0, id: 0}"), /from 1 to 247/],
    [map("a: {coil: 0}, a/b: {coil: 1}"), /also the folder of a\/b/],
    [map("../a: {coil: 0}"), /must be a name/],
    [map("status: {coil: 0}"), /not status/],
  ];
  for (const [entry, problem] of rows) {
    const parse = () => parseDevices(`devices: {d: ${entry}}`);
    assert.throws(parse, problem, entry);
    assert.throws(parse, /lux9.yaml:1:\d+: /, entry);
  }
});
