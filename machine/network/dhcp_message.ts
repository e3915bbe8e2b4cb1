/** DHCP on the wire: the message of RFC 2131, section 2, with the options of RFC 2132. Addresses are dotted text. */
import { Buffer } from "node:buffer";

export const TYPE = { discover: 1, offer: 2, request: 3, ack: 5, nak: 6 } as const;

export interface Request {
  readonly type: typeof TYPE.discover | typeof TYPE.request;
  readonly xid: number;
  /** The address that the client has, when it extends its lease. */
  readonly ciaddr?: string;
  /** The offer that the client takes. */
  readonly chosen?: { readonly address: string; readonly server: string };
}

export interface Reply {
  readonly type: number;
  readonly xid: number;
  readonly address: string;
  readonly server?: string;
  readonly mask?: string;
  readonly router?: string;
  readonly nameServers: readonly string[];
  readonly timeServers: readonly string[];
  readonly leaseSec?: number;
  readonly renewSec?: number;
  readonly rebindSec?: number;
}

const AT = {
  op: 0,
  xid: 4,
  flags: 10,
  ciaddr: 12,
  yiaddr: 16,
  chaddr: 28,
  sname: 44,
  file: 108,
  cookie: 236,
};
const OPTIONS_AT = 240;
const COOKIE = 0x63825363;
const BOOTREQUEST = 1;
const BOOTREPLY = 2;
const ETHERNET = 1;
const BROADCAST_FLAG = 0x8000;
/** Relays may drop shorter messages (RFC 1542, section 2.1). */
const MESSAGE_BYTES_MIN = 300;
const OPTION = {
  pad: 0,
  mask: 1,
  router: 3,
  nameServers: 6,
  hostname: 12,
  timeServers: 42,
  requestedAddress: 50,
  leaseSec: 51,
  overload: 52,
  type: 53,
  server: 54,
  parameters: 55,
  renewSec: 58,
  rebindSec: 59,
  end: 255,
} as const;

export function encodeRequest(
  { type, xid, ciaddr, chosen }: Request,
  mac: Uint8Array,
  hostname: string,
): Buffer<ArrayBuffer> {
  const header = Buffer.alloc(OPTIONS_AT);
  header.set([BOOTREQUEST, ETHERNET, mac.length], AT.op);
  header.writeUInt32BE(xid, AT.xid);
  // A UDP socket receives no unicast before the interface has that address.
  if (ciaddr === undefined) header.writeUInt16BE(BROADCAST_FLAG, AT.flags);
  else header.set(addressBytes(ciaddr), AT.ciaddr);
  header.set(mac, AT.chaddr);
  header.writeUInt32BE(COOKIE, AT.cookie);
  const option = (code: number, value: Iterable<number>) => Buffer.of(code, [...value].length, ...value);
  const message = Buffer.concat([
    header,
    option(OPTION.type, [type]),
    ...chosen ? [option(OPTION.requestedAddress, addressBytes(chosen.address))] : [],
    ...chosen ? [option(OPTION.server, addressBytes(chosen.server))] : [],
    option(OPTION.hostname, Buffer.from(hostname)),
    option(OPTION.parameters, [OPTION.mask, OPTION.router, OPTION.nameServers, OPTION.timeServers]),
    Buffer.of(OPTION.end),
  ]);
  return Buffer.concat([message], Math.max(message.length, MESSAGE_BYTES_MIN));
}

/** Undefined for anything but a DHCP reply to that hardware address. */
export function decodeReply(bytes: Buffer, mac: Uint8Array): Reply | undefined {
  if (bytes.length < OPTIONS_AT || bytes[AT.op] !== BOOTREPLY) return undefined;
  if (bytes.readUInt32BE(AT.cookie) !== COOKIE) return undefined;
  if (!bytes.subarray(AT.chaddr, AT.chaddr + mac.length).equals(mac)) return undefined;
  const options = new Map<number, Buffer>();
  readOptions(bytes.subarray(OPTIONS_AT), options);
  const overload = options.get(OPTION.overload)?.[0] ?? 0;
  if (overload & 1) readOptions(bytes.subarray(AT.file, AT.cookie), options);
  if (overload & 2) readOptions(bytes.subarray(AT.sname, AT.file), options);

  const type = options.get(OPTION.type)?.[0];
  if (type === undefined) return undefined;
  const addresses = (code: number) => {
    const value = options.get(code) ?? Buffer.alloc(0);
    return Array.from({ length: value.length >> 2 }, (_, i) => value.subarray(4 * i, 4 * i + 4).join("."));
  };
  const seconds = (code: number) =>
    options.get(code)?.length === 4 ? options.get(code)!.readUInt32BE() : undefined;
  return {
    type,
    xid: bytes.readUInt32BE(AT.xid),
    address: bytes.subarray(AT.yiaddr, AT.yiaddr + 4).join("."),
    server: addresses(OPTION.server)[0],
    mask: addresses(OPTION.mask)[0],
    router: addresses(OPTION.router)[0],
    nameServers: addresses(OPTION.nameServers),
    timeServers: addresses(OPTION.timeServers),
    leaseSec: seconds(OPTION.leaseSec),
    renewSec: seconds(OPTION.renewSec),
    rebindSec: seconds(OPTION.rebindSec),
  };
}

/** An option that comes several times is one long value (RFC 3396). One that is cut off is dropped. */
function readOptions(area: Buffer, options: Map<number, Buffer>): void {
  const parts = new Map<number, Buffer[]>();
  for (let at = 0; at + 1 < area.length && area[at] !== OPTION.end;) {
    const code = area[at++];
    if (code === OPTION.pad) continue;
    const end = at + 1 + area[at];
    if (end > area.length) break;
    parts.getOrInsertComputed(code, () => [options.get(code) ?? Buffer.alloc(0)]).push(
      area.subarray(at + 1, end),
    );
    at = end;
  }
  for (const [code, values] of parts) options.set(code, Buffer.concat(values));
}

export function addressBytes(address: string): number[] {
  return address.split(".").map(Number);
}
