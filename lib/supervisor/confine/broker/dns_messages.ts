/** The queries that `serveNames` reads, and its replies. */
import { Buffer } from "node:buffer";
import { isIPv4 } from "node:net";
// @ts-types="@types/dns-packet"
import dns from "dns-packet";

export const RCODE = { NOERROR: 0, SERVFAIL: 2, NXDOMAIN: 3 } as const;

/** A message has at most 65,535 bytes. */
const ADDRESSES_MAX = 2000;
/** Without EDNS: RFC 1035, section 4.2.1. */
const DATAGRAM_BYTES_MAX = 512;
const HEADER_BYTES = 12;
const ANSWER_COUNT_AT = 6;
const ADDITIONAL_COUNT_AT = 10;
/** Stands for the question's name, which follows the header: section 4.1.4. */
const NAME_POINTER = Uint8Array.of(0xc0, HEADER_BYTES);

export interface DnsQuestion {
  readonly query: Buffer;
  readonly id?: number;
  readonly flags: number;
  readonly hasEdns: boolean;
  /** The size of the longest reply that the client takes by UDP. */
  readonly datagramBytesMax: number;
  readonly question: dns.Question;
  /** Set if it asks for the addresses of an ordinary host name. */
  readonly hostName?: string;
}

/** Undefined unless the message is a standard query with one question. Throws if it is damaged. */
export function questionOf(query: Buffer): DnsQuestion | undefined {
  const { id, type, flags = 0, questions = [], additionals = [] } = dns.decode(query);
  const opcode = flags >> 11;
  if (type !== "query" || opcode !== 0 || questions.length !== 1) return undefined;
  const [question] = questions;
  const isOfHost = ["A", "AAAA"].includes(question.type) && question.class === "IN" &&
    /^[\w-]+(\.[\w-]+)*$/.test(question.name);
  const edns = additionals.find((record) => record.type === "OPT");
  return {
    query,
    id,
    flags,
    hasEdns: edns !== undefined,
    datagramBytesMax: Math.max(DATAGRAM_BYTES_MAX, edns?.udpPayloadSize ?? 0),
    question,
    hostName: isOfHost ? question.name : undefined,
  };
}

/** The reply has those `addresses` that are of the kind that was asked for. They must not be cached. */
export function replyTo(
  { id, flags, hasEdns, datagramBytesMax, question }: DnsQuestion,
  code: number,
  addresses: readonly string[] = [],
): Buffer {
  const type = question.type === "A" ? "A" : "AAAA";
  const wanted = [...new Set(addresses)].filter((address) => isIPv4(address) === (type === "A"));
  const start = dns.encode({
    id,
    type: "response",
    flags: flags & dns.RECURSION_DESIRED | dns.RECURSION_AVAILABLE | code,
    questions: [question],
  });
  // dns-packet compresses no names, so each record is made for the root, whose one byte the pointer replaces.
  const answers = wanted.slice(0, ADDRESSES_MAX).map((data) =>
    Buffer.concat([NAME_POINTER, encodeRecord({ name: ".", type, ttl: 0, data }).subarray(1)])
  );
  const edns = { name: ".", type: "OPT", udpPayloadSize: datagramBytesMax } as dns.OptAnswer;
  const additionals = hasEdns ? [encodeRecord(edns)] : [];
  start.writeUInt16BE(answers.length, ANSWER_COUNT_AT);
  start.writeUInt16BE(additionals.length, ADDITIONAL_COUNT_AT);
  return Buffer.concat([start, ...answers, ...additionals]);
}

function encodeRecord(record: dns.Answer): Buffer {
  return dns.encode({ answers: [record] }).subarray(HEADER_BYTES);
}

export function codeOf(reply: Buffer): number {
  return reply[3] & 0xf;
}

/** The addresses among a reply's answers. */
export function addressesIn(reply: Buffer): string[] {
  try {
    const { answers = [] } = dns.decode(reply);
    return answers.flatMap((record) => record.type === "A" || record.type === "AAAA" ? [record.data] : []);
  } catch {
    // A truncated reply may end within a record. The client judges it.
    return [];
  }
}

/** Tells the resolver to ask again by TCP. */
export function truncatedReplyTo(question: DnsQuestion): Buffer {
  return replyTo(question, dns.TRUNCATED_RESPONSE);
}
