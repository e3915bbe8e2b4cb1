/**
 * The sockets by which a server with `connect` looks names up. seccomp cannot see where `sendmsg` sends, so the server never gets a
 * UDP socket. It gets one end of a pair of unix sockets, which reaches only the other end, in the node. Resolvers check the addresses
 * of their sockets and of each reply, so the node answers those questions as a UDP or TCP socket would.
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import {
  AF_UNIX,
  c,
  failure,
  OPEN,
  SOCK_DGRAM,
  SOCK_SEQPACKET,
  SOCK_STREAM,
} from "../../../../os/libc/mod.ts";
import { ignoreErrnoSync, NineError } from "../../../../os/mod.ts";
import { DescriptorStream } from "../../../io/descriptor_stream.ts";
import { checked } from "../descriptors.ts";
import { byDatagrams, byStream, type DnsChannel } from "./dns_channels.ts";
import { forwardQuery, type NameServer } from "./forward_query.ts";
import { isLocalName } from "./machine_hosts.ts";
import { type Resolver, serveNames } from "./name_service.ts";
import type { Answer, Notification } from "./notification.ts";
import {
  addressOf,
  DNS_PORT,
  isAt,
  isNameServer,
  nameServers,
  portOf,
  type Sockaddr,
  sockaddrBytes,
} from "./sockaddr.ts";

/** The sockets for lookups that a server may have open. Go takes two for each. */
const OPEN_MAX = 512;
/** Beyond this many, a query goes first to the name server that its socket has last sent to. */
const UNREAD_MAX = 64;
/** A resolver binds to port 0 or to a random one from here on. A lower one is meant for listening. */
const EPHEMERAL_PORT_MIN = 32768;
const SHUT_RD = 0;
const ENETUNREACH = 101;
/** The offset of msg_namelen in `struct msghdr`, which begins with msg_name. */
const MSG_NAMELEN = 8n;
const ONLY_NAMES = "Without the grant network, UDP reaches only the name servers";

interface NameSocket {
  readonly isDatagram: boolean;
  /** The node's end, until the server closes its own. */
  ours: number | undefined;
  local: Sockaddr;
  /** Where it is connected to, or has last sent to. */
  peer: Sockaddr | undefined;
  /** Where sendto(2) has sent the queries that the node has yet to read. */
  readonly unreadPeers: Sockaddr[];
}

export class NameSockets {
  /** By the text of the link in /proc. One that the node has shut down stays for a while, since the server may still ask for its address. */
  readonly #known = new Map<string, NameSocket>();
  #openCount = 0;

  constructor(readonly hosts: Pick<Resolver, "addresses" | "found">) {}

  get areOpen(): boolean {
    return this.#openCount > 0;
  }

  /** Undefined for a connect(2) or bind(2) that is not about names. */
  answer(asked: Notification): Answer | undefined {
    const { call } = asked;
    if (call === "socket") return this.#makeDatagram(asked);
    const socket = this.#socketOf(asked);
    if (call === "connect" || call === "bind") {
      if (!socket?.isDatagram) return undefined;
      return call === "connect" ? connect(asked, socket) : bind(asked);
    }
    if (!socket) return "continue";
    if (call === "getsockname") return tell(asked, socket.local);
    if (call === "getpeername") return tell(asked, socket.peer);
    if (!socket.isDatagram) return "continue";
    if (call === "sendto") {
      socket.peer = nameServerAt(addressOf(asked, 4));
      if (socket.unreadPeers.length < UNREAD_MAX) socket.unreadPeers.push(socket.peer);
    } else if (call === "recvfrom") putSender(asked, socket, asked.long(4), asked.long(5));
    else putSender(asked, socket, asked.bytes(1, 8).readBigInt64LE(), asked.long(1) + MSG_NAMELEN);
    return "continue";
  }

