import { isIP } from "node:net";

/** Reads `HOST:PORT`, where the host is a name, `*`, an IPv4 address, or an IPv6 address in brackets. */
export function parseAddress(text: string): { host: string; port: number } | undefined {
  const [, name, ipv6, digits] = /^(?:(\*|[\w.-]+)|\[([\da-f:.]+)\]):(\d{1,5})$/i.exec(text) ?? [];
  const port = Number(digits);
  return port >= 1 && port <= 65535 ? { host: name ?? ipv6, port } : undefined;
}

/** Whether the node answers a server's lookups. With `network`, the server asks the name servers itself. */
export function looksNamesUp(
  { connect = [], network }: { connect?: readonly string[]; network?: boolean },
): boolean {
  return !network && connect.some((text) => !isIP(parseAddress(text)!.host));
}
