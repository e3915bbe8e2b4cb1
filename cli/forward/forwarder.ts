import type { Tree } from "../../9p/mod.ts";
import { pause, within } from "../../lib/async/pause.ts";
import { Slots } from "../../lib/async/slots.ts";
import { backOffMs, Errno, errnoOf, reasonOf } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { note, visible, warn } from "../base/output.ts";
import { NodeCarrier } from "./node_carrier.ts";
import { COPIED_MAX, relay, reset } from "./relay.ts";
import {
  type Announced,
  type Conversation,
  type HostAndPort,
  isStale,
  reasonAt,
  RemoteNet,
} from "./remote_net.ts";
import { answerSocks, readSocksRequest } from "./socks.ts";

/** A little below the conversations that a node gives another. */
const CONNECTIONS_MAX = 2032;
/** Each dial has requests that wait, of which a node allows only so many. */
const DIALS_MAX = 128;
const SOCKS_REQUEST_MS = 10_000;
const RETRY = { firstMs: 200, lastMs: 5000 };
/** The same warning is printed once in this time. */
const REPEAT_MS = 5000;
const WARNINGS_MAX = 100;

/** Carries connections through another node. It outlives restarts of both nodes, although the connections do not. */
export class Forwarder {
  #limit = COPIED_MAX;
  #onClosed: (() => void) | undefined;
  readonly #dials = new Slots(DIALS_MAX);
  #carrier: NodeCarrier | undefined;
  readonly #warned = new Set<string>();
  #open = 0;
  #tree: Tree;
  #net: Promise<RemoteNet | undefined> = Promise.resolve(undefined);

  /** `reach` connects to this machine's node again. */
  constructor(readonly node: string, readonly home: string, tree: Tree, readonly reach: () => Promise<Tree>) {
    this.#tree = tree;
  }

  /** The other node's `/net`, by this node's current connection. */
  net(): Promise<RemoteNet> {
    const next = this.#net.then(async (net) => {
      if (this.#tree.client.end) {
        this.#tree = await this.reach();
        this.#carrier = undefined;
      } else if (net) return net;
      net = await RemoteNet.of(this.#tree, this.node);
      this.#carrier ??= await NodeCarrier.of(this.#tree, this.home, this.node);
      this.#limit = this.#carrier ? CONNECTIONS_MAX : COPIED_MAX;
      return net;
    });
    this.#net = next.catch(() => undefined);
    return next;
  }

  /** Connects each caller to `target`, or to the address of its SOCKS request. It never ends. */
  async serve(listener: Deno.TcpListener, target: HostAndPort | "socks"): Promise<never> {
    for (;;) {
      const release = await this.#slot();
      try {
        const socket = await listener.accept();
        void this.#carry(socket, target).finally(() => (socket[Symbol.dispose](), release()));
      } catch (thrown) {
        release();
        this.#warn(`Cannot accept a connection: ${reasonOf(thrown)}`);
        await pause(RETRY.firstMs);
      }
    }
  }

  /** Connects each caller of the other node's port to `target` from here, and announces the port again if it is lost. */
  async serveReverse(first: Announced, host: string, target: HostAndPort): Promise<never> {
    const at = { host, port: first.port };
    let announced: Announced | undefined = first;
    for (let failures = 0;;) {
      const release = await this.#slot();
      try {
        if (!announced) {
          announced = await this.#again((net) => net.announce(at));
          note(`${visible(this.node)} listens on ${addressText(at)} again`);
        }
        void this.#carryReverse(await announced.accept(), target).finally(release);
        failures = 0;
      } catch (thrown) {
        release();
        this.#warn(`${addressText(at)} on ${this.node}: ${this.#reason(thrown)}`);
        // An outage fails the wait for a caller, but the open `ctl` outlasts it, and holds the port.
        if (errnoOf(thrown) !== Errno.ENOTCONN || !await announced?.isHeld()) {
          await announced?.[Symbol.asyncDispose]();
          announced = undefined;
        }
        await pause(backOffMs(RETRY, ++failures));
      }
    }
  }

  async #carry(socket: Deno.TcpConn, target: HostAndPort | "socks"): Promise<void> {
    const isSocks = target === "socks";
    const to = !isSocks ? target : await within(SOCKS_REQUEST_MS, readSocksRequest(socket))
      .catch((thrown) => this.#warn(reasonOf(thrown)));
    if (!to) return;
    try {
      await using remote = await this.#again((net) => net.dial(to)).catch(async (thrown) => {
        if (isSocks) await answerSocks(socket, thrown).catch(() => {});
        else reset(socket);
        throw thrown;
      });
      if (isSocks) await answerSocks(socket).catch(() => {});
      await relay(socket, remote, this.#carrier).finally(() => socket[Symbol.dispose]());
    } catch (thrown) {
      this.#warn(`${addressText(to)} via ${this.node}: ${this.#reason(thrown)}`);
    }
  }

  async #carryReverse(called: Conversation, target: HostAndPort): Promise<void> {
    await using remote = called;
    const fail = (reason: string) =>
      this.#warn(`${addressText(target)} for a call to ${this.node}: ${reason}`);
    using socket = await Deno.connect({ hostname: target.host, port: target.port })
      .catch((thrown) => void fail(reasonOf(thrown)));
    if (socket) await relay(socket, remote, this.#carrier).catch((thrown) => fail(this.#reason(thrown)));
  }

  /** The kept fids are stale if `/net` was off meanwhile. Nothing was dialled by them then, so a second try repeats nothing. */
  async #again<T>(act: (net: RemoteNet) => Promise<T>): Promise<T> {
    using _slot = { [Symbol.dispose]: await this.#dials.take() };
    const net = await this.net();
    return await act(net).catch(async (thrown) => {
      if (!isStale(thrown)) throw thrown;
      this.#net = this.#net.then((now) => now === net ? void net.close() : now);
      return await act(await this.net());
    });
  }

  /** While none is free, new connections wait in the listener's backlog. */
  async #slot(): Promise<() => void> {
    while (this.#open >= this.#limit) {
      this.#warn(
        `${this.#limit} connections are open, which is the limit: new ones wait until some close`,
      );
      await new Promise<void>((wake) => this.#onClosed = wake);
    }
    this.#open++;
    return () => (this.#open--, this.#onClosed?.());
  }

  #reason(thrown: unknown): string {
    if (thrown instanceof Exit) return thrown.message;
    return this.#tree.client.end
      ? "The connection to this machine's node was lost"
      : reasonAt(this.node, thrown);
  }

  #warn(message: string): undefined {
    if (this.#warned.has(message) || this.#warned.size >= WARNINGS_MAX) return;
    this.#warned.add(message);
    setTimeout(() => this.#warned.delete(message), REPEAT_MS);
    warn(visible(message));
  }
}

export function addressText({ host, port }: HostAndPort): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}
