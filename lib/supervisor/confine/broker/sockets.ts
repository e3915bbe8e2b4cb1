import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import {
  AF_INET,
  AF_INET6,
  c,
  endpointOf,
  errno,
  failure,
  isAtEndpoint,
  OPEN,
  peerOf,
  setSocketOption,
  SOCK_DGRAM,
  SOCK_STREAM,
  socketsAt,
} from "../../../../os/libc/mod.ts";
import { exists, NineError } from "../../../../os/mod.ts";
import { parseAddress } from "../address.ts";
import { checked } from "../descriptors.ts";
import type { Mandate } from "./broker.ts";
import { cText, type Notification } from "./notification.ts";

const EINPROGRESS = 115;
const SO_REUSEADDR = [1, 2] as const;
const SO_REUSEPORT = [1, 15] as const;
const BACKLOG = 511;
const DNS_PORT = 53;
/** For one granted name. */
const ADDRESSES_MAX = 256;

type Sockaddr = Uint8Array<ArrayBuffer>;

/**
 * Connects and listens for a server. The node makes a new socket and puts it in the place of the server's: borrowing that one
 * would need pidfd_getfd, which containers forbid.
 */
export class Sockets {
  readonly #connect: { readonly host: string; readonly port: number; known: string[] }[];
  readonly #listen: { readonly host: string; readonly port: number }[];
  readonly #hasNetwork: boolean;

  constructor({ connect, listen, network }: Mandate) {
    this.#hasNetwork = network;
    this.#connect = connect.map((text) => ({ ...parseAddress(text)!, known: [] }));
    this.#listen = listen.map((text) => parseAddress(text)!);
  }

