import { parseAddressRange } from "./address_range.ts";
import { principalOf } from "./allow.ts";
import type { Config } from "./config.ts";
import type { PartServer } from "./part_servers.ts";

/** The server of `/net`, if `net` turns it on or somebody is allowed an address. */
export function netServer({ allow = {} }: Config): PartServer[] {
  const users = Object.entries(allow).filter(([, { net, listen }]) => net?.length || listen?.length)
    .map(([key, { net = [], listen = [] }]) => [
      principalOf(key),
      { net: net.map(parseAddressRange), listen: listen.map(parseAddressRange) },
    ]);
  if (users.length === 0) return [];
  return [{
    ...{ part: "/net", builtin: "net", lazy: true, idleSeconds: 600, grants: { network: true } },
    ...{ liveOptions: true, options: { allow: Object.fromEntries(users) } },
  }];
}
