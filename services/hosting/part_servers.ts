import { type Config, parseAddressRange, type PartServer, principalOf } from "../../node/config/mod.ts";
import type { DeviceEntry } from "./devices/settings.ts";

/** A server for each device. Its rights on the machine's files are found at each start, as devices come and go. */
export function driverServers(
  { devices = {} }: { devices?: Readonly<Record<string, DeviceEntry>> },
): PartServer[] {
  return Object.entries(devices).map(([name, entry]) => ({
    part: `/dev/${name}`,
    builtin: `dev/${entry.driver}`,
    options: entry,
    ...entry.driver === "modbus" && entry.address && { grants: { connect: [entry.address] } },
    // A disk may have to spin up.
    ...entry.driver === "block" && { hangSeconds: 60 },
  }));
}

/** The server of `/net`, if `net` turns it on or somebody is allowed an address. */
export function netServer({ allow = {} }: Config): PartServer[] {
  const users = Object.entries(allow).filter(([, { net, listen }]) => net?.length || listen?.length)
    .map(([key, { net = [], listen = [] }]) => [
      principalOf(key),
      { net: net.map(parseAddressRange), listen: listen.map(parseAddressRange) },
    ]);
  if (users.length === 0) return [];
  return [{
    part: "/net",
    builtin: "net",
    lazy: true,
    idleSeconds: 600,
    grants: { network: true },
    liveOptions: true,
    options: { allow: Object.fromEntries(users) },
  }];
}
