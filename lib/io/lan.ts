import { BlockList, isIP } from "node:net";

type Interface = Pick<Deno.NetworkInterfaceInfo, "cidr" | "mac">;

/** A laptop changes its network, and listing the interfaces for each write would be slow. */
const FRESH_MS = 5000;
const NO_MAC = "00:00:00:00:00:00";

let known: { readonly includes: (address: string) => boolean; readonly untilMs: number } | undefined;

/** Whether this machine reaches an IP address without a router. */
export function isOnLan(address: string): boolean {
  if (known === undefined || performance.now() > known.untilMs) {
    known = { includes: lanOf(ownInterfaces()), untilMs: performance.now() + FRESH_MS };
  }
  return known.includes(address);
}

/**
 * Returns the test for the subnets of these interfaces. Tunnels such as WireGuard, Tailscale and Yggdrasil have private
 * addresses too, but send over the uplink. They are told apart by having no hardware address.
 */
export function lanOf(interfaces: readonly Interface[]): (address: string) => boolean {
  const subnets = new BlockList();
  const attached = interfaces.filter(({ mac }) => mac !== NO_MAC).map(({ cidr }) => cidr);
  for (const cidr of ["127.0.0.0/8", "::1/128", ...attached]) {
    const [address, bits] = cidr.split("/");
    subnets.addSubnet(address, Number(bits), familyOf(address));
  }
  return (written) => {
    const address = written.replace(/%.*/, "").replace(/^::ffff:(?=\d+\.)/, "");
    return isIP(address) !== 0 && subnets.check(address, familyOf(address));
  };
}

function familyOf(address: string): "ipv4" | "ipv6" {
  return address.includes(":") ? "ipv6" : "ipv4";
}

function ownInterfaces(): Interface[] {
  try {
    return Deno.networkInterfaces();
  } catch {
    // A sandbox may deny the netlink socket. No other machine is then known to be near.
    return [];
  }
}
