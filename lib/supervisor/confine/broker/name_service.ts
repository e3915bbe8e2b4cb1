/**
 * Answers a server's DNS queries in place of a name server. The node finds addresses with its own resolver, which also reads the
 * present resolv.conf, and so the server finds the same hosts as other programs.
 */
import { lookup } from "node:dns/promises";
import { within } from "../../../async/pause.ts";
import { byStream, type DnsChannel, type DnsStream } from "./dns_channels.ts";
import type * as Messages from "./dns_messages.ts";

/** Its package is slow to load, and most servers look up no name. */
const loadMessages = (): Promise<typeof Messages> => import(import.meta.resolve("./dns_messages.ts"));

export interface Resolver {
  /** The addresses of a host, as text. Throws ENOTFOUND if it has none. */
  addresses(name: string): Promise<string[]>;
  /** Connects to a name server, for other records. */
  connect(): Promise<DnsStream>;
}

/** The default `timeout` of resolv.conf(5). */
const FORWARD_MS = 5000;

/** Serves one socket of a server until that ends. */
export async function serveNames(channel: DnsChannel, resolver: Resolver): Promise<void> {
  const messages = await loadMessages();
  const { questionOf, RCODE, replyTo, truncatedReplyTo } = messages;
  // glibc asks for both kinds of address at once, and one lookup finds both.
  let last: { readonly name: string; readonly addresses: Promise<string[]> } | undefined;
  try {
    for (let query; (query = await channel.read()) !== undefined;) {
      const question = questionOf(query);
      if (question === undefined) return;
      const { hostName } = question;
      const send = (reply: Uint8Array) =>
        channel.write(reply.length > channel.bytesMax ? truncatedReplyTo(question) : reply);
      if (hostName === undefined) {
        await send(await forward(query, resolver) ?? replyTo(question, RCODE.SERVFAIL));
        continue;
      }
      const addresses = last?.name === hostName ? last.addresses : resolver.addresses(hostName);
      last = last?.name === hostName ? undefined : { name: hostName, addresses };
      await send(await addressReply(messages, question, addresses));
    }
  } catch {
    // The server has sent a damaged query, or closed the connection before its answer.
  } finally {
    channel.close();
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
  const asking = connecting.then(byStream).then(async (upstream) => {
    await upstream.write(query);
    return await upstream.read();
  });
  // Each failure means the same to the server, which then asks the next name server.
  const reply = await within(FORWARD_MS, asking.catch(() => undefined));
  connecting.then((upstream) => upstream.close(), () => {});
  return reply;
}
