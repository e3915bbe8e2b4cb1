/** The key `devices`: the drivers below `/dev`. */
import { z } from "zod";
import { duration } from "../../../lib/amount_schemas.ts";
import { parseAddress } from "../../../lib/supervisor/confine/schema.ts";
import { VOLUME_NAME, VOLUME_NAME_PROBLEM } from "../../../node/home/mod.ts";
import type { Config, ConfigWith } from "../../../node/config/mod.ts";

export const DRIVERS = ["serial", "modbus", "sensors", "sys", "block"] as const;

const DEVICES_MAX = 128;
const REGISTERS_MAX = 1000;
const TABLES = ["coil", "discrete", "holding", "input"] as const;
const LINE_WORD = /^(b([5-9]\d|[1-9]\d{2,6})|l[5-8]|p[neo]|s[12]|m[01])$/;

function registerSchema() {
  const address = z.int().min(0).max(0xffff).optional();
  return z.strictObject({
    coil: address,
    discrete: address,
    holding: address,
    input: address,
    id: z.int().min(0).max(255).optional(),
    type: z.enum(["u16", "i16", "u32", "i32", "u64", "i64", "f32", "f64"]).optional(),
    words: z.enum(["big", "little"]).optional(),
    scale: z.number().refine((scale) => scale !== 0, "must not be 0").optional(),
    unit: z.string().regex(/^[^\s\p{C}]{1,16}$/u, "must be up to 16 characters, without blanks").optional(),
    write: z.boolean().optional(),
    min: z.number().optional(),
    max: z.number().optional(),
  }).superRefine((register, context) => {
    const refuse = (key: string | undefined, message: string) =>
      context.addIssue({ code: "custom", path: key ? [key] : [], message });
    const [table, second] = TABLES.filter((one) => register[one] !== undefined);
    if (!table || second) return refuse(undefined, `must have exactly one of ${TABLES.join(", ")}`);
    const { type = "u16", write, min = -Infinity, max = Infinity } = register;
    if (write && (table === "input" || table === "discrete")) {
      refuse("write", "is only for a coil or a holding register");
    }
    const ofNumbers = (["type", "words", "scale", "unit", "min", "max"] as const).find((key) =>
      key in register
    );
    if (ofNumbers && (table === "coil" || table === "discrete")) refuse(ofNumbers, "is not for a single bit");
    if (register[table]! + Number(type.slice(1)) / 16 > 0x10000) refuse(table, `has no room for a ${type}`);
    if (min > max) refuse("min", "is above max");
  });
}

/** The fields of a `modbus` device that `lux9 dev add --map` reads from a file. */
export const REGISTER_MAP = z.lazy(registerMapSchema);

function registerMapSchema() {
  const name = z.string().max(200).regex(
    /^(?!status(\.json)?(\/|$))[A-Za-z0-9][\w.-]*(\/[A-Za-z0-9][\w.-]*)*$/,
    "must be a name or path of letters, digits, dots and dashes, and not status",
  );
  return z.strictObject({
    id: z.int().min(0).max(255).optional(),
    registers: z.record(name, registerSchema()).superRefine((all, context) => {
      const refuse = (path: string[], message: string) => context.addIssue({ code: "custom", path, message });
      const names = Object.keys(all);
      if (names.length === 0 || names.length > REGISTERS_MAX) {
        return refuse([], `has ${names.length} entries, and must have 1 to ${REGISTERS_MAX}`);
      }
      for (const name of names) {
        const below = names.find((other) => other.startsWith(`${name}/`));
        if (below) refuse([name], `is also the folder of ${below}`);
      }
    }),
  });
}

function deviceSchema() {
  const device = z.string().max(4095).regex(/^\/[^\0]*$/, "must be an absolute path, as /dev/ttyUSB0");
  const line = z.string().max(100).refine(
    (text) => text.split(" ").every((word) => LINE_WORD.test(word)),
    "must be settings as b9600 l8 pn s1 m0: baud, bits, parity (pn, pe or po), stop bits and flow control",
  ).optional();
  const modbus = registerMapSchema().extend({
    driver: z.literal("modbus"),
    device: device.optional(),
    line,
    address: z.string().max(300).refine(
      (text) => (parseAddress(text)?.host ?? "*") !== "*",
      "must be HOST:PORT, as 192.168.1.20:502",
    ).optional(),
    timeoutMs: duration("ms", z.int().min(10).max(60_000)).optional(),
  }).superRefine(({ device, address, line, id, registers }, context) => {
    const refuse = (path: string[], message: string) => context.addIssue({ code: "custom", path, message });
    if (!device === !address) return refuse([], "must have either device, for RTU, or address, for TCP");
    if (address) return line === undefined ? undefined : refuse(["line"], "is only for a serial device");
    // 0 is a broadcast, which every device obeys and none answers.
    const isWrong = (id = 1) => id < 1 || id > 247;
    const problem = "must be from 1 to 247 on a serial line";
    if (isWrong(id)) refuse(["id"], problem);
    for (const [name, { id }] of Object.entries(registers)) {
      if (isWrong(id)) refuse(["registers", name, "id"], problem);
    }
  });
  return z.discriminatedUnion("driver", [
    z.strictObject({ driver: z.literal("serial"), device, line }),
    modbus,
    z.strictObject({ driver: z.literal("sensors") }),
    z.strictObject({ driver: z.literal("sys") }),
    z.strictObject({ driver: z.literal("block"), device, write: z.boolean().optional() }),
  ], { error: `must have a driver: ${DRIVERS.join(", ")}` });
}

/** The schema is built at its first use: most nodes have no device. */
export const DEVICE_ENTRY = z.lazy(deviceSchema);
export type DeviceEntry = z.infer<typeof DEVICE_ENTRY>;
export const DEVICE_NAME = z.string().regex(VOLUME_NAME, VOLUME_NAME_PROBLEM);

export const DEVICES = z.record(DEVICE_NAME, DEVICE_ENTRY).superRefine((all, context) => {
  const refuse = (path: string[], message: string) => context.addIssue({ code: "custom", path, message });
  const names = Object.keys(all);
  if (names.length > DEVICES_MAX) {
    return refuse([], `has ${names.length} devices; the limit is ${DEVICES_MAX}`);
  }
  for (const name of names) {
    const path = pathOfDevice(all[name]);
    const first = names.find((other) => pathOfDevice(all[other]) === path);
    if (path !== undefined && first !== name) refuse([name, "device"], `is the device of ${first} already`);
  }
}).optional();

export function devicesOf(config: Config): Readonly<Record<string, DeviceEntry>> {
  return (config as ConfigWith<{ devices: typeof DEVICES }>).devices ?? {};
}

/** Its file on the machine, if it has one. */
export function pathOfDevice(entry: DeviceEntry): string | undefined {
  return "device" in entry ? entry.device : undefined;
}