  /** Answers connect(2) of a TCP socket to a name server. */
  connectStream(asked: Notification, address: Sockaddr, flags: number): void {
    const { ours, theirs } = this.#pair(asked, SOCK_STREAM | flags & OPEN.NONBLOCK);
    const local = routeTo(address[0], address) ?? wildcard(address[0]);
    this.#serve(
      theirs,
      { isDatagram: false, ours, local, peer: address, unreadPeers: [] },
      byStream(new DescriptorStream(ours)),
    );
    asked.replaceDescriptor(asked.int(0), theirs, flags);
  }

  #makeDatagram(asked: Notification): Answer {
    const flags = asked.int(1) & (OPEN.NONBLOCK | OPEN.CLOEXEC);
    const local = wildcard(asked.int(0));
    const { ours, theirs } = this.#pair(asked, SOCK_SEQPACKET | flags & OPEN.NONBLOCK);
    // An abstract name of the length of an IP address: see `putSender`.
    const name = Buffer.concat([Uint8Array.of(AF_UNIX, 0, 0), randomBytes(local.length - 3)]);
    c.bind(ours, name, name.length);
    this.#serve(
      theirs,
      { isDatagram: true, ours, local, peer: undefined, unreadPeers: [] },
      byDatagrams(ours),
    );
    asked.answerWithDescriptor(theirs, flags);
    return "answered";
  }

  #pair(asked: Notification, type: number): { ours: number; theirs: number } {
    if (this.#openCount >= OPEN_MAX) throw new NineError("EMFILE", "Too many lookups at once");
    const pair = new Int32Array(2);
    checked(c.socketpair(AF_UNIX, type | OPEN.CLOEXEC, 0, pair), "Make sockets");
    return { ours: pair[0], theirs: asked.own(pair[1]) };
  }

  #serve(theirs: number, socket: NameSocket, channel: DnsChannel): void {
    const link = Deno.readLinkSync(`/proc/self/fd/${theirs}`);
    this.#known.set(link, socket);
    this.#openCount++;
    // musl sends each query to all name servers at once, through one socket.
    const addressees = new WeakMap<Buffer, Sockaddr | undefined>();
    const read = async () => {
      const query = await channel.read();
      if (query) addressees.set(query, socket.unreadPeers.shift() ?? socket.peer);
      return query;
    };
    const close = () => {
      socket.ours = undefined;
      this.#openCount--;
      channel.close();
    };
    void serveNames(
      { ...channel, read, close },
      {
        ...this.hosts,
        isLocal: isLocalName,
        forward: (query, needsWhole, signal) =>
          forwardQuery(query, serversFrom(addressees.get(query)), needsWhole, signal),
      },
    );
    for (const [key, { ours }] of this.#known) {
      if (this.#known.size <= 2 * OPEN_MAX) break;
      if (ours === undefined) this.#known.delete(key);
    }
  }

  /** A server that swaps the descriptor meanwhile gains nothing: the calls that go on are those that any server may make. */
  #socketOf(asked: Notification): NameSocket | undefined {
    if (this.#known.size === 0) return undefined;
    const link = ignoreErrnoSync(["ENOENT"], () => Deno.readLinkSync(`${asked.proc}/fd/${asked.int(0)}`));
    return this.#known.get(link ?? "");
  }
}

/** A resolver also connects to each address that it has found, and puts those without a route last. Such a socket cannot send. */
function connect(asked: Notification, socket: NameSocket): Answer {
  // AF_UNSPEC ends a connection.
  if (asked.bytes(1, 2).readUInt16LE() === 0) return "done";
  const address = addressOf(asked, 1);
  const local = routeTo(socket.local[0], address);
  if (!isNameServer(address)) {
    if (!local) throw failure(ENETUNREACH, "Find a route");
    if (socket.ours !== undefined) c.shutdown(socket.ours, SHUT_RD);
  }
  socket.local = local ?? socket.local;
  socket.peer = address;
  return "done";
}

function bind(asked: Notification): Answer {
  const port = portOf(addressOf(asked, 1));
  if (port !== 0 && port < EPHEMERAL_PORT_MIN) throw new NineError("EACCES", ONLY_NAMES);
  return "done";
}

/** The present name servers, beginning with the one that was asked. The server may know an outdated resolv.conf. */
function serversFrom(asked: Sockaddr | undefined): NameServer[] {
  const listed = nameServers();
  const first = listed.filter((ip) => asked && isAt(asked, ip, DNS_PORT));
  return [...new Set([...first, ...listed])].map((hostname) => ({ hostname, port: DNS_PORT }));
}

function nameServerAt(address: Sockaddr): Sockaddr {
  if (!isNameServer(address)) throw new NineError("EACCES", ONLY_NAMES);
  return address;
}

/** Answers getsockname(2) and getpeername(2). */
function tell(asked: Notification, address: Sockaddr | undefined): Answer {
  if (!address) throw new NineError("ENOTCONN", "The socket is not connected");
  asked.write(asked.long(1), address.subarray(0, asked.bytes(2, 4).readUInt32LE()));
  asked.write(asked.long(2), Uint8Array.of(address.length, 0, 0, 0));
  return "done";
}

/**
 * Prepares a recvfrom(2) or recvmsg(2), which the kernel then makes. The node writes the sender's address, and sets the room for it
 * to 0. So the kernel copies no byte of the unix socket's name, but still reports its length.
 */
function putSender(asked: Notification, { peer }: NameSocket, addressAt: bigint, lengthAt: bigint): void {
  if (!peer || addressAt === 0n) return;
  asked.write(addressAt, peer.subarray(0, asked.bytesAt(lengthAt, 4).readUInt32LE()));
  asked.write(lengthAt, new Uint8Array(4));
}

/** The address of this machine from which it would send there. Connecting a UDP socket sends nothing. */
function routeTo(family: number, address: Sockaddr): Sockaddr | undefined {
  const probe = c.socket(family, SOCK_DGRAM | OPEN.CLOEXEC, 0);
  if (probe < 0) return undefined;
  const local = wildcard(family);
  const isFound = c.connect(probe, address, address.length) === 0 &&
    c.getsockname(probe, local, Uint32Array.of(local.length)) === 0;
  c.close(probe);
  return isFound ? local : undefined;
}

function wildcard(family: number): Sockaddr {
  return new Uint8Array(sockaddrBytes(family)!).fill(family, 0, 1);
}
