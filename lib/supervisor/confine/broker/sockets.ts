import {
  AF_INET6,
  c,
  errno,
  failure,
  OPEN,
  peerOf,
  setSocketOption,
  SOCK_DGRAM,
  SOCK_STREAM,
  socketsAt,
} from "../../../../os/libc/mod.ts";
import { NineError } from "../../../../os/mod.ts";
import { looksNamesUp, parseAddress } from "../address.ts";
import { checked } from "../descriptors.ts";
import type { Mandate } from "./broker.ts";
import { addressesOf } from "./machine_hosts.ts";
import { NameSockets } from "./name_sockets.ts";
import { type Answer, cText, type Notification } from "./notification.ts";
import {
  addressOf,
  DNS_PORT,
  isAt,
  isNameServer,
  nameServers,
  portOf,
  SCOPE_ID,
  type Sockaddr,
} from "./sockaddr.ts";

const EINPROGRESS = 115;
const SO_REUSEADDR = [1, 2] as const;
const SO_REUSEPORT = [1, 15] as const;
const BACKLOG = 511;
/** For one granted name. */
const ADDRESSES_MAX = 256;

/**
 * Connects and listens for a server. The node makes a new socket and puts it in the place of the server's: borrowing that one
 * would need pidfd_getfd, which containers forbid.
 */
export class Sockets {
  readonly #connect: { readonly host: string; readonly port: number; known: readonly string[] }[];
  readonly #listen: { readonly host: string; readonly port: number }[];
  readonly #hasNetwork: boolean;
  readonly #names: NameSockets | undefined;

  constructor({ connect, listen, network, known }: Mandate) {
    this.#hasNetwork = network;
    this.#connect = connect.map((text, i) => ({ ...parseAddress(text)!, known: known?.[i] ?? [] }));
    this.#listen = listen.map((text) => parseAddress(text)!);
    this.#names = looksNamesUp({ connect, network })
      ? new NameSockets({
        addresses: (name) => this.#addressesOf(name),
        found: (name, all) => this.#note(name, all),
      })
      : undefined;
  }

  get known(): Mandate["known"] {
    return this.#connect.map(({ known }) => known);
  }

  /** Whether the server has connections on which the node answers for a name server. */
  get servesNames(): boolean {
    return this.#names?.areOpen === true;
  }

  async answer(asked: Notification): Promise<Answer> {
    const answer = this.#names?.answer(asked);
    if (answer) return answer;
    if (asked.call === "connect") await this.#connectTo(asked);
    else this.#listenAt(asked);
    return "done";
  }

  async #connectTo(asked: Notification): Promise<void> {
    const address = addressOf(asked, 1);
    const isGranted = this.#hasNetwork || await this.#isGranted(address);
    if (!isGranted && this.#names && isNameServer(address)) {
      return this.#names.connectStream(asked, address, flagsOf(asked));
    }
    if (!isGranted || isOfNode(address)) throw new NineError("EACCES", "Not granted");
    addScopeOfNameServer(address);
    const { socket, flags } = newSocket(asked, address, this.#isUdp(asked));
    const result = c.connect(socket, address, address.length) < 0 ? errno() : 0;
    if (result === 0 || result === EINPROGRESS) asked.replaceDescriptor(asked.int(0), socket, flags);
    if (result !== 0) throw failure(result, "Connect");
  }

  /** Answers bind(2). The filter turns listen(2) into nothing, since on an unbound socket it would take any port. */
  #listenAt(asked: Notification): void {
    const address = addressOf(asked, 1);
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

  /** Looks a host up, and notes the addresses of a granted one. */
  async #addressesOf(name: string): Promise<string[]> {
    const found = await addressesOf(name);
    this.#note(name, found);
    return found;
  }

  #note(name: string, found: readonly string[]): void {
    for (const grant of this.#connect.filter(({ host }) => host.toLowerCase() === name.toLowerCase())) {
      // Earlier answers are kept: a name's addresses may rotate between the server's question and its connection.
      grant.known = [...new Set([...found, ...grant.known])].slice(0, ADDRESSES_MAX);
    }
  }

  async #isGranted(address: Sockaddr): Promise<boolean> {
    const port = portOf(address);
    const grants = this.#connect.filter((grant) => grant.port === port);
    const isKnown = (known: readonly string[]) => known.some((ip) => isAt(address, ip, port));
    if (grants.some(({ host, known }) => host === "*" || isKnown(known))) return true;
    for (const grant of grants) {
      // A name that is not found grants no further address.
      await this.#addressesOf(grant.host).catch(() => {});
      if (isKnown(grant.known)) return true;
    }
    return false;
  }
}

/** A socket that blocks if the server's does. */
function newSocket(
  asked: Notification,
  address: Sockaddr,
  isUdp: boolean,
): { socket: number; flags: number } {
  const flags = flagsOf(asked);
  return {
    socket: asked.own(
      c.socket(address[0], (isUdp ? SOCK_DGRAM : SOCK_STREAM) | OPEN.CLOEXEC | flags & OPEN.NONBLOCK, 0),
    ),
    flags,
  };
}

/** The flags of the server's socket, as open(2) has them. */
function flagsOf(asked: Notification): number {
  const info = Deno.readTextFileSync(`${asked.proc}/fdinfo/${asked.int(0)}`);
  asked.checkAlive();
  return parseInt(/^flags:\s+(\d+)/m.exec(info)![1], 8);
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

/**
 * A name server such as fe80::1%wlan0 is reached only with the index of its interface. A server may not ask the kernel for that, so
 * glibc leaves it at 0.
 */
function addScopeOfNameServer(address: Sockaddr): void {
  const fields = new DataView(address.buffer, address.byteOffset);
  if (address[0] !== AF_INET6 || portOf(address) !== DNS_PORT || fields.getUint32(SCOPE_ID, true) !== 0) {
    return;
  }
  const name = nameServers().find((ip) => isAt(address, ip, DNS_PORT))?.split("%")[1];
  if (name) fields.setUint32(SCOPE_ID, c.if_nametoindex(cText(name)), true);
}
