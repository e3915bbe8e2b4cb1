import { Errno, errnoOf, formatAddress, NineError } from "../../9p/mod.ts";
import { dialDirect, type Identity, type MemberStream, type TcpAddress } from "../tls/mod.ts";
import { pause } from "../../lib/pause.ts";
import type { AddressBook } from "./address_book.ts";
import type { CallBacks } from "./call_back.ts";
import type { Detours } from "./detours.ts";
import type { Discovery } from "./discovery.ts";
import type { Entrance } from "./entrances.ts";
import { firstOf } from "./first_of.ts";
import type { HeldLink } from "./link/held_link.ts";
import type { AnyKind } from "./kinds.ts";
import type { Key } from "./types.ts";

export interface RouteOptions {
  readonly identity: Identity;
  readonly book: AddressBook;
  readonly detours: Detours;
  readonly callBacks: CallBacks;
  /** Ends all attempts. */
  readonly closing: AbortSignal;
  discovery(): Discovery | undefined;
  /** Whether the link to a member is relayed now. */
  isRelayed(key: Key): boolean;
  /** The link of a member that dialled it, and so can be asked to dial back. */
  callable(key: Key): HeldLink | undefined;
  /** The relays through which this node can join at `key`. */
  entrances(key: Key): readonly Entrance[];
  /** Throws if this node may not open such a stream, or no longer. */
  check(key: Key, kind: AnyKind): void;
}

/** The delay before a member's next address is tried. */
const STAGGER_MS = 250;
const DIAL_MS = 10_000;
/** The head start of one route over the next. */
const OTHER_WAY_MS = 1000;
/** How often, and at which interval, to look for an answer of multicast DNS. */
const LOOK_TIMES = 25;
const LOOK_MS = 100;

/** Finds a route to a member: direct, by a call-back, or through a relay. */
export class Routes {
  constructor(readonly options: RouteOptions) {}

  /** Opens a stream by any route: first the one that the link uses, and the others soon after. */
  async open(key: Key, kind: AnyKind, signal?: AbortSignal): Promise<MemberStream> {
    const { isRelayed, callable, book, check } = this.options;
    check(key, kind);
    if (kind === "join") return await this.#join(key, signal);
    let isTried = false;
    const direct = (signal: AbortSignal) => this.openDirect(key, kind, signal).finally(() => isTried = true);
    const back = (signal: AbortSignal) => this.#callBack(key, kind, signal);
    const detour = async (signal: AbortSignal) => {
      // A relay may become known while unresponsive addresses are tried.
      while (!isTried && !signal.aborted && this.options.detours.to(key).length === 0) {
        await pause(LOOK_MS, signal);
      }
      return await this.#openDetour(key, kind, signal);
    };
    // A member that dialled the link, and was never reached, may be behind NAT.
    const isBehind = callable(key) !== undefined && !book.hasWorked(key);
    const ways = isRelayed(key)
      ? [detour, direct]
      : isBehind
      ? [back, direct, detour]
      : [direct, back, detour];
    return await firstOf(ways, OTHER_WAY_MS, this.#within(signal));
  }

  async openDirect(key: Key, kind: AnyKind, signal?: AbortSignal): Promise<MemberStream> {
    this.options.check(key, kind);
    const known = this.options.book.of(key);
    if (known.length === 0) {
      return await this.#dialOne(key, kind, await this.#lookFor(key, [], signal), signal);
    }
    try {
      return await this.#dialOne(key, kind, known, signal);
    } catch (thrown) {
      // An inviter's address may have changed since the invitation, within this network.
      const mayHaveMoved = kind === "join" && errnoOf(thrown) === Errno.EHOSTUNREACH;
      const fresh = mayHaveMoved ? await this.#lookFor(key, known, signal) : [];
      if (fresh.length === 0) throw thrown;
      return await this.#dialOne(key, kind, fresh, signal);
    }
  }

  /** Connects to the inviter, directly or through a relay that the invitation names. */
  async #join(key: Key, signal?: AbortSignal): Promise<MemberStream> {
    const { identity, entrances } = this.options;
    const through = entrances(key).map((entrance) => (signal: AbortSignal): Promise<MemberStream> =>
      dialDirect(identity, entrance.address, entrance.key, `join ${key}`, signal)
    );
    const direct = (signal: AbortSignal) => this.openDirect(key, "join", signal);
    return await firstOf([direct, ...through], OTHER_WAY_MS, this.#within(signal));
  }

  async #callBack(key: Key, kind: AnyKind, signal: AbortSignal): Promise<MemberStream> {
    const link = this.options.callable(key);
    // A link made by a call-back would count as dialled from here, and no further call-back could be requested.
    if (!link || kind === "hold") {
      throw new NineError("EHOSTUNREACH", `${key.slice(0, 8)} is not connected directly`);
    }
    const late = this.#within(signal, AbortSignal.timeout(DIAL_MS));
    return this.#checked(key, kind, await this.options.callBacks.ask(key, link, kind, late));
  }

  async #openDetour(key: Key, kind: AnyKind, signal?: AbortSignal): Promise<MemberStream> {
    const late = this.#within(signal, AbortSignal.timeout(DIAL_MS));
    return this.#checked(key, kind, await this.options.detours.open(key, kind, late));
  }

  /** Races a member's addresses, and takes the first stream. */
  async #dialOne(
    key: Key,
    kind: AnyKind,
    addresses: readonly TcpAddress[],
    signal?: AbortSignal,
  ): Promise<MemberStream> {
    const { identity, book, check } = this.options;
    if (addresses.length === 0) {
      throw new NineError("EHOSTUNREACH", `No address of ${key.slice(0, 8)} is known`);
    }
    const late = AbortSignal.timeout(DIAL_MS);
    try {
      const dials = addresses.map((address) => (signal: AbortSignal) =>
        dialDirect(identity, address, key, kind, signal)
      );
      const stream = await firstOf(dials, STAGGER_MS, this.#within(signal, late));
      book.worked(key, stream.address);
      return this.#checked(key, kind, stream);
    } catch (thrown) {
      signal?.throwIfAborted();
      check(key, kind);
      if (thrown !== late.reason) throw thrown;
      throw new NineError("EHOSTUNREACH", `${key.slice(0, 8)} did not answer within ${DIAL_MS} ms`);
    }
  }

  /** Asks the local network for new addresses of a member. */
  async #lookFor(key: Key, known: readonly TcpAddress[], signal?: AbortSignal): Promise<TcpAddress[]> {
    const { book, closing } = this.options;
    const discovery = this.options.discovery();
    const before = new Set(known.map(formatAddress));
    for (let i = 0; discovery && i < LOOK_TIMES && !closing.aborted; i++) {
      signal?.throwIfAborted();
      if (i % 10 === 0) discovery.ask();
      await pause(LOOK_MS, closing);
      const found = book.of(key).filter((address) => !before.has(formatAddress(address)));
      if (found.length > 0) return found;
    }
    return [];
  }

  /** The member may have been removed while it answered. */
  #checked(key: Key, kind: AnyKind, stream: MemberStream): MemberStream {
    try {
      this.options.check(key, kind);
      return stream;
    } catch (thrown) {
      stream.close();
      throw thrown;
    }
  }

  #within(...signals: (AbortSignal | undefined)[]): AbortSignal {
    return AbortSignal.any([this.options.closing, ...signals.filter((signal) => signal !== undefined)]);
  }
}
