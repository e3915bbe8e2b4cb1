import type { ConnectedPeers, PeerIdentity } from "../connected_peers.ts";
import { Dials, type DialsOptions } from "./dials.ts";
import type { StreamSchedule } from "../schedule/stream_schedule.ts";

export interface HoldersOptions extends DialsOptions {
  readonly schedule: StreamSchedule;
  readonly met: ConnectedPeers;
}

/** The other holders that can be asked something now, whether or not a stream to them is open. */
export class Holders implements Disposable {
  readonly dials: Dials;
  readonly #options: HoldersOptions;
  /** Those that may be dialled. */
  #dialled = new Map<string, PeerIdentity>();

  constructor(options: HoldersOptions) {
    this.#options = options;
    this.dials = new Dials(options);
  }

  get isAny(): boolean {
    return this.#dialled.size > 0 || this.#options.met.keys().length > 0;
  }

  /** `denied` are the keys of those with which this node may not exchange. */
  set(holders: readonly PeerIdentity[], denied: readonly string[]): void {
    const before = this.#dialled;
    this.#dialled = new Map(holders.map((peer) => [peer.key, peer]));
    for (const key of denied) this.#dialled.delete(key);
    this.#options.schedule.setHolders({ keys: holders.map(({ key }) => key), denied }, performance.now());
    for (const [key, peer] of before) if (!this.#dialled.has(key)) this.dials.forget(peer);
  }

  /** Undefined unless it may be dialled. */
  get(key: string): PeerIdentity | undefined {
    return this.#dialled.get(key);
  }

  /** The keys of all, those first that are likeliest to have missing contents. */
  sources(): string[] {
    const { met, schedule } = this.#options;
    return [...met.keys().filter((key) => !this.#dialled.has(key)), ...schedule.sources()];
  }

  /** Opens a stream to a holder unless there is one, and keeps it open for a while. Resolves also if the dial fails. */
  async reach(key: string): Promise<void> {
    const { met, schedule } = this.#options;
    const peer = this.#dialled.get(key);
    const isOpen = met.find(key)?.connections.at(-1)?.isGone === false;
    if (!isOpen && peer !== undefined) await this.dials.dial(peer);
    schedule.used(key, performance.now());
  }

  [Symbol.dispose](): void {
    this.#dialled.clear();
    this.dials[Symbol.dispose]();
  }
}