  async connect(asked: Notification): Promise<void> {
    const address = addressOf(asked);
    if (!this.#hasNetwork && !await this.#isGranted(address) || isOfNode(address)) {
      throw new NineError("EACCES", "Not granted");
    }
    addScopeOfNameServer(address);
    const { socket, flags } = newSocket(asked, address, this.#isUdp(asked));
    const result = c.connect(socket, address, address.length) < 0 ? errno() : 0;
    if (result === 0 || result === EINPROGRESS) asked.replaceDescriptor(asked.int(0), socket, flags);
    if (result !== 0) throw failure(result, "Connect");
  }

  /** Answers bind(2). The filter turns listen(2) into nothing, since on an unbound socket it would take any port. */
  listen(asked: Notification): void {
    const address = addressOf(asked);
    const isListed = this.#listen.some(({ host, port }) => isAt(address, host, port));
    if (!isListed && !this.#hasNetwork) throw new NineError("EACCES", "Not granted");
    const isUdp = this.#isUdp(asked);
    const { socket, flags } = newSocket(asked, address, isUdp);
    if (!isUdp) setSocketOption(socket, SO_REUSEADDR, 1);
    // During a swap, two versions of a server listen. On any other port, this would take a share of another program's clients.
    if (isListed) setSocketOption(socket, SO_REUSEPORT, 1);
    checked(c.bind(socket, address, address.length), "Bind");
    if (!isUdp) checked(c.listen(socket, BACKLOG), "Listen");
    asked.replaceDescriptor(asked.int(0), socket, flags);
  }

  /** The kernel tells a socket's protocol in an attribute. A server that swaps the descriptor meanwhile gains nothing. */
  #isUdp(asked: Notification): boolean {
    if (!this.#hasNetwork) return false;
    const name = new Uint8Array(32);
    c.getxattr(cText(`${asked.proc}/fd/${asked.int(0)}`), cText("system.sockprotoname"), name, name.length);
    return new TextDecoder().decode(name).startsWith("UDP");
  }

  async #isGranted(address: Sockaddr): Promise<boolean> {
    const port = portOf(address);
    const named = this.#connect.filter(({ host }) => !isIP(host));
    if (port === DNS_PORT && named.length > 0 && nameServers().some((ip) => isAt(address, ip, port))) {
      return true;
    }
    const grants = this.#connect.filter((grant) => grant.port === port);
    const isKnown = (known: readonly string[]) => known.some((ip) => isAt(address, ip, port));
    if (grants.some(({ host, known }) => host === "*" || isKnown(known))) return true;
    for (const grant of grants) {
      const found = await lookup(grant.host, { all: true }).catch(() => []);
      // Earlier answers are kept: a name's addresses may rotate between the server's question and this one.
      grant.known = [...new Set([...found.map((one) => one.address), ...grant.known])].slice(
        0,
        ADDRESSES_MAX,
      );
      if (isKnown(grant.known)) return true;
    }
    return false;
  }
}

function addressOf(asked: Notification): Sockaddr {
  const family = asked.bytes(1, 2).readUInt16LE();
  const length = { [AF_INET]: 16, [AF_INET6]: 28 }[family];
  if (length === undefined || asked.int(2) < length) throw new NineError("EACCES", "Only IP can be granted");
  const address = asked.bytes(1, length);
  address.writeUInt16LE(family);
  return address;
}

/** A socket that blocks if the server's does. */
function newSocket(
  asked: Notification,
  address: Sockaddr,
  isUdp: boolean,
): { socket: number; flags: number } {
  const info = Deno.readTextFileSync(`${asked.proc}/fdinfo/${asked.int(0)}`);
  const flags = parseInt(/^flags:\s+(\d+)/m.exec(info)![1], 8);
  asked.checkAlive();
  return {
    socket: asked.own(
      c.socket(address[0], (isUdp ? SOCK_DGRAM : SOCK_STREAM) | OPEN.CLOEXEC | flags & OPEN.NONBLOCK, 0),
    ),
    flags,
  };
}

/** Whether the node listens on this port, and the host is this machine. A listener of the node may trust its clients. */
function isOfNode(address: Sockaddr): boolean {
  const probe = checked(c.socket(address[0], SOCK_STREAM | OPEN.CLOEXEC, 0), "Make a socket");
  // Only an address of this machine can be bound.
  const EADDRNOTAVAIL = 99;
  const isElsewhere = c.bind(probe, Uint8Array.from(address).fill(0, 2, 4), address.length) < 0 &&
    errno() === EADDRNOTAVAIL;
  c.close(probe);
  return !isElsewhere &&
    ["0.0.0.0", "::"].some((hostname) =>
      socketsAt({ transport: "tcp", hostname, port: portOf(address) }).some((fd) => !peerOf(fd))
    );
}

function portOf(address: Sockaddr): number {
  return address[2] << 8 | address[3];
}

function isAt(address: Sockaddr, hostname: string, port: number): boolean {
  const endpoint = endpointOf({ transport: "tcp", hostname, port });
  return endpoint !== undefined && isAtEndpoint(address, endpoint);
}

/**
 * A name server such as fe80::1%wlan0 is reached only with the index of its interface. A server may not ask the kernel for that, so
 * glibc leaves it at 0.
 */
function addScopeOfNameServer(address: Sockaddr): void {
  const SCOPE_ID = 24;
  const fields = new DataView(address.buffer, address.byteOffset);
  if (address[0] !== AF_INET6 || portOf(address) !== DNS_PORT || fields.getUint32(SCOPE_ID, true) !== 0) {
    return;
  }
  const name = nameServers().find((ip) => isAt(address, ip, DNS_PORT))?.split("%")[1];
  if (name) fields.setUint32(SCOPE_ID, c.if_nametoindex(cText(name)), true);
}

/** By resolv.conf(5), which means this machine if it names none. */
function nameServers(): string[] {
  const text = exists("/etc/resolv.conf") ? Deno.readTextFileSync("/etc/resolv.conf") : "";
  const named = Array.from(text.matchAll(/^nameserver[ \t]+(\S+)/gm), ([, ip]) => ip);
  return named.length > 0 ? named : ["127.0.0.1"];
}
