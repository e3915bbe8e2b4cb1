import { Errno, errnoOf, NineError, parseAddress, reasonOf } from "../../../9p/mod.ts";
import type { Listener, TcpAddress } from "../tls/mod.ts";
import { addressesOf, isLoopback } from "./own_addresses.ts";

export interface ListenersOptions {
  /** Dial strings. Undefined for all addresses of both families. */
  readonly listen: readonly string[] | undefined;
  /** Tried first for an address with port 0. */
  readonly port: number | undefined;
  open(host: string, port: number): Listener;
  report(message: string): void;
}

/** An address to listen at; `host` is undefined for all. */
interface ListenAddress {
  readonly host: string | undefined;
  readonly port: number;
  listeners: Listener[];
  failure?: string;
}

/**
 * The ports at which members connect. One that cannot be opened is tried again: its address may appear when a network comes
 * up.
 */
export class Listeners {
  readonly #places: ListenAddress[];

  /** Throws EINVAL for an address that is not TCP. */
  constructor(readonly options: ListenersOptions) {
    this.#places = (options.listen?.map(tcpAddress) ?? [{ host: undefined, port: 0 }])
      .map(({ host, port }) => ({ host, port, listeners: [] }));
  }

  get addresses(): string[] {
    return this.#all.flatMap(({ host, port }) => addressesOf(host, port));
  }

  get ports(): number[] {
    return [...new Set(this.#all.map(({ port }) => port))];
  }

  /** The widest place at which other machines can connect. The UDP socket takes the same. */
  get shared(): { readonly host: string; readonly port: number } | undefined {
    return this.#all.find(({ host }) => host === "::") ?? this.#all.find(({ host }) => !isLoopback(host));
  }

  /** The port that was chosen for port 0. */
  get chosenPort(): number | undefined {
    return this.#places.find(({ port }) => port === 0)?.listeners[0]?.port;
  }

  /** Why an address is not listened at. */
  get failure(): string | undefined {
    return this.#places.find(({ failure }) => failure !== undefined)?.failure;
  }

  /** Opens those that are not open yet. */
  open(): void {
    for (const address of this.#places) {
      if (address.listeners.length > 0) continue;
      try {
        address.listeners = this.#openPlace(address);
        address.failure = undefined;
      } catch (thrown) {
        if (address.failure !== reasonOf(thrown)) this.options.report(address.failure = reasonOf(thrown));
      }
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#all.map((listener) => listener.close()));
  }

  get #all(): Listener[] {
    return this.#places.flatMap(({ listeners }) => listeners);
  }

  #openPlace({ host, port }: ListenAddress): Listener[] {
    const open = (port: number) => host === undefined ? this.#openAll(port) : [this.options.open(host, port)];
    try {
      return open(port || (this.options.port ?? 0));
    } catch (thrown) {
      if (port !== 0 || errnoOf(thrown) !== Errno.EBUSY) throw thrown;
      return open(0);
    }
  }

  #openAll(port: number): Listener[] {
    let v6: Listener;
    try {
      v6 = this.options.open("::", port);
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.EBUSY) throw thrown;
      // The kernel has no IPv6.
      return [this.options.open("0.0.0.0", port)];
    }
    try {
      return [v6, this.options.open("0.0.0.0", v6.port)];
    } catch {
      // As is usual, the first socket takes IPv4 too (IPV6_V6ONLY in ipv6(7)).
      return [v6];
    }
  }
}

function tcpAddress(text: string): TcpAddress {
  const address = parseAddress(text);
  if (address.net === "tcp") return address;
  throw new NineError("EINVAL", `Members connect by TCP, and ${text} is a socket`);
}
