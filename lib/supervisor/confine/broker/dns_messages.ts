/** The little of DNS that `serveNames` reads and writes: RFC 1035, section 4.1. */
import { Buffer } from "node:buffer";
import { isIPv4 } from "node:net";
import { endpointOf } from "../../../../os/libc/mod.ts";

export const RCODE = { NOERROR: 0, SERVFAIL: 2, NXDOMAIN: 3 } as const;

const TYPE = { A: 1, AAAA: 28 };
const CLASS_IN = 1;
const HEADER_BYTES = 12;
const LABEL_BYTES_MAX = 63;
const NAME_BYTES_MAX = 255;
/** The flags QR, RD and RA: a recursive server's reply. */
const REPLY_FLAGS = 0x8180;
/** A compressed name that points to the question's. */
const SAME_NAME = 0xc000 | HEADER_BYTES;
const ADDRESSES_MAX = 256;

export interface DnsQuestion {
  /** The query's header and question. */
  readonly bytes: Buffer;
  readonly type: number;
  /** Set if it asks for the addresses of an ordinary host name. */
  readonly hostName?: string;
}

/** Undefined unless the message is a standard query with one question. */
export function questionOf(query: Buffer): DnsQuestion | undefined {
  if (query.length < HEADER_BYTES || query[2] >> 3 !== 0 || query.readUInt16BE(4) !== 1) return undefined;
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (; query[at] > 0; at += 1 + query[at]) {
    if (query[at] > LABEL_BYTES_MAX || at - HEADER_BYTES > NAME_BYTES_MAX) return undefined;
    labels.push(query.toString("latin1", at + 1, at + 1 + query[at]));
  }
  if (at + 5 > query.length) return undefined;
  const type = query.readUInt16BE(at + 1);
  const isOfHost = (type === TYPE.A || type === TYPE.AAAA) && query.readUInt16BE(at + 3) === CLASS_IN &&
    labels.length > 0 && labels.every((label) => /^[\w-]+$/.test(label));
  return { bytes: query.subarray(0, at + 5), type, ...isOfHost && { hostName: labels.join(".") } };
}

/** The reply has those `addresses` that are of the kind that was asked for. They must not be cached. */
export function replyTo(
  { bytes, type }: DnsQuestion,
  code: number,
  addresses: readonly string[] = [],
): Buffer {
  const wanted = [...new Set(addresses)].filter((address) => isIPv4(address) === (type === TYPE.A));
  const records = wanted.slice(0, ADDRESSES_MAX).map((hostname) => {
    const data = endpointOf({ transport: "tcp", hostname, port: 0 })!.slice(type === TYPE.A ? 12 : 0, 16);
    return Buffer.concat([shorts(SAME_NAME, type, CLASS_IN, 0, 0, data.length), Buffer.from(data)]);
  });
  const header = shorts(bytes.readUInt16BE(), REPLY_FLAGS | code, 1, records.length, 0, 0);
  return Buffer.concat([header, bytes.subarray(HEADER_BYTES), ...records]);
}

function shorts(...values: number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}
