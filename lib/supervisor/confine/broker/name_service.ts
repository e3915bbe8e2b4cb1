/**
 * Answers a server's DNS queries in place of a name server. seccomp cannot see where a datagram goes, so a server without `network`
 * has no UDP, and asks by TCP. But many name servers do not answer by TCP, and glibc sets no time limit there. So the node finds addresses
 * with its own resolver, which also reads the present resolv.conf.
 */
import { Buffer } from "node:buffer";
import { lookup } from "node:dns/promises";
import { within } from "../../../async/pause.ts";
import { writeAll } from "../../../io/write_all.ts";
import type * as Messages from "./dns_messages.ts";

/** Its package is slow to load, and most servers look up no name. */
const loadMessages = (): Promise<typeof Messages> => import(import.meta.resolve("./dns_messages.ts"));

/** A stream of messages, each after its length of two bytes: RFC 1035, section 4.2.2. */
export interface DnsStream {
  read(into: Uint8Array): Promise<number | null>;
  write(bytes: Uint8Array): Promise<number>;
  close(): void;
}

export interface Resolver {
  /** The addresses of a host, as text. Throws ENOTFOUND if it has none. */
  addresses(name: string): Promise<string[]>;
  /** Connects to a name server, for other records. */
  connect(): Promise<DnsStream>;
}

/** A server that asks nothing for this long loses its connection. */
const IDLE_MS = 30_000;
/** The default `timeout` of resolv.conf(5). */
const FORWARD_MS = 5000;

/** Serves one connection of a server until that ends. */
export async function serveNames(stream: DnsStream, resolver: Resolver): Promise<void> {
  const messages = await loadMessages();
  const { questionOf, RCODE, replyTo } = messages;
  // glibc asks for both kinds of address at once, and one lookup finds both.
  let last: { readonly name: string; readonly addresses: Promise<string[]> } | undefined;
  try {
    for (let query; (query = await within(IDLE_MS, readMessage(stream))) !== undefined;) {
      const question = questionOf(query);
      if (question === undefined) return;
      const { hostName } = question;
      if (hostName === undefined) {
        await writeMessage(stream, await forward(query, resolver) ?? replyTo(question, RCODE.SERVFAIL));
        continue;
      }
      const addresses = last?.name === hostName ? last.addresses : resolver.addresses(hostName);
      last = last?.name === hostName ? undefined : { name: hostName, addresses };
      await writeMessage(stream, await await addressReply(messages, question, addresses));
    }
  } catch {
    // The server has sent a damaged query, or closed the connection before its answer.
  } finally {
    stream.close();
  }
}

/** Finds a host as any other program on this machine does. */
export async function addressesOf(name: string): Promise<string[]> {
  // By default, Deno reverses the resolver's order.
  return (await lookup(name, { all: true, order: "verbatim" })).map(({ address }) => address);
}

async function addressReply(
  { RCODE, replyTo }: typeof Messages,
  question: Messages.DnsQuestion,
  addresses: Promise<string[]>,
): Promise<Uint8Array> {
  try {
    return replyTo(question, RCODE.NOERROR, await addresses);
  } catch (thrown) {
    const isAbsent = ["ENOTFOUND", "ENODATA"].includes((thrown as { code?: string }).code ?? "");
    return replyTo(question, isAbsent ? RCODE.NXDOMAIN : RCODE.SERVFAIL);
  }
}

/** The name server's reply, or undefined if it gives none in time. */
async function forward(query: Uint8Array, resolver: Resolver): Promise<Uint8Array | undefined> {
  const connecting = resolver.connect();
  const asking = connecting.then(async (upstream) => {
    await writeMessage(upstream, query);
    return await readMessage(upstream);
  });
  // Each failure means the same to the server, which then asks the next name server.
  const reply = await within(FORWARD_MS, asking.catch(() => undefined));
  connecting.then((upstream) => upstream.close(), () => {});
  return reply;
}

async function readMessage(stream: DnsStream): Promise<Buffer | undefined> {
  const length = await readExactly(stream, 2);
  return length && await readExactly(stream, length.readUInt16BE());
}

async function readExactly(stream: DnsStream, length: number): Promise<Buffer | undefined> {
  const bytes = Buffer.alloc(length);
  for (let at = 0; at < length;) {
    const count = await stream.read(bytes.subarray(at));
    if (count === null) return undefined;
    at += count;
  }
  return bytes;
}

async function writeMessage(stream: DnsStream, message: Uint8Array): Promise<void> {
  await writeAll(stream, Buffer.concat([Uint8Array.of(message.length >> 8, message.length), message]));
}
