import type { Key } from "../../membership/mod.ts";
import type { P2p } from "../libp2p/mod.ts";
import type { MemberStream } from "../tls/mod.ts";
import type { Pair } from "./pair.ts";

export interface OldRelaysOptions {
  readonly p2p: Pick<P2p, "carry">;
  readonly pairs: ReadonlyMap<Key, Pair>;
  /** Opens a direct stream to a relay, for libp2p to run on. */
  openCarrier(relay: Key): Promise<MemberStream>;
  /** `carried` has changed. */
  onChange(): void;
}

/** Relays that two members use for each other. Both know the same ones, and take the first by key. */
const RELAYS_MAX = 2;
/** The shortest interval between two attempts to use a relay. */
const REST_MS = 10_000;

/**
 * Old members as relays. Their port speaks no libp2p, so the connection with one is carried on a direct stream.
 *
 * An unused connection stays. An old member notes one connection for each key, so the end of this one would make it forget
 * its own connection with this node, and it could then open no stream through this node.
 */
export class OldRelays {
  readonly #carriers = new Set<Key>();
  readonly #opening = new Map<Key, Promise<void>>();
  /** When each relay may be asked again. */
  readonly #resting = new Map<Key, number>();

  constructor(readonly options: OldRelaysOptions) {}

  /** The relays that this node has a carried connection with. */
  get carried(): Key[] {
    return [...this.#carriers];
  }

  /** The relays that are connected with `key`. */
  to(key: Key): Key[] {
    const relays = [...this.options.pairs.values()].filter(({ link }) =>
      link && !link.isRelayed && link.about?.relays && Object.hasOwn(link.about.others, key)
    );
    return relays.map(({ key }) => key).sort().slice(0, RELAYS_MAX);
  }

  /** Makes a carried connection with a relay, unless there is one. */
  async carry(relay: Key): Promise<void> {
    if (this.#carriers.has(relay)) return;
    const open = () => this.#open(relay).finally(() => this.#opening.delete(relay));
    await this.#opening.getOrInsertComputed(relay, open);
  }

  /** Connects to the relays of these members, so that the members can reach this node there. */
  beat(lacking: Iterable<Key>): void {
    const now = performance.now();
    for (const relay of new Set([...lacking].flatMap((key) => this.to(key)))) {
      // A failure shows as the reason why the member is away.
      if (now >= (this.#resting.get(relay) ?? 0)) this.carry(relay).catch(() => {});
    }
  }

  async #open(relay: Key): Promise<void> {
    const { p2p, openCarrier, onChange } = this.options;
    this.#resting.set(relay, performance.now() + REST_MS);
    const stream = await openCarrier(relay);
    if (stream.isClosed) return;
    this.#carriers.add(relay);
    stream.closed.subscribe(() => {
      this.#carriers.delete(relay);
      onChange();
    });
    p2p.carry(relay, true, stream);
    onChange();
  }
}
