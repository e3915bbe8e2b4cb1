import { type PortStream, RelayWorker } from "../relay/mod.ts";
import { escapeText } from "../../lib/escape.ts";
import { onAbort, orAborted } from "../../lib/or_aborted.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { answer, type Incoming, type MemberStream, readKind, requestKind, writeAll } from "../tls/mod.ts";
import type { Pair } from "./link/pair.ts";
import type { Key } from "./types.ts";

export interface DetourOptions extends Incoming {
  readonly secret: string;
  readonly pairs: ReadonlyMap<Key, Pair>;
  /** Opens a direct stream to a relay, for libp2p to run on. */
  openCarrier(relay: Key): Promise<MemberStream>;
}

/** Relays that two members use for each other. Both know the same ones, and take the first by key. */
const RELAYS_MAX = 2;
/** The shortest interval between two attempts to reserve a relay. */
const REST_MS = 10_000;
/** An unused connection to a relay, and an unused Worker, end after this long. */
const UNUSED_MS = 60_000;
/** How long a relayed stream has to name its kind. */
const KIND_MS = 5000;

interface Carrier {
  readonly stream: MemberStream;
  neededAt: number;
}

/**
 * Relayed routes to members that this node cannot reach, through a member that both are connected with. The Worker with
 * libp2p starts when the first member needs it, and ends when none does.
 */
export class Detours {
  readonly #worker: RelayWorker;
  readonly #carriers = new Map<Key, Carrier>();
  /** When each relay may be asked again. */
  readonly #resting = new Map<Key, number>();
  #usedAt = 0;

  constructor(readonly options: DetourOptions) {
    this.#worker = new RelayWorker({
      secret: options.secret,
      onStream: (key, stream) => this.#receive(key, stream),
      onFail: (reason) => {
        this.#resting.clear();
        options.report({ message: `The relay Worker ended: ${reason}` });
      },
    });
  }

  /** The relays through which others reach this node now. */
  get relays(): Key[] {
    return [...this.#carriers.keys()];
  }

  /** The relays that are connected with `key`. */
  to(key: Key): Key[] {
    const relays = [...this.options.pairs.values()].filter(({ link }) =>
      link && !link.isRelayed && link.about?.relays && Object.hasOwn(link.about.others, key)
    );
    return relays.map(({ key }) => key).sort().slice(0, RELAYS_MAX);
  }

  /** Throws EHOSTUNREACH if there is no route, the other end's refusal of `kind`, or the reason of `signal`. */
  async open(key: Key, kind: string, signal: AbortSignal): Promise<MemberStream> {
    let failure: unknown;
    for (const relay of this.to(key)) {
      let stream: PortStream | undefined;
      using _listener = onAbort(signal, () => stream?.close());
      try {
        await orAborted(this.#carrier(relay), signal);
        stream = await this.#running().connect(relay, key, signal);
        await requestKind(stream, kind);
        signal.throwIfAborted();
        return stream;
      } catch (thrown) {
        stream?.close();
        signal.throwIfAborted();
        failure ??= thrown;
      }
    }
    throw failure ?? new NineError("EHOSTUNREACH", `No member can bring this node to ${key.slice(0, 8)}`);
  }

  /** Lets a member use this node as a relay. */
  carry(key: Key, stream: MemberStream): void {
    this.#running().carry(key, false, stream);
  }

  /**
   * Reserves relays for members without a direct link, and closes unused ones. Returns the members that are worth dialling
   * now.
   */
  beat(): Key[] {
    const now = performance.now();
    const found: Key[] = [];
    for (const [key, { link }] of this.options.pairs) {
      if (link && !link.isRelayed) continue;
      for (const relay of this.to(key)) {
        const carrier = this.#carriers.get(relay);
        if (carrier) carrier.neededAt = now;
        else if (!link && now >= (this.#resting.get(relay) ?? 0)) {
          found.push(key);
          this.#carrier(relay).catch((thrown) =>
            this.options.report({ message: `No relay: ${reasonOf(thrown)}`, key: relay })
          );
        }
      }
    }
    for (const { stream, neededAt } of this.#carriers.values()) {
      if (now - neededAt > UNUSED_MS) stream.close();
    }
    if (this.#worker.carried) this.#usedAt = now;
    else if (now - this.#usedAt > UNUSED_MS) this.#worker.rest();
    return found;
  }

  close(): void {
    this.#worker.close();
  }

  readonly #opening = new Map<Key, Promise<Carrier>>();

  #carrier(relay: Key): Promise<Carrier> {
    const known = this.#carriers.get(relay);
    if (known) return Promise.resolve(known);
    const open = () => this.#openCarrier(relay).finally(() => this.#opening.delete(relay));
    return this.#opening.getOrInsertComputed(relay, open);
  }

  async #openCarrier(relay: Key): Promise<Carrier> {
    this.#resting.set(relay, performance.now() + REST_MS);
    const stream = await this.options.openCarrier(relay);
    stream.closed.subscribe(() => this.#carriers.delete(relay));
    const worker = this.#running();
    if (!worker.carry(relay, true, stream)) {
      throw new NineError("EHOSTUNREACH", "The relay Worker does not run");
    }
    const reserved = worker.reserve(relay);
    reserved.catch(() => stream.close());
    const carrier = { stream, neededAt: performance.now() };
    this.#carriers.set(relay, carrier);
    await reserved;
    return carrier;
  }

  #running(): RelayWorker {
    this.#usedAt = performance.now();
    return this.#worker;
  }

  /** libp2p has proven the other end's key. The stream then names its kind, as a direct one does. */
  async #receive(key: Key, stream: PortStream): Promise<void> {
    using _timer = setTimeout(() => stream.close(), KIND_MS);
    try {
      const kind = await readKind(stream);
      const refusal = this.options.judge(key, kind);
      await writeAll(stream, answer(refusal));
      if (!refusal) return this.options.take(key, kind, stream);
      this.options.report({ message: `Refused a stream for ${escapeText(kind)}: ${refusal}`, key });
      stream.close();
    } catch {
      stream.close();
    }
  }
}
