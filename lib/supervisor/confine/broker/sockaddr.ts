/** IP addresses as the calls of a server name them. */
import { AF_INET, AF_INET6, c, endpointOf, isAtEndpoint } from "../../../../os/libc/mod.ts";
import { exists, NineError } from "../../../../os/mod.ts";
import { cText, type Notification } from "./notification.ts";

export type Sockaddr = Uint8Array<ArrayBuffer>;

export const DNS_PORT = 53;
/** The offset of sin6_scope_id. */
export const SCOPE_ID = 24;
/** glibc asks here if resolv.conf names no server, or was replaced by a file that the server may not read. */
const DEFAULT_NAME_SERVER = "127.0.0.1";

/** A copy of the address in that argument. Its length is the next argument. */
export function addressOf(asked: Notification, argument: number): Sockaddr {
  const family = asked.bytes(argument, 2).readUInt16LE();
  const length = sockaddrBytes(family);
  if (length === undefined || asked.int(argument + 1) < length) {
    throw new NineError("EACCES", "Only IP can be granted");
  }
  const address = asked.bytes(argument, length);
  address.writeUInt16LE(family);
  return address;
}

/** From an address as resolv.conf(5) has it, such as fe80::1%wlan0. */
export function sockaddrOf(hostname: string, port: number): Sockaddr {
  const endpoint = endpointOf({ transport: "tcp", hostname, port });
  if (!endpoint) throw new NineError("EINVAL", `${JSON.stringify(hostname)} is no IP address`);
  const family = hostname.includes(":") ? AF_INET6 : AF_INET;
  const address = new Uint8Array(sockaddrBytes(family)!);
  address.set([family, 0, ...endpoint.slice(16)]);
  if (family === AF_INET) address.set(endpoint.slice(12, 16), 4);
  else address.set(endpoint.slice(0, 16), 8);
  const [, scope] = hostname.split("%");
  if (scope) {
    new DataView(address.buffer).setUint32(SCOPE_ID, Number(scope) || c.if_nametoindex(cText(scope)), true);
  }
  return address;
}

export function sockaddrBytes(family: number): number | undefined {
  return { [AF_INET]: 16, [AF_INET6]: 28 }[family];
}

export function portOf(address: Sockaddr): number {
  return address[2] << 8 | address[3];
}

export function isAt(address: Sockaddr, hostname: string, port: number): boolean {
  const endpoint = endpointOf({ transport: "tcp", hostname, port });
  return endpoint !== undefined && isAtEndpoint(address, endpoint);
}

export function isNameServer(address: Sockaddr): boolean {
  return portOf(address) === DNS_PORT &&
    [...nameServers(), DEFAULT_NAME_SERVER].some((ip) => isAt(address, ip, DNS_PORT));
}

/** By resolv.conf(5), which means this machine if it names none. */
export function nameServers(): string[] {
  const text = exists("/etc/resolv.conf") ? Deno.readTextFileSync("/etc/resolv.conf") : "";
  const named = Array.from(text.matchAll(/^nameserver[ \t]+(\S+)/gm), ([, ip]) => ip);
  return named.length > 0 ? named : [DEFAULT_NAME_SERVER];
}
