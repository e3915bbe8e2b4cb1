import type { Config } from "./config.ts";
import { netServer } from "./net_server.ts";
import { driverServers } from "./devices.ts";
import type { WantedServer } from "./wanted_servers.ts";

/** The top-level names below which a node shows its machine. Only `allow` opens them to others than the owner. */
export const PART_NAMES = ["net", "cpu", "dev"];

/** A built-in server that shows a part of the machine. Its name in `/proc` follows from its path, as `dev-meter`. */
export type PartServer = WantedServer & { readonly part: string };

/** Each returns the servers that a configuration turns on. */
const PARTS: readonly ((config: Config) => PartServer[])[] = [cpuServers, driverServers, netServer];

/** The servers of the machine's parts, by name. Where `lux9.yaml` mounts something at a part's top-level name, that wins. */
export function partServers(config: Config): Map<string, PartServer> {
  const { mounts, servers = {} } = config;
  const topOf = (path = "") => path.split("/").find((name) => name !== "");
  const named = new Map<string, PartServer>();
  for (const server of PARTS.flatMap((part) => part(config))) {
    if ([...mounts, ...Object.values(servers)].some(({ at }) => topOf(at) === topOf(server.part))) continue;
    const stem = server.part.slice(1).replaceAll("/", "-");
    let name = stem;
    for (let i = 2; Object.hasOwn(servers, name) || named.has(name); i++) name = `${stem}-${i}`;
    named.set(name, server);
  }
  return named;
}

/** It mounts and starts sandboxes, which no confined process can. It is not lazy, so that the first job starts as fast as any. */
function cpuServers({ allow = {} }: Config): PartServer[] {
  const isOn = Object.values(allow).some(({ cpu }) => cpu);
  return isOn ? [{ part: "/cpu", builtin: "cpu", grants: { unconfined: true } }] : [];
}
