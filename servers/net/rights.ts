import { isIP, isIPv4 } from "node:net";
import { NineError } from "lux9";
import { bytesOfAddress, type Endpoint, resolve } from "./address.ts";

/** Hosts and ports of `allow` in lux9.yaml. */
export interface Range {
  /** A name, an address, or `*`. */
  readonly host: string;
  /** The length of an address's prefix. */
  readonly bits?: number;
  readonly portMin: number;
  readonly portMax: number;
}

/** `net` is the right to connect, and `listen` the right to announce. */
export type Right = "net" | "listen";
/** By the user's name. */
export type Allowed = ReadonlyMap<string, Partial<Record<Right, readonly Range[]>>>;

/** An address that a user may use, and the range that says so. The owner needs none. */
export interface Permit extends Endpoint {
  readonly right: Right;
  readonly range?: Range;
}

/**
 * Services there trust any client that reaches them: loopback, link-local with the metadata services of clouds, and the unspecified
 * addresses, which lead to loopback. A range includes them only if it lies inside them.
 */
const GUARDED: readonly (readonly [string, number])[] = [
  ["127.0.0.0", 8],
  ["0.0.0.0", 8],
  ["169.254.0.0", 16],
  ["::", 127],
  ["fe80::", 10],
  ["fd00:ec2::", 32],
];

/** The addresses that one user may reach. */
export class Rights {
  /** `ranges` is undefined for the owner, who may use every address. */
  constructor(readonly user: string, readonly ranges: (right: Right) => readonly Range[] | undefined) {}

  /**
   * Resolves the host once, and returns its addresses that are allowed. The caller must use these, and never the name again,
   * whose addresses may change. Throws EACCES if there is none.
   */
  async permits(right: Right, { host, port }: Endpoint): Promise<Permit[]> {
    const ranges = this.ranges(right);
    if (ranges === undefined) return (await resolve(host)).map((host) => ({ host, port, right }));
    // Port 0 is any free one.
    const onPort = ranges.filter(({ portMin, portMax }) =>
      port === 0 ? portMin === 1 && portMax === 65535 : portMin <= port && port <= portMax
    );
    const permits = await within(onPort, right, host);
    if (permits.length > 0) return permits.map((permit) => ({ ...permit, port, right }));
    const wanted = `${host.includes(":") ? `[${host}]` : host}:${port || "*"}`;
    const advice = this.user.startsWith("node:")
      ? `lux9 mesh allow ${this.user.slice("node:".length)} --${right} ${wanted} on that node allows it`
      : 'see "allow" in lux9.yaml';
    const why = onPort.length > 0 && !isIP(host) ? ", as the name resolves to no allowed address" : "";
    throw new NineError(
      "EACCES",
      `${this.user} may not ${right === "net" ? "connect to" : "listen on"} ${wanted}${why}: ${advice}`,
    );
  }

  /** The addresses of a name that the user may connect to, at any port. */
  async addresses(host: string): Promise<string[]> {
    const ranges = this.ranges("net");
    return ranges ? (await within(ranges, "net", host)).map(({ host }) => host) : await resolve(host);
  }

  /** Whether the range of an earlier permit is still granted. */
  keeps({ right, range }: Permit): boolean {
    const text = JSON.stringify(range);
    return this.ranges(right)?.some((one) => JSON.stringify(one) === text) ?? true;
  }
}

async function within(ranges: readonly Range[], right: Right, host: string) {
  if (ranges.length === 0) return [];
  const addresses = await resolve(host);
  const isName = ({ host, bits }: Range) => bits === undefined && host !== "*";
  const found = new Map<string, Range | undefined>(
    addresses.map((address) => [address, ranges.find((one) => !isName(one) && covers(one, address, right))]),
  );
  const named = ranges.filter(isName);
  const asked = named.find((range) => range.host === host.toLowerCase());
  for (const range of asked ? [asked] : named) {
    if (![...found.values()].includes(undefined)) break;
    for (const address of asked ? addresses : await resolve(range.host).catch(() => [])) {
      if (found.has(address)) found.set(address, found.get(address) ?? range);
    }
  }
  return [...found].flatMap(([host, range]) => range ? [{ host, range }] : []);
}

/** Whether a range of addresses, or `*`, has this address. */
export function covers(
  { host, bits = 0 }: Pick<Range, "host" | "bits">,
  address: string,
  right: Right,
): boolean {
  if (host !== "*" && !hasPrefix(address, host, bits)) return false;
  const guarded = right === "net" && GUARDED.find(([start, length]) => hasPrefix(address, start, length));
  return !guarded || bits >= guarded[1];
}

function hasPrefix(address: string, start: string, bits: number): boolean {
  if (isIPv4(address) !== isIPv4(start)) return false;
  const [a, b] = [address, start].map((one) => BigInt(`0x${bytesOfAddress(one).toHex()}`));
  return (a ^ b) >> BigInt((isIPv4(start) ? 32 : 128) - bits) === 0n;
}
