import type { Config, MountConfig } from "./config.ts";
import { partServers } from "./part_servers.ts";
import type { ServerEntry } from "./server_entry.ts";

/** An entry of `servers`, the server of a mount with `isolated: true`, or that of a part of the machine. */
export type WantedServer = Omit<ServerEntry, "builtin"> & {
  readonly builtin?: ServerEntry["builtin"] | "host" | "mem" | "cpu" | `dev/${string}` | "net";
  /** Where it shows a part of the machine, as `/net` or `/dev/meter`. */
  readonly part?: string;
};

/** All servers that run in processes of their own, by name. */
export function wantedServers(config: Config): Map<string, WantedServer> {
  const wanted = new Map<string, WantedServer>([
    ...Object.entries(config.servers ?? {}),
    ...partServers(config),
  ]);
  for (const [mount, name] of isolatedMounts(config)) {
    if ("mem" in mount) wanted.set(name, { builtin: "mem", options: mount.mem });
    if ("host" in mount) wanted.set(name, { builtin: "host", grants: { write: [mount.host] } });
  }
  return wanted;
}

/** The mounts with `isolated: true`, each with the name of its server, as `host-photos` for a folder at /photos. */
export function isolatedMounts({ mounts, servers = {} }: Config): Map<MountConfig, string> {
  const names = new Map<MountConfig, string>();
  const taken = new Set(Object.keys(servers));
  for (const mount of mounts) {
    if (!("isolated" in mount && mount.isolated)) continue;
    const stem = ["host" in mount ? "host" : "mem", ...mount.at.match(/\w+/g) ?? []].join("-").slice(0, 58);
    let name = stem;
    for (let i = 2; taken.has(name); i++) name = `${stem}-${i}`;
    taken.add(name);
    names.set(mount, name);
  }
  return names;
}
