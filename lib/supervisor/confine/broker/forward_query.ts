/** Asks name servers as a stub resolver does. */
import { Buffer } from "node:buffer";
import { c, OPEN, SOCK_DGRAM } from "../../../../os/libc/mod.ts";
import { within } from "../../../async/pause.ts";
import { readable } from "../../../io/readable.ts";
import { checked } from "../descriptors.ts";
import { byStream } from "./dns_channels.ts";
import { resolverOptions } from "./machine_hosts.ts";
import { sockaddrOf } from "./sockaddr.ts";

/** The number of name servers that count, by resolv.conf(5). */
const SERVERS_MAX = 3;
/** In the header of a message: RFC 1035, section 4.1.1. */
const HEADER_BYTES = 12;
const RESPONSE = 0x8000;
const TRUNCATED = 0x200;
/** SERVFAIL, NOTIMP and REFUSED, after which another name server may know more. */
const FAILURES = [2, 4, 5];
const SHUT_RDWR = 2;

/** Takes any datagram. Each reply is copied from it at once. */
const received = Buffer.alloc(0xffff);

export interface NameServer {
  readonly hostname: string;
  readonly port: number;
}

/**
 * The reply of the first name server that knows. It asks by UDP, and with `needsWhole`, by TCP after a truncated reply. `signal`
 * says that nobody waits for the reply any more.
 */
export async function forwardQuery(
  query: Buffer,
  servers: readonly NameServer[],
  needsWhole: boolean,
  signal?: AbortSignal,
): Promise<Buffer | "silent" | "unreachable"> {
  const { timeoutMs, attempts } = resolverOptions();
  let failure: Buffer | undefined;
  let wasSilent = false;
  for (let attempt = 0; attempt < attempts && !failure; attempt++) {
    for (const server of servers.slice(0, SERVERS_MAX)) {
      if (signal?.aborted) return "silent";
      try {
        let reply = await askByUdp(query, server, timeoutMs, signal);
        if (reply && needsWhole && reply.readUInt16BE(2) & TRUNCATED) {
          reply = await askByTcp(query, server, timeoutMs);
        }
        if (!reply) wasSilent = true;
        else if (FAILURES.includes(reply[3] & 0xf)) failure = reply;
        else return reply;
      } catch {
        // Each error means that this name server cannot be reached.
      }
    }
  }
  return failure ?? (wasSilent ? "silent" : "unreachable");
}

/**
 * Each query has a connected socket of its own, whose random port makes a reply hard to forge: RFC 5452. A socket of node:dgram
 * would not report a closed port.
 */
async function askByUdp(
  query: Buffer,
  { hostname, port }: NameServer,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Buffer | undefined> {
  const address = sockaddrOf(hostname, port);
  const fd = checked(c.socket(address[0], SOCK_DGRAM | OPEN.CLOEXEC | OPEN.NONBLOCK, 0), "Make a socket");
  let isLate = false;
  const giveUp = (): void => {
    isLate = true;
    // This ends the wait.
    c.shutdown(fd, SHUT_RDWR);
  };
  const timer = setTimeout(giveUp, timeoutMs);
  signal?.addEventListener("abort", giveUp);
  try {
    checked(c.connect(fd, address, address.length), "Find a route");
    checked(c.send(fd, query, query.length, 0), "Send a query");
    while (await readable(fd) && !isLate) {
      const reply = received.subarray(0, checked(c.recv(fd, received, received.length, 0), "Read a reply"));
      if (isReplyTo(query, reply)) return Buffer.from(reply);
    }
    return undefined;
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", giveUp);
    c.close(fd);
  }
}

async function askByTcp(query: Buffer, server: NameServer, timeoutMs: number): Promise<Buffer | undefined> {
  using connection = await Deno.connect({ ...server, signal: AbortSignal.timeout(timeoutMs) });
  const channel = byStream(connection);
  await channel.write(query);
  const reply = await within(timeoutMs, channel.read());
  return reply && isReplyTo(query, reply) ? reply : undefined;
}

function isReplyTo(query: Buffer, reply: Buffer): boolean {
  return reply.length >= HEADER_BYTES && reply.readUInt16BE() === query.readUInt16BE() &&
    (reply.readUInt16BE(2) & RESPONSE) !== 0;
}
