/** The lines of `/servers.ctl` that add, list and remove the drivers of `/dev`. */
import { rm } from "node:fs/promises";
import { errnoOf, NineError, reasonOf } from "../../9p/mod.ts";
import { namedParts, withdrawnIn } from "../../node/config/mod.ts";
import type { HostedServers } from "./hosted_servers.ts";
import type { HostedServer } from "./server.ts";
import { foldersOf } from "./server_home.ts";
import { driverServers } from "./part_servers.ts";
import { type DeviceEntry, devicesOf, pathOfDevice } from "./devices/settings.ts";
import { deviceIn } from "./devices/edits.ts";

export interface DeviceRow {
  readonly name: string;
  readonly driver: string;
  /** Its path on the machine, or its address. */
  readonly device: string | null;
  /** `ready`, `failing`, `hidden`, or the state of a process that does not run. */
  readonly state: string;
  /** Its name in `/proc`. */
  readonly server: string | null;
  readonly trouble?: string;
}

const HIDDEN = "lux9.yaml mounts something at or below /dev, which hides the devices: move that mount";

export function listDevices(servers: HostedServers): DeviceRow[] {
  return Object.entries(devicesOf(servers.node.config)).map(([name, entry]) => {
    const server = serverOf(servers, name);
    const error = server ? server.instance?.lastError ?? server.lastError : HIDDEN;
    const phase = server?.child.state.phase.name ?? "hidden";
    return {
      name,
      driver: entry.driver,
      device: pathOfDevice(entry) ?? ("address" in entry ? entry.address! : null),
      state: phase !== "running" ? phase : error ? "failing" : "ready",
      server: server?.name ?? null,
      ...error && { trouble: error },
    };
  });
}

/** A device that is there and cannot be used is taken out again. One that is not plugged in stays. */
export async function addDevice(
  servers: HostedServers,
  name: string,
  entry: DeviceEntry,
): Promise<DeviceRow> {
  const { configuration } = servers.node;
  await configuration.edit(`dev add ${name}`, (text) => {
    const config = configuration.parse(text);
    if (Object.hasOwn(devicesOf(config), name)) {
      throw new NineError("EEXIST", `There is a device ${name} already: lux9 dev rm ${name} removes it`);
    }
    const parts = namedParts(config, driverServers({ devices: { [name]: entry } })).values();
    if (!parts.some(({ part }) => part === `/dev/${name}`)) throw new NineError("EEXIST", HIDDEN);
    return deviceIn(text, name, entry);
  });
  try {
    const server = serverOf(servers, name)!;
    await server.whenServing(undefined, 1);
    const path = pathOfDevice(entry);
    const error = server.instance?.lastError;
    if (error && path && await Deno.stat(path).catch(() => false)) throw new NineError("EIO", error);
  } catch (thrown) {
    await takeOut(servers, name, (text) => deviceIn(text, name)).catch((failure) => {
      if (!serverOf(servers, name)) return;
      const stays = `It stays in lux9.yaml until lux9 dev rm ${name}, as taking it out failed`;
      throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}. ${stays}: ${reasonOf(failure)}`);
    });
    throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}. It was not added`);
  }
  return listDevices(servers).find((row) => row.name === name)!;
}

/** Its grants go with it, so that a later device of that name is closed. */
export async function removeDevice(servers: HostedServers, name: string): Promise<object> {
  const { configuration, config } = servers.node;
  if (!Object.hasOwn(devicesOf(config), name)) {
    throw new NineError("ENOENT", `There is no device ${JSON.stringify(name)}: lux9 dev ls lists them`);
  }
  await takeOut(servers, name, (text) =>
    Object.entries(configuration.parse(text).allow ?? {})
      .filter(([, { dev = {} }]) => Object.hasOwn(dev, name))
      .reduce((text, [holder]) => withdrawnIn(text, holder, { dev: [name] }), deviceIn(text, name)));
  return {};
}

async function takeOut(servers: HostedServers, name: string, edit: (text: string) => string): Promise<void> {
  const server = serverOf(servers, name);
  await servers.node.configuration.edit(`dev rm ${name}`, edit);
  if (!server) return;
  const { state, cache } = foldersOf(servers.node.home, server.name);
  // Not the whole state folder: a removed server of the user's may have had this name.
  await rm(`${state}/serial-line`, { force: true });
  await rm(cache, { recursive: true, force: true, maxRetries: 3 });
}

function serverOf(servers: HostedServers, name: string): HostedServer | undefined {
  return servers.all.values().find(({ entry }) => entry.part === `/dev/${name}`);
}
