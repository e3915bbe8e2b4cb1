import type { Connection } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { once } from "node:events";
import { Socket } from "node:net";
import { stretched } from "../../../../lib/time/slowdown.ts";
import { firstOf } from "../../../../lib/async/first_of.ts";
import { onAbort } from "../../../../lib/async/or_aborted.ts";
import { c, F_DUPFD_CLOEXEC } from "../../../../os/libc/mod.ts";
import { NineError, reasonOf } from "../../../../os/mod.ts";
import type { Endpoint } from "../messages.ts";
import type { Components } from "./components.ts";
import type { Links } from "./links.ts";
import { peerOf } from "./peer_ids.ts";
import { SocketConnection } from "./socket_connection.ts";

/** The delay before a member's next address is tried. */
const STAGGER_MS = 250;
/** TCP retransmits after 1, 3 and 7 s, so beyond 3 s a new attempt finds a returning host sooner. */
const CONNECT_MS = 3500;
/** The first byte of multistream-select. */
const MULTISTREAM = 19;
/** libp2p needs an address for each connection, and dials none of them. */
const NOWHERE = "/ip4/127.0.0.1/tcp/1";

/** Turns sockets and circuits into connections of libp2p. `Links` takes them from there. */
export class Dialler {
  constructor(readonly components: Components, readonly links: Links) {}

  /** `fd` is lent by the main isolate. */
  async accept(fd: number, address: string, signal: AbortSignal): Promise<void> {
    const own = c.fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (own < 0) throw new NineError("EMFILE", "No descriptor is left for a connection of libp2p");
    // Without `allowHalfOpen` the other end's close starts a shutdown, and Deno never frees a socket that is destroyed during one.
    const socket = new Socket({ fd: own, allowHalfOpen: true });
    const [, host, port] = address.replace(/%[^!]*/, "").split("!");
    const connection = new SocketConnection(socket, address, this.#init("inbound", multiaddrOf(host, port)));
    try {
      await this.components.upgrader.upgradeInbound(connection, { signal });
      connection.isProven = true;
    } catch (thrown) {
      connection.abort(thrown as Error);
    }
  }

  async dial(key: string, endpoints: readonly Endpoint[], signal: AbortSignal): Promise<void> {
    if (this.links.best(key)?.isDirect) return;
    if (endpoints.length === 0) {
      throw new NineError("EHOSTUNREACH", `No address of ${key.slice(0, 8)} is known`);
    }
    const attempts = endpoints.map((endpoint) => (signal: AbortSignal) =>
      this.#dialOne(key, endpoint, signal)
    );
    await firstOf(attempts, stretched(STAGGER_MS), signal);
  }

  async dialThrough(key: string, relay: string, signal: AbortSignal): Promise<void> {
    if (this.links.best(key)) return;
    await this.links.settled(relay, signal);
    if (!this.links.best(relay)?.isDirect) {
      throw new NineError("EHOSTUNREACH", `There is no direct link with the relay ${relay.slice(0, 8)}`);
    }
    const address = multiaddr(`${NOWHERE}/p2p/${peerOf(relay)}/p2p-circuit/p2p/${peerOf(key)}`);
    try {
      await this.links.greeted(await this.components.transportManager.dial(address, { signal }), signal);
    } catch (thrown) {
      throw new NineError("EHOSTUNREACH", `No way through ${relay.slice(0, 8)}: ${reasonOf(thrown)}`);
    }
  }

  async #dialOne(key: string, { host, port }: Endpoint, signal: AbortSignal): Promise<{ close(): void }> {
    const address = `tcp!${host}!${port}`;
    const socket = await connect(host, port, signal).catch((thrown) => {
      throw new NineError("EHOSTUNREACH", `${address}: ${reasonOf(thrown)}`);
    });
    const remote = `${multiaddrOf(socket.remoteAddress?.replace(/%.*/, "") ?? "0.0.0.0", port)}/p2p/${
      peerOf(key)
    }`;
    const raw = new SocketConnection(socket, address, this.#init("outbound", remote));
    let connection: Connection | undefined;
    try {
      connection = await this.components.upgrader.upgradeOutbound(raw, { signal });
      raw.isProven = true;
      await this.links.greeted(connection, signal);
      // `Links` closes the spare one if two attempts succeed.
      return { close: () => {} };
    } catch (thrown) {
      const error = signal.aborted
        ? new NineError("EHOSTUNREACH", "No answer")
        : whyFailed(raw, connection, thrown);
      (connection ?? raw).abort(error);
      throw new NineError(error.errno, `${address}: ${error.message}`);
    }
  }

  #init(direction: "inbound" | "outbound", remote: string) {
    return { direction, remoteAddr: multiaddr(remote), log: this.components.logger.forComponent("lux9") };
  }
}

async function connect(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  signal.throwIfAborted();
  const socket = new Socket({ allowHalfOpen: true });
  using _listener = onAbort(signal, () => socket.destroy(new Error("The attempt was given up")));
  const maxMs = stretched(CONNECT_MS);
  using _timer = setTimeout(() => socket.destroy(new Error(`It did not answer within ${maxMs} ms`)), maxMs);
  await once(socket.connect({ host, port }), "connect");
  return socket.setNoDelay(true);
}

/** libp2p wraps all failures of a handshake in one error, so the cause is read from how far the handshake came. */
function whyFailed(raw: SocketConnection, connection: Connection | undefined, thrown: unknown): NineError {
  if (thrown instanceof NineError) return thrown;
  if (raw.firstByte !== undefined && raw.firstByte !== MULTISTREAM) {
    return new NineError("EPROTO", "The port does not speak libp2p");
  }
  if (
    connection === undefined && raw.status === "open" && (thrown as Error).name === "EncryptionFailedError"
  ) {
    return new NineError("EACCES", "what answers there does not hold the member's key");
  }
  return new NineError(
    "EHOSTUNREACH",
    raw.status === "open" ? reasonOf(thrown) : "It hung up during the handshake",
  );
}

function multiaddrOf(host: string, port: number | string): string {
  return `/ip${host.includes(":") ? 6 : 4}/${host}/tcp/${port}`;
}
