import { backOffMs } from "../../../os/mod.ts";
import type { ConnectedPeer, ConnectedPeers, PeerIdentity } from "./connected_peers.ts";
import type { ExchangePart } from "./wire/peer_connection.ts";

const STALL_MS = 60_000;
/** The limit doubles after each stall, up to this often: a step of an exchange may be slow rather than stuck. */
const DOUBLINGS_MAX = 4;
/** The number of checks within one limit. */
const LOOKS = 4;

export interface StallsOptions {
  readonly met: ConnectedPeers;
  readonly stallMs: number | undefined;
  /** This replica's heads. */
  has(): string;
  /** Whether exchanges run on the stream to that peer. */
  isActive(key: string): boolean;
  /** Called before the connection to a peer that does not answer is closed. */
  onSilent(met: ConnectedPeer, reason: string): void;
}

/** Detects stalled peers and closes their connections. One side then dials again, and both sides start afresh. */
export class Stalls implements Disposable {
  readonly #options: StallsOptions;
  readonly #stallMs: number;
  /** The stalls of each peer since its last finished exchange, by key. They outlive connections. */
  readonly #stalled = new Map<string, { readonly times: number; readonly reason: string | undefined }>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: StallsOptions) {
    this.#options = options;
    this.#stallMs = options.stallMs ?? STALL_MS;
  }

  limitsFor({ key }: PeerIdentity): Required<Pick<ExchangePart, "silentMs" | "stallTimeoutMs">> {
    const stalls = this.#stalled.get(key)?.times ?? 0;
    const ms = backOffMs({ firstMs: this.#stallMs, lastMs: this.#stallMs * 2 ** DOUBLINGS_MAX }, stalls + 1);
    return { silentMs: ms, stallTimeoutMs: ms };
  }

  /** Why this node closed the last connection to that peer. */
  reasonOf({ key }: PeerIdentity): string | undefined {
    return this.#stalled.get(key)?.reason;
  }

  restart({ peer: { key }, connections, reason }: ConnectedPeer): void {
    this.#stalled.set(key, { times: (this.#stalled.get(key)?.times ?? 0) + 1, reason });
    for (const connection of [...connections]) connection.close();
  }

  forget({ key }: PeerIdentity): void {
    this.#stalled.delete(key);
  }

  /** Polls each peer that seems to differ while no exchange runs, because a hint may have been lost. */
  watch(): void {
    if (this.#timer !== undefined || this.#waiting().length === 0) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      for (const met of this.#waiting()) this.#ask(met);
      this.watch();
    }, this.#stallMs / LOOKS).unref();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }

  #waiting(): ConnectedPeer[] {
    const own = this.#options.has();
    return [...this.#options.met].filter(({ peer, connections, has, isExchanging }) =>
      connections.length > 0 && this.#options.isActive(peer.key) && has !== own && !isExchanging
    );
  }

  #ask(met: ConnectedPeer): void {
    const connection = met.connections.at(-1)!;
    const { questions } = connection;
    if (questions.waitedMs < this.limitsFor(met.peer).silentMs) {
      questions.ask();
      return;
    }
    const seconds = Math.round(questions.waitedMs / 1000);
    this.#options.onSilent(met, `The peer did not answer for ${seconds} s: it is connected again`);
    this.restart(met);
  }
}
