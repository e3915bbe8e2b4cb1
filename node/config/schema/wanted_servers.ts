import type { Config, MountConfig } from "./config.ts";
import type { ServerEntry } from "./server_entry.ts";

/** An entry of `servers`, the server of a mount with `isolated: true`, or the server of a part of the machine. */
export type WantedServer = Omit<ServerEntry, "builtin"> & {
  /** The name of a server that comes with Lux9. */
  readonly builtin?: string;
  /** The URL of its module, unless that is `main.ts` in the folder of this name in `servers/`. */
  readonly main?: string;
  /** Where it shows a part of the machine, as `/net` or `/dev/meter`. */
  readonly part?: string;
  /** The key `withoutLandlock` names it. */
  readonly withoutLandlock?: boolean;
};

/** All servers that run in processes of their own, by name. */
export function wantedServers(
  config: Config & { readonly withoutLandlock?: readonly string[] },
  partServers: PartServers,
): Map<string, WantedServer> {
  const wanted = new Map<string, WantedServer>([
    ...Object.entries(config.servers ?? {}),
    ...partServers(config),
  ]);
  for (const [mount, name] of isolatedMounts(config)) {
    if ("mem" in mount) wanted.set(name, { builtin: "mem", options: mount.mem });
    if ("host" in mount) wanted.set(name, { builtin: "host", grants: { write: [mount.host] } });
  }
  for (const name of config.withoutLandlock ?? []) {
    const server = wanted.get(name);
    if (server) wanted.set(name, { ...server, withoutLandlock: true });
  }
  return wanted;
}

/** A built-in server that shows a part of the machine. Its name in `/proc` follows from its path, as `dev-meter`. */
export type PartServer = WantedServer & { readonly part: string; readonly builtin: string };

/** The servers of the machine's parts that a configuration turns on, by name. */
export type PartServers = (config: Config) => ReadonlyMap<string, PartServer>;

/** Names the servers. Where `lux9.yaml` mounts something at a part's top-level name, that wins. */
export function namedParts(config: Config, parts: readonly PartServer[]): Map<string, PartServer> {
  const { mounts, servers = {} } = config;
  const topOf = (path = "") => path.split("/").find((name) => name !== "") ?? "";
  const named = new Map<string, PartServer>();
  const byTop = Map.groupBy(parts, ({ part }) => topOf(part));
  for (const server of [...byTop.keys()].sort().flatMap((top) => byTop.get(top)!)) {
    if ([...mounts, ...Object.values(servers)].some(({ at }) => topOf(at) === topOf(server.part))) continue;
    const stem = server.part.slice(1).replaceAll("/", "-");
    let name = stem;
    for (let i = 2; Object.hasOwn(servers, name) || named.has(name); i++) name = `${stem}-${i}`;
    named.set(name, server);
  }
  return named;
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
