import { CLIENT_TIMEOUT_MS, errorResponse, type Gate, logFault, type Site } from "../../faces/http/mod.ts";
import { backOffMs, Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { CertificateSource } from "./certificates/mod.ts";
import type { Wanted } from "./messages.ts";
import { pause, within } from "../../lib/async/pause.ts";
import { isLoopback } from "../../lib/io/reachable.ts";
import { Connections, tuneListener } from "./connections.ts";
import { serveConnection } from "./serve_connection.ts";
import {
  hasAddress,
  missingAddressText,
  openWhenPresent,
  type WaitingListener,
} from "../../lib/io/own_address.ts";
import { beginsWithFragment } from "./fragment.ts";

type Certificate = Awaited<ReturnType<CertificateSource>>;
type OnError = (reason: string | undefined) => void;

const RETRY_MS = 50;
/** How long the node's start waits for a first order, ms. */
const ORDER_MS = 10_000;
/** How often the source of certificates is asked while it fails, ms. It paces its own orders. */
const ASK_MS = 1000;
const PORT_TAKEN = "another program has taken this port. The listener opens as soon as it is free. " +
  "For another address, run lux9 open --off and then lux9 open";

/** One address that serves HTTP. It opens its socket anew for a new certificate. */
export class Listener implements Site {
  readonly isSecure: boolean;
  port: number;
  names: readonly string[] = [];
  #certificate: Certificate | undefined;
  #socket: Deno.Listener | undefined;
  readonly #underWay = new Set<Promise<unknown>>();
  #connections: Connections | undefined;
  readonly #closing = new AbortController();
  /** Why the socket is not open. */
  #waitingReason: string | undefined;
  #isLocalhost = false;
  #lastError: string | undefined;

  private constructor(
    readonly wanted: Wanted,
    readonly gate: Gate,
    readonly onChange: () => void,
    certificate?: Certificate,
  ) {
    this.isSecure = wanted.tls.by !== "nobody";
    this.port = wanted.port;
    this.#certificate = certificate;
    this.names = [...wanted.names, ...certificate?.names ?? []];
  }

  /**
   * Throws if the port or the certificate cannot be had, unless an authority is to issue it: then the listener turns clients away
   * until it has one. `onError` hears why a certificate is missing or not renewed, and undefined when that is over.
   *
   * If the machine lacks the address, the listener waits for it. `onChange` is called when `waiting` or the port has changed.
   */
  static async open(
    wanted: Wanted,
    gate: Gate,
    onError: OnError,
    onChange: () => void,
  ): Promise<Listener> {
    if (wanted.tls.by === "nobody" || wanted.tls.by === "proxy") {
      const listener = new Listener(wanted, gate, onChange);
      await listener.#listenOrWait();
      return listener;
    }
    const { certificateSource } = await import(import.meta.resolve("./certificates/mod.ts"));
    const source: CertificateSource = certificateSource(wanted, gate.node.folder);
    const listener = new Listener(
      wanted,
      gate,
      onChange,
      wanted.tls.by === "acme" ? undefined : await source(),
    );
    await listener.#listenOrWait();
    if (wanted.tls.by === "acme") {
      onError(`The certificate for ${wanted.names.join(", ")} is being ordered`);
    }
    const first = listener.#renew(source, onError);
    first.then(() => listener.#keepRenewing(source, onError));
    await within(ORDER_MS, first);
    return listener;
  }

  /** Browsers try ::1 first for `localhost`. A listener on 127.0.0.1 takes that too, or another user could pose as it. */
  claimLocalhost(): Listener[] {
    if (this.isSecure || this.wanted.hostname !== "127.0.0.1") return [];
    try {
      this.#isLocalhost = true;
      const twin = new Listener(
        { ...this.wanted, hostname: "::1", port: this.port },
        this.gate,
        this.onChange,
      );
      twin.#listen();
      return [twin];
    } catch (thrown) {
      // Any other failure means that the machine has no IPv6.
      this.#isLocalhost = errnoOf(thrown) !== Errno.EBUSY;
      return [];
    }
  }

  /** Where a browser finds it. */
  get url(): string {
    const { tls, hostname, names } = this.wanted;
    if (tls.by === "proxy") {
      return `https://${names[0]}${this.proxyPort ? `:${this.proxyPort}` : ""}${this.base}`;
    }
    const address = hostname.includes(":") ? `[${hostname}]` : hostname;
    const own = this.#isLocalhost || ["0.0.0.0", "::"].includes(hostname) ? "localhost" : address;
    if (tls.by === "nobody") return `http://${own}:${this.port}`;
    return `https://${(tls.by === "mesh" ? names : this.names)[0] ?? own}:${this.port}`;
  }

  /** Its URL for `reachableSite`, whose host may stand for all addresses. Undefined if it serves this machine only. */
  get outerUrl(): string | undefined {
    const { tls, hostname, names } = this.wanted;
    if (tls.by === "proxy") return this.url;
    if (isLoopback(hostname)) return undefined;
    const name = (tls.by === "mesh" ? names : this.names).find((one) => !isLoopback(one));
    return `https://${name ?? (hostname.includes(":") ? `[${hostname}]` : hostname)}:${this.port}`;
  }

  get isBehindProxy(): boolean {
    return this.wanted.tls.by === "proxy";
  }

  get proxyPort(): number | undefined {
    return this.wanted.proxyPort;
  }

  get base(): string {
    return this.wanted.path ?? "";
  }

  assign(peer: Deno.NetAddr, tokenId: string): void {
    this.#connections?.assign(peer, tokenId);
  }

  /** Resolves when all requests are answered. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#connections?.close();
    this.#socket?.close();
    await Promise.all(this.#underWay);
  }

  get waiting(): WaitingListener | undefined {
    return this.#waitingReason === undefined ? undefined : { address: this.url, reason: this.#waitingReason };
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async #listenOrWait(): Promise<void> {
    const { hostname } = this.wanted;
    const isPresent = await hasAddress(hostname);
    if (this.#isClosed) return;
    try {
      if (isPresent) return this.#listen();
    } catch (thrown) {
      if (!this.wanted.waitsForPort) throw thrown;
    }
    const report = (reason: string | undefined) => {
      this.#waitingReason = reason;
      this.onChange();
    };
    const open = () => {
      this.#listen();
      report(undefined);
    };
    report(isPresent ? PORT_TAKEN : missingAddressText(hostname));
    void openWhenPresent(
      hostname,
      this.#closing.signal,
      open,
      (thrown) => report(this.wanted.waitsForPort ? PORT_TAKEN : reasonOf(thrown)),
    );
  }

  #listen(): void {
    const { port, wanted: { hostname } } = this;
    const { names = [], cert, key } = this.#certificate ?? {};
    this.names = [...this.wanted.names, ...names];
    try {
      this.#socket = cert && key
        ? Deno.listenTls({ hostname, port, cert, key })
        : Deno.listen({ hostname, port });
    } catch (thrown) {
      throw new NineError(
        thrown instanceof Deno.errors.AddrInUse ? "EBUSY" : errnoOf(thrown),
        `Cannot serve HTTP on ${hostname}:${port}: ${reasonOf(thrown)}`,
      );
    }
    const address = this.#socket.addr as Deno.NetAddr;
    tuneListener(address);
    this.port = address.port;
    this.#connections ??= new Connections(address);
    this.#accept(this.#socket);
  }

  async #accept(socket: Deno.Listener): Promise<void> {
    // This socket only holds the port: nothing may pass it in the clear.
    const isWaiting = this.wanted.tls.by === "acme" && this.#certificate === undefined;
    while (this.#socket === socket && !this.#isClosed) {
      try {
        const conn = await socket.accept();
        if (isWaiting) {
          conn.close();
          continue;
        }
        const peer = conn.remoteAddr as Deno.NetAddr;
        let hasFragment = !this.#certificate && beginsWithFragment(conn);
        serveConnection(conn, (request) => {
          if (!hasFragment) return this.gate.answer(request, this, peer);
          hasFragment = false;
          return Promise.resolve(
            errorResponse(new NineError("EINVAL", "The URL has a fragment: write # as %23")),
          );
        }, this.#underWay);
        this.#connections?.accepted();
      } catch {
        // The process is out of descriptors, or the socket was closed.
        await pause(RETRY_MS);
      }
    }
  }

  /** Open connections go on. */
  async #reopen(): Promise<void> {
    this.#socket?.close();
    this.#socket = undefined;
    for (let tries = 1; !this.#socket && !this.waiting; tries++) {
      await pause(backOffMs({ firstMs: RETRY_MS, lastMs: CLIENT_TIMEOUT_MS }, tries));
      if (this.#isClosed) return;
      try {
        await this.#listenOrWait();
      } catch (thrown) {
        logFault(thrown);
      }
    }
  }

  async #keepRenewing(source: CertificateSource, onError: OnError): Promise<void> {
    // The first certificate may have been an old one.
    for (let ms = 0; !this.#isClosed; ms = Math.min(this.#lastError ? ASK_MS : Infinity, CLIENT_TIMEOUT_MS)) {
      await pause(ms);
      await this.#renew(source, onError);
    }
  }

  /** Never throws. */
  async #renew(source: CertificateSource, onError: OnError): Promise<void> {
    try {
      const next = await source();
      onError(this.#lastError = undefined);
      if (next.cert === this.#certificate?.cert) return;
      this.#certificate = next;
      await this.#reopen();
    } catch (thrown) {
      if (reasonOf(thrown) === this.#lastError) return;
      onError(this.#lastError = reasonOf(thrown));
      logFault(thrown);
    }
  }
}
