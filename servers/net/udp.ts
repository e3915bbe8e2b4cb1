import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { isIPv4 } from "node:net";
import { type MaybePromise, NineError, type RequestContext } from "lux9";
import {
  addressOfBytes,
  bytesOfAddress,
  type Endpoint,
  formatEndpoint,
  plainAddress,
  socketError,
} from "./address.ts";
import { Backlog, type Channel, CLOSED } from "./channel.ts";
import { Line } from "./line.ts";

/** Plan 9's Udphdr: raddr[16] laddr[16] ifcaddr[16] rport[2] lport[2]. */
const HEADER_BYTES = 52;
/** Datagrams beyond this are dropped until the conversation is read. Each counts with some overhead. */
const QUEUED_BYTES_MAX = 256 * 1024;
const OVERHEAD_BYTES = 256;
/** The callers that an announced port remembers, so that it may answer them. */
const CALLERS_MAX = 4096;
/** The only UDP port on which a node listens. */
const MULTICAST_DNS_PORT = 5353;

export async function dialUdp(remote: Endpoint): Promise<Channel> {
  checkPort(remote);
  const port = await UdpPort.bind({ host: isIPv4(remote.host) ? "0.0.0.0" : "::", port: 0 });
  return port.flowTo(remote, () => port.close());
}

/** Each caller gets a conversation of its own, by `listen`. */
export async function announceUdp(local: Endpoint): Promise<Channel> {
  const port = await UdpPort.bind(local);
  const backlog = new Backlog();
  port.onStranger = (from) => {
    if (!backlog.isFull) backlog.add(port.flowTo(from));
  };
  return {
    state: "Listen",
    local: port.local,
    accept: (call) => backlog.take(call),
    withHeaders(check) {
      backlog.close(CLOSED);
      return withHeaders(port, check);
    },
    close(failure) {
      backlog.close(failure ?? CLOSED);
      port.close(failure);
    },
  };
}

/** One conversation for all callers: each datagram has a header. `check` throws for an address that it may not send to first. */
function withHeaders(port: UdpPort, check: (to: Endpoint) => Promise<unknown>): Channel {
  const inbox = new Inbox();
  const callers = new Set<string>();
  port.onStranger = (from, data) => {
    const caller = formatEndpoint(from);
    callers.delete(caller);
    if (callers.add(caller).size > CALLERS_MAX) callers.delete(callers.values().next().value!);
    const datagram = new Uint8Array(HEADER_BYTES + data.length);
    for (const [i, { host }] of [from, port.local, port.local].entries()) {
      datagram.set(bytesOfAddress(host), 16 * i);
    }
    new DataView(datagram.buffer).setUint32(48, from.port << 16 | port.local.port);
    datagram.set(data, HEADER_BYTES);
    inbox.add(datagram);
  };
  return {
    state: "Open",
    local: port.local,
    read: (max, call) => inbox.take(max, call),
    async write(datagram) {
      if (datagram.length < HEADER_BYTES) {
        throw new NineError("EINVAL", `${datagram.length} bytes, but the header alone has ${HEADER_BYTES}`);
      }
      const to = { host: addressOfBytes(datagram.subarray(0, 16)), port: datagram[48] << 8 | datagram[49] };
      if (!callers.has(formatEndpoint(to))) await check(to);
      return HEADER_BYTES + await port.send(datagram.subarray(HEADER_BYTES), to);
    },
    close(failure) {
      inbox.close(failure);
      port.close();
    },
  };
}

/** A bound socket, which deals its datagrams out by their senders. */
class UdpPort {
  readonly local: Endpoint;
  /** Gets the datagrams of senders that have no flow. It may start one. */
  onStranger: ((from: Endpoint, data: Uint8Array) => void) | undefined;
  readonly #socket: Socket;
  readonly #flows = new Map<string, Inbox>();
  #isClosed = false;

  static async bind(local: Endpoint): Promise<UdpPort> {
    checkPort(local);
    const socket = createSocket(isIPv4(local.host) ? "udp4" : "udp6");
    await once(socket.bind(local.port, local.host), "listening").catch((thrown) => {
      socket.close();
      throw socketError(thrown, `Cannot listen on ${formatEndpoint(local)}`);
    });
    return new UdpPort(socket, local.host);
  }

  private constructor(socket: Socket, host: string) {
    this.#socket = socket;
    this.local = { host, port: socket.address().port };
    socket.on("error", ({ message }) => console.log(`udp ${formatEndpoint(this.local)}: ${message}`));
    socket.on("message", (data, { address, port }) => {
      const from = { host: plainAddress(address), port };
      const key = formatEndpoint(from);
      if (!this.#flows.has(key)) this.onStranger?.(from, data);
      this.#flows.get(key)?.add(data);
    });
  }

  flowTo(remote: Endpoint, onClose?: () => void): Channel {
    const key = formatEndpoint(remote);
    const inbox = new Inbox();
    this.#flows.set(key, inbox);
    return {
      state: "Open",
      local: this.local,
      remote,
      read: (max, call) => inbox.take(max, call),
      write: (data) => this.send(data, remote),
      close: (failure) => {
        this.#flows.delete(key);
        inbox.close(failure);
        onClose?.();
      },
    };
  }

  send(data: Uint8Array, to: Endpoint): Promise<number> {
    checkPort(to);
    if (this.#isClosed) throw CLOSED;
    if (to.port === 0) throw new NineError("EINVAL", "A datagram cannot go to port 0");
    const host = isIPv4(to.host) && !isIPv4(this.local.host) ? `::ffff:${to.host}` : to.host;
    const doing = `Cannot send ${data.length} bytes to ${formatEndpoint(to)}`;
    return new Promise((resolve, reject) =>
      this.#socket.send(
        data,
        to.port,
        host,
        (error) => error ? reject(socketError(error, doing)) : resolve(data.length),
      )
    );
  }

  close(failure?: NineError): void {
    this.#isClosed = true;
    this.#socket.close();
    for (const inbox of this.#flows.values()) inbox.close(failure);
  }
}

class Inbox {
  readonly #readers = new Line<Uint8Array>();
  readonly #datagrams: Uint8Array[] = [];
  #bytes = 0;

  add(datagram: Uint8Array): void {
    if (this.#bytes >= QUEUED_BYTES_MAX) return;
    this.#bytes += datagram.length + OVERHEAD_BYTES;
    // A copy, since the socket may have read it into a much larger buffer.
    this.#datagrams.push(new Uint8Array(datagram));
    this.#readers.advance();
  }

  /** As with recv(2), the rest of a longer datagram is lost. */
  take(max: number, call: RequestContext): MaybePromise<Uint8Array> {
    return this.#readers.join(() => {
      const datagram = this.#datagrams.shift();
      if (datagram) this.#bytes -= datagram.length + OVERHEAD_BYTES;
      return datagram?.subarray(0, max);
    }, call);
  }

  close(failure = CLOSED): void {
    this.#readers.fail(failure);
  }
}

function checkPort({ port }: Endpoint): void {
  if (port !== MULTICAST_DNS_PORT) return;
  throw new NineError("EACCES", `UDP port ${port} is the node's own, for multicast DNS`);
}
