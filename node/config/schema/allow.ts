/** The key `allow`: who may use this machine's network, processor and devices. */
import { z } from "zod";
import type { Export } from "../../../9p/mod.ts";
import { VOLUME_NAME, VOLUME_NAME_PROBLEM } from "../../home/mod.ts";
import { ADDRESS_RANGE_PROBLEM, parseAddressRange } from "./address_range.ts";

function allowanceSchema() {
  const ranges = z.array(z.string().max(300).refine(parseAddressRange, ADDRESS_RANGE_PROBLEM)).max(256);
  return z.strictObject({
    /** Addresses to connect to. */
    net: ranges.optional(),
    /** Addresses to listen on. */
    listen: ranges.optional(),
    cpu: z.boolean().optional(),
    dev: z.record(z.string().regex(VOLUME_NAME, VOLUME_NAME_PROBLEM), z.enum(["read", "write"])).optional(),
  });
}

export type Allowance = z.infer<ReturnType<typeof allowanceSchema>>;
/** By a node's name, `user:NAME` or `srv:NAME`. */
export type Allow = Readonly<Record<string, Allowance>>;

const holder = z.string().refine(
  (key) => VOLUME_NAME.test(key) || /^(user:[^\s:,/]{1,255}|srv:[\w.-]{1,64})$/.test(key),
  "must be a node's name, user:NAME or srv:NAME",
);

/** The schema of an entry is built at its first use: most nodes have none. */
export const ALLOW = z.record(holder, z.lazy(allowanceSchema)).optional();

/** The user that a key of `allow` stands for. */
export function principalOf(key: string): string {
  return key.startsWith("user:") ? key.slice("user:".length) : key.includes(":") ? key : `node:${key}`;
}

/** The paths that an allowance opens. */
export function grantedPaths({ net = [], listen = [], cpu, dev = {} }: Allowance): Export[] {
  const grant = (path: string, write = true) => ({ path, write, compute: false, isGrant: true });
  return [
    ...net.length + listen.length > 0 ? [grant("/net")] : [],
    ...cpu ? [grant("/cpu")] : [],
    ...Object.entries(dev).map(([name, right]) => grant(`/dev/${name}`, right === "write")),
  ];
}

/** A phrase for each right, to follow "may". */
export function rightsOf({ net = [], listen = [], cpu, dev = {} }: Allowance): string[] {
  return [
    ...net.map((range) => `connect to ${range}`),
    ...listen.map((range) => `listen on ${range}`),
    ...cpu ? ["run programs on this machine"] : [],
    ...Object.entries(dev).map(([name, right]) =>
      `read${right === "write" ? " and write" : ""} /dev/${name}`
    ),
  ];
}
