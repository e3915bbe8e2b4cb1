import { formatAddress } from "../../../9p/mod.ts";
import { networkInterfaces } from "../../../lib/io/network_interfaces.ts";

const WILDCARDS = new Set(["0.0.0.0", "::"]);

/** The addresses of this machine at which a listener can be reached, as dial strings: one for each network that it is in. */
export function addressesOf(
  host: string,
  port: number,
  interfaces: readonly Deno.NetworkInterfaceInfo[] = networkInterfaces(),
): string[] {
  const hosts = WILDCARDS.has(host) ? interfaces.filter(isShared).map(({ address }) => address) : [host];
  const v4 = hosts.filter((address) => !isIPv6(address));
  const all6 = host === "0.0.0.0" ? [] : hosts.filter(isIPv6);
  const v6 = all6.filter((address) => !isYggdrasil(address));
  const overlay = all6.filter(isYggdrasil);
  // Lists of addresses are cut short, and must keep one of each kind.
  const first = [...v4.slice(0, 2), ...v6.slice(0, 1), ...overlay.slice(0, 1)];
  return [...first, ...v4.slice(2), ...v6.slice(1), ...overlay.slice(1)]
    .map((host) => formatAddress({ net: "tcp", host, port }));
}

/** Whether a host is a public address: IPv4 outside the private ranges (RFC 1918, 6598), or IPv6 in 2000::/3. */
export function isPublic(host: string): boolean {
  if (isIPv6(host)) return /^[23][0-9a-f]{3}:/i.test(host);
  return /^[\d.]+$/.test(host) &&
    !/^(?:0\.|10\.|127\.|169\.254\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.)/
      .test(host);
}

/** Whether a host is in 200::/7, the range of Yggdrasil. Only machines that run Yggdrasil reach it, from any network. */
export function isYggdrasil(host: string): boolean {
  return /^0?[23][0-9a-f]{2}:/i.test(host);
}

/** Whether a host is a name that other networks may resolve: it has a dot, and no ending of local networks. */
export function isPublicName(host: string): boolean {
  return /\.[a-z][\w-]*\.?$/i.test(host) &&
    !/\.(?:local|localhost|localdomain|lan|internal|home\.arpa)\.?$/i.test(host);
}

export function isLoopback(host: string): boolean {
  return /^(?:127\.[\d.]+|::1|localhost)$/.test(host);
}

export function isIPv6(host: string): boolean {
  return host.includes(":");
}

/** Neither loopback nor link-local. */
function isShared({ address }: Deno.NetworkInterfaceInfo): boolean {
  return !/^(?:127\.|169\.254\.|::1$|fe[89ab])/i.test(address);
}
