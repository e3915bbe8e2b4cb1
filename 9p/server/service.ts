import { type Address, formatAddress } from "../address.ts";
import { accept } from "./transport/accept.ts";
import { Connection } from "./transport/connection.ts";
import type { Duplex } from "./transport/duplex.ts";
import { Attention, withPolling } from "./eager/mod.ts";
import type { Engine } from "./engine.ts";
import type { Listener } from "./session.ts";
import { openSocket } from "./transport/socket.ts";
import { isListenedOn } from "./transport/unix_peer.ts";
import { pause, within } from "../../lib/async/pause.ts";

/** How long `stop` waits for requests that are under way, ms. */
const DRAIN_MS = 2000;
/** And then for files to be closed: one of an import whose other side hangs never is. */
const CLOSE_MS = 300;
/** Before a successor takes over, a connection of at most this age is taken for a short command, which gets some time to end. */
const COMMAND_AGE_MS = 2000;
const COMMAND_MS = 500;

export interface ServiceOptions {
  /**
   * Whether to look for the next request of a lone busy TCP client for some 50 µs before sleeping. By default unless
   * the environment has LUX9_POLL=0.
   */
  readonly poll?: boolean;
}

/** A tree that is served on sockets. */
export class Service {
  readonly connections = new Set<Connection>();
  readonly #sockets: {
    socket: Deno.Listener;
    address: Address;
    listener: Listener;
    accepting: Promise<void>;
  }[] = [];

  readonly #attention: Attention | undefined;
  /** Set from the farewell on: a client that comes back must reach the successor. */
  #hasLeft = false;

  constructor(readonly engine: Engine, { poll = isPollWanted() }: ServiceOptions = {}) {
    if (poll) this.#attention = new Attention();
  }

  /**
   * Listens, and serves clients until `stop`. Returns the address, with the port that was found for port 0.
   * Throws EBUSY, EACCES or EINVAL with what to do.
   */
  listen(wanted: Address, who: Omit<Listener, "address">): Address {
    const socket = openSocket(wanted);
    const address = wanted.net === "tcp" ? { ...wanted, port: (socket.addr as Deno.NetAddr).port } : wanted;
    const listener: Listener = { ...who, address: formatAddress(address) };
    const accepting = accept(socket, (conn) => {
      this.serve(this.#attention ? withPolling(conn, this.#attention) : conn, listener);
    }, (thrown) => this.engine.reportQuiet(thrown));
    this.#sockets.push({ socket, address, listener, accepting });
    return address;
  }

  /** Closes the listener that `listen` returned this for. Its clients are closed once their requests are answered. */
  async unlisten(address: Address): Promise<void> {
    const at = this.#sockets.findIndex((one) => one.address === address);
    if (at === -1) return;
    const [{ socket, listener, accepting }] = this.#sockets.splice(at, 1);
    socket.close();
    // The port is free only when the pending accept has ended.
    await accepting;
    if (address.net === "unix") removeIfLeft(address.path);
    const clients = [...this.connections].filter(({ session }) => session.listener === listener);
    // Not awaited: one of those requests may be the one that has asked for this.
    void drained(clients).then(() => clients.forEach((client) => client.close()));
  }

  /** Serves a client that has come another way, until it goes. */
  serve(duplex: Duplex, listener: Listener): void {
    if (this.#hasLeft) return duplex.close();
    const connection = new Connection(this.engine, listener, duplex);
    this.connections.add(connection);
    connection.run().finally(() => this.connections.delete(connection));
  }

  /**
   * Takes no more clients, finishes what is under way, closes the others, and removes its unix sockets. With `hasSuccessor`,
   * clients that have asked for it get a farewell, so that they can send again what was not answered.
   */
  async stop({ hasSuccessor = false } = {}): Promise<void> {
    const { grace } = this.engine;
    if (grace) grace.isStopping = true;
    for (const { socket } of this.#sockets) socket.close();
    if (hasSuccessor) await this.#sayFarewell();
    await drained(this.connections);
    const closed = Promise.all([...this.connections].map((connection) => connection.stop()));
    await within(CLOSE_MS, closed);
    grace?.stop();
    for (const { address } of this.#sockets) if (address.net === "unix") removeIfLeft(address.path);
    this.#sockets.length = 0;
  }

  async #sayFarewell(): Promise<void> {
    this.#hasLeft = true;
    const since = performance.now() - COMMAND_AGE_MS;
    const isAny = (test: (connection: Connection) => boolean) => this.connections.values().some(test);
    await waitWhile(
      () => isAny(({ session, beganAtMs }) => !session.takesFarewell && beganAtMs > since),
      COMMAND_MS,
    );
    const takers = [...this.connections].filter(({ session }) => session.takesFarewell);
    for (const connection of takers) connection.ignoresRequests = true;
    await drained(takers);
    for (const connection of takers) {
      if (this.connections.has(connection) && !connection.isBusy) connection.sayFarewell();
    }
    // The client closes. Otherwise its next write could fail before it has read the farewell.
    await waitWhile(() => isAny((connection) => connection.ignoresRequests), COMMAND_MS);
  }
}

/** Until no request is under way, though not for ever: a blocked read has no end. */
function drained(connections: Iterable<Connection>): Promise<void> {
  return waitWhile(() => [...connections].some((connection) => connection.isBusy), DRAIN_MS);
}

async function waitWhile(holds: () => boolean, msMax: number): Promise<void> {
  const until = performance.now() + msMax;
  while (performance.now() < until && holds()) await pause(10);
}

function isPollWanted(): boolean {
  const { state } = Deno.permissions.querySync({ name: "env", variable: "LUX9_POLL" });
  return state !== "granted" || Deno.env.get("LUX9_POLL") !== "0";
}

/** Somebody else may listen there since this listener was closed. */
function removeIfLeft(path: string): void {
  try {
    if (!isListenedOn(path)) Deno.removeSync(path);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
  }
}
