/** Hosts and ports, as `mesh allow --net` takes them. */
export interface AddressRange {
  /** A name, an address, or `*`. */
  readonly host: string;
  /** The length of an address's prefix. */
  readonly bits?: number;
  readonly portMin: number;
  readonly portMax: number;
}

export const ADDRESS_RANGE_PROBLEM =
  "must be HOST:PORT, as 127.0.0.1:5432, db.lan:5432, 10.0.0.0/24:8000-8099, [fd00::]/64:22 or *:*";

const RANGE =
  /^(?:(\*|[\w.-]{1,253})|\[([\da-f:.]{2,45})\])(?:\/(\d{1,3}))?:(?:\*|(\d{1,5})(?:-(\d{1,5}))?)$/i;
const IPV4 = /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(?!$)|$)){4}$/;

/** Undefined if the text is no range. */
export function parseAddressRange(text: string): AddressRange | undefined {
  const match = RANGE.exec(text);
  if (!match) return undefined;
  const [, name, ipv6, prefix, first = "1", last = match[4] ?? "65535"] = match;
  const portMin = Number(first);
  const portMax = Number(last);
  if (portMin < 1 || portMin > portMax || portMax > 65535) return undefined;
  const bitsMax = ipv6 ? 128 : IPV4.test(name) ? 32 : undefined;
  if (bitsMax === undefined) {
    // The resolver would read 10.1 or 0x7f.1 as an address.
    const isName = prefix === undefined && !/(^|\.)(\d+|0x[\da-f]*)\.?$/i.test(name);
    return isName ? { host: name.toLowerCase(), portMin, portMax } : undefined;
  }
  const bits = Number(prefix ?? bitsMax);
  if (bits > bitsMax || ipv6 && !URL.canParse(`http://[${ipv6}]`)) return undefined;
  return { host: name ?? ipv6, bits, portMin, portMax };
}
