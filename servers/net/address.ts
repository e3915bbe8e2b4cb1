import { lookup } from "node:dns/promises";
import { isIP, isIPv4 } from "node:net";
import { Errno, NineError } from "lux9";

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Reads `HOST!PORT`. The port may be the name of a service. */
export function parseEndpoint(text: string, protocol: string): Endpoint {
  const [, host, service] = /^(\*|[\w.:-]{1,253})!([\w-]{1,32})$/.exec(text) ?? [];
  if (host === undefined) {
    throw new NineError("EINVAL", `${JSON.stringify(text)} is no address: write HOST!PORT, as 10.0.0.1!80`);
  }
  const port = /^\d+$/.test(service) ? Number(service) : portOfService(service, protocol);
  if (port <= 65535) return { host, port };
  throw new NineError("EINVAL", `${service} is no port up to 65535, and no service of /etc/services`);
}

export function formatEndpoint({ host, port }: Endpoint): string {
  return `${host}!${port}`;
}

let addressesOf = async (name: string): Promise<string[]> =>
  (await lookup(name, { all: true, order: "verbatim" })).map(({ address }) => address);

/** Replaces the resolver of this process. A failure has a `code`, as in node:dns. */
export function useResolver(resolver: typeof addressesOf): void {
  addressesOf = resolver;
}

/** The addresses of a name or an address, each in its plain form. */
export async function resolve(host: string): Promise<string[]> {
  if (isIP(host)) return [plainAddress(host)];
  const found = await addressesOf(host).catch((thrown) => {
    throw new NineError("EHOSTUNREACH", `${host} has no address (${thrown.code})`);
  });
  return [...new Set(found.map(plainAddress))];
}

/** One spelling for each address, so that `::ffff:7f00:1` is judged as `127.0.0.1`. */
export function plainAddress(address: string): string {
  return isIPv4(address) ? address : addressOfBytes(bytesOfAddress(address.split("%")[0]));
}

/** 16 bytes. An IPv4 address is mapped. */
export function bytesOfAddress(address: string): Uint8Array {
  if (isIPv4(address)) {
    return Uint8Array.of(...new Uint8Array(10), 255, 255, ...address.split(".").map(Number));
  }
  const [head, tail = []] = new URL(`http://[${address}]`).hostname.slice(1, -1).split("::")
    .map((half) => half.split(":").filter(Boolean));
  const groups = [...head, ...Array(8 - head.length - tail.length).fill("0"), ...tail];
  return Uint8Array.fromHex(groups.map((group) => group.padStart(4, "0")).join(""));
}

export function addressOfBytes(bytes: Uint8Array): string {
  const hex = bytes.toHex();
  if (hex.startsWith("00000000000000000000ffff")) return bytes.subarray(12).join(".");
  return new URL(`http://[${hex.match(/.{4}/g)!.join(":")}]`).hostname.slice(1, -1);
}

/** An error of a socket, with its errno. */
export function socketError(thrown: unknown, doing: string): NineError {
  if (thrown instanceof NineError) return thrown;
  const { code = "EIO" } = thrown as { code?: string };
  const errno = NEAREST[code] ?? Errno[code as keyof typeof Errno] ?? Errno.EIO;
  return new NineError(errno, `${doing}: ${REASONS[code] ?? (thrown as Error).message}`);
}

/** For errnos that not every 9P client knows. */
const NEAREST: Readonly<Record<string, number>> = {
  EADDRINUSE: Errno.EBUSY,
  EADDRNOTAVAIL: Errno.ENXIO,
  ENETUNREACH: Errno.EHOSTUNREACH,
};

const REASONS: Readonly<Record<string, string>> = {
  EACCES: "the port is one of the node's own, or the machine forbids it",
  EADDRINUSE: "the address is in use",
  EADDRNOTAVAIL: "this machine has no such address",
  ECONNREFUSED: "the connection was refused",
  ECONNRESET: "the other end has reset the connection",
  EHOSTUNREACH: "there is no route to the host",
  ENETUNREACH: "there is no route to the network",
  EPIPE: "the other end has closed the connection",
  ETIMEDOUT: "the other end does not answer",
};

/** By services(5). NaN if it has no such name. */
function portOfService(name: string, protocol: string): number {
  let text = "";
  try {
    text = Deno.readTextFileSync("/etc/services");
  } catch { /* Small systems have none. */ }
  const rows = text.split("\n").map((line) => line.split("#")[0].trim().split(/\s+/));
  return parseInt(rows.find((row) => row[1]?.endsWith(`/${protocol}`) && row.includes(name))?.[1] ?? "");
}
