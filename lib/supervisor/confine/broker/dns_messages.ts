/** The queries that `serveNames` reads, and its replies. */
import type { Buffer } from "node:buffer";
import { isIPv4 } from "node:net";
// @ts-types="@types/dns-packet"
import dns from "dns-packet";

export const RCODE = { NOERROR: 0, SERVFAIL: 2, NXDOMAIN: 3 } as const;

/** Each record repeats the name, and a message has at most 65,535 bytes. */
const ADDRESSES_MAX = 200;

export interface DnsQuestion {
  readonly id?: number;
  readonly question: dns.Question;
  /** Set if it asks for the addresses of an ordinary host name. */
  readonly hostName?: string;
}

/** Undefined unless the message is a standard query with one question. Throws if it is damaged. */
export function questionOf(query: Buffer): DnsQuestion | undefined {
  const { id, type, flags = 0, questions = [] } = dns.decode(query);
  const opcode = flags >> 11;
  if (type !== "query" || opcode !== 0 || questions.length !== 1) return undefined;
  const [question] = questions;
  const isOfHost = ["A", "AAAA"].includes(question.type) && question.class === "IN" &&
    /^[\w-]+(\.[\w-]+)*$/.test(question.name);
  return { id, question, hostName: isOfHost ? question.name : undefined };
}

/** The reply has those `addresses` that are of the kind that was asked for. They must not be cached. */
export function replyTo(
  { id, question }: DnsQuestion,
  code: number,
  addresses: readonly string[] = [],
): Buffer {
  const type = question.type === "A" ? "A" : "AAAA";
  const wanted = [...new Set(addresses)].filter((address) => isIPv4(address) === (type === "A"));
  return dns.encode({
    id,
    type: "response",
    flags: dns.RECURSION_DESIRED | dns.RECURSION_AVAILABLE | code,
    questions: [question],
    answers: wanted.slice(0, ADDRESSES_MAX).map((data) => ({ name: question.name, type, ttl: 0, data })),
  });
}

/** Tells the resolver to ask again by TCP. */
export function truncatedReplyTo(question: DnsQuestion): Buffer {
  return replyTo(question, dns.TRUNCATED_RESPONSE);
}
