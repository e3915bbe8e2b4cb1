/**
 * Answers a server's DNS queries in place of a name server. The node passes them on to the present name servers. It uses its own
 * resolver for the hosts that this machine finds in other ways, and so the server finds the same hosts as other programs.
 */
import type { Buffer } from "node:buffer";
import { Serial } from "../../../async/serial.ts";
import { Slots } from "../../../async/slots.ts";
import type { DnsChannel } from "./dns_channels.ts";
import type * as Messages from "./dns_messages.ts";

/** Its package is slow to load, and most servers look up no name. */
const loadMessages = (): Promise<typeof Messages> => import(import.meta.resolve("./dns_messages.ts"));

export interface Resolver {
  /** Whether this machine looks elsewhere for the host before it asks a name server for that very name. */
  isLocal(name: string): boolean;
  /** The addresses of a host, as this machine's resolver finds them. Throws ENOTFOUND if it has none. */
  addresses(name: string): Promise<string[]>;
  /** A name server's reply. `needsWhole`: the client cannot ask again for a truncated one. */
  forward(
    query: Buffer,
    needsWhole: boolean,
    signal: AbortSignal,
  ): Promise<Buffer | "silent" | "unreachable">;
  /** Called with the addresses in a name server's reply, before the server gets them. */
  found(name: string, addresses: string[]): void;
}

/** The open questions of one server, which has a Worker of its own. Each takes a descriptor. Further ones wait in their sockets. */
const questions = new Slots(512);

/** Serves one socket of a server until that ends. Each reply is sent when it is ready, whatever the order: RFC 7766, 6.2.1.1. */
export async function serveNames(channel: DnsChannel, resolver: Resolver): Promise<void> {
  const messages = await loadMessages();
  const writes = new Serial();
  const open = new Set<Promise<void>>();
  const abandoned = new AbortController();
  try {
    for (let query; (query = await channel.read()) !== undefined;) {
      const question = messages.questionOf(query);
      if (question === undefined) return;
      const bytesMax = channel.isStream ? Infinity : question.datagramBytesMax;
      const giveBack = await questions.take();
      const sending = answer(messages, question, resolver, channel.isStream, abandoned.signal)
        .then((reply) => reply && reply.length > bytesMax ? messages.truncatedReplyTo(question) : reply)
        .then((reply) => reply && writes.run(() => channel.write(reply)))
        .catch(() => {/* The server has closed the connection before its answer. */})
        .finally(() => {
          open.delete(sending);
          giveBack();
        });
      open.add(sending);
    }
  } catch {
    // The server has sent a damaged query, or broken the connection.
  } finally {
    // A client closes its socket when it gives up, and asks again through a new one. Only a stream can be half closed.
    if (!channel.isStream) abandoned.abort();
    await Promise.all(open);
    channel.close();
  }
}

/** Undefined if the name servers are silent, so that the client sees its own time limit pass. */
async function answer(
  { addressesIn, codeOf, RCODE, replyTo }: typeof Messages,
  question: Messages.DnsQuestion,
  resolver: Resolver,
  needsWhole: boolean,
  signal: AbortSignal,
): Promise<Buffer | undefined> {
  const { query, hostName } = question;
  const isLocal = hostName !== undefined && resolver.isLocal(hostName);
  const forwarded = isLocal ? "unreachable" : await resolver.forward(query, needsWhole, signal);
  if (forwarded === "silent") return undefined;
  const reply = forwarded === "unreachable" ? undefined : forwarded;
  if (hostName === undefined) return reply ?? replyTo(question, RCODE.SERVFAIL);
  if (reply && codeOf(reply) !== RCODE.NXDOMAIN) {
    resolver.found(hostName, addressesIn(reply));
    return reply;
  }
  // The host may still be in a search domain, or in another source of nsswitch.conf(5).
  try {
    return replyTo(question, RCODE.NOERROR, await resolver.addresses(hostName));
  } catch (thrown) {
    const isAbsent = ["ENOTFOUND", "ENODATA"].includes((thrown as { code?: string }).code ?? "");
    return reply ?? replyTo(question, isAbsent ? RCODE.NXDOMAIN : RCODE.SERVFAIL);
  }
}
