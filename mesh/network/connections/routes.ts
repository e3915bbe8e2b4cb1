import { stretched } from "../../../lib/time/slowdown.ts";
import { Errno, errnoOf, formatAddress, NineError, reasonOf } from "../../../9p/mod.ts";
import { dialDirect, type Identity, type MemberStream, type TcpAddress } from "../tls/mod.ts";
import { firstOf } from "../../../lib/async/first_of.ts";
import { pause } from "../../../lib/async/pause.ts";
import type { P2p } from "../libp2p/mod.ts";
import type { AddressBook } from "./address_book.ts";
import type { CallBacks } from "./call_back.ts";
import type { Entrance } from "./entrances.ts";
import { DIAL_MS, type LinkRoutes, OTHER_WAY_MS } from "./link_routes.ts";
import type { Members } from "./presence/members.ts";
import type { PunchedPaths } from "./punch/punched_paths.ts";
import type { Requests } from "./requests.ts";
import type { ConnectOptions, Key, Kind } from "./types.ts";

export interface RouteOptions {
  readonly identity: Identity;
  readonly book: AddressBook;
  readonly members: Members;
  readonly p2p: Pick<P2p, "open" | "links">;
  readonly links: LinkRoutes;
  readonly punched: PunchedPaths;
  readonly callBacks: CallBacks;
  readonly requests: Requests;
  /** Ends all attempts. */
  readonly closing: AbortSignal;
  /** Asks the local network for members. Undefined if multicast DNS is off. */
  readonly lookAround: (() => void) | undefined;
  /** The relays through which this node can join at `key`. */
  entrances(key: Key): readonly Entrance[];
}

/** The delay before a member's next address is tried. */
const STAGGER_MS = 250;
/** How often, and at which interval, to look for an answer of multicast DNS. */
const LOOK_TIMES = 25;
const LOOK_MS = 100;

type Attempt = (signal: AbortSignal) => Promise<MemberStream>;

/** Finds a route for a stream to a member: direct, by a call-back, on a punched path, or on a libp2p link. */
export class Routes {
  readonly #calledBack = new WeakSet<MemberStream>();
  /** The members for which a direct route is being tried beside a relayed one. */
  readonly #looking = new Set<Key>();

  constructor(readonly options: RouteOptions) {}

  /** Opens a stream by any route: first the one that is likely to work, and the others soon after. */
  async open(key: Key, kind: Kind, signal?: AbortSignal, options?: ConnectOptions): Promise<MemberStream> {
    this.#check(key, kind);
    if (kind === "join") return await this.#join(key, signal);
    const { members, links, punched } = this.options;
    const contact = members.contacts.get(key)!;
    const isCopy = kind.startsWith("sync ") && !options?.overLibp2p;
    if (isCopy && contact.route?.way === "relayed") await punched.awaitFirst(contact);
    const { link, route } = contact;
    const path = route?.way === "direct" ? undefined : punched.to(key);
    const direct: Attempt = (signal) => this.openDirect(key, kind, signal);
    const back: Attempt = (signal) => this.#callBack(key, kind, signal);
    const onLink: Attempt = (signal) => this.#openOnLink(key, kind, signal);
    // Making the link must not use up the head start of the call-back.
    const linkFirst: Attempt = async (signal) => {
      await links.through(key, signal);
      return await firstOf([back, onLink], stretched(OTHER_WAY_MS), signal);
    };
    // A member that dialled the link, and was never reached, may be behind NAT.
    const hasDialled = link !== undefined && !link.isDialler && link.relay === undefined;
    const isBehind = route?.isCalledBack || (hasDialled && !members.isDialable(key));
    let ways: Attempt[];
    if (options?.overLibp2p && contact.isEdge) ways = [onLink];
    else if (path) {
      ways = [
        async (signal) =>
          this.#checked(
            key,
            kind,
            await path.open(kind, this.#within(signal, AbortSignal.timeout(stretched(DIAL_MS)))),
          ),
        onLink,
        direct,
      ];
    } else if (route?.way === "relayed") ways = [onLink, direct];
    else if (link) ways = isBehind ? [back, direct, onLink] : [direct, back, onLink];
    else ways = isBehind ? [linkFirst, direct] : [direct, linkFirst];
    const stream = await this.#race(key, ways, signal);
    if (isCopy && stream.isRelayed) punched.moveCopy(contact, stream);
    // A neighbour's link looks for a direct route by itself.
    if (!isOverTcp(stream) && !contact.isWanted) this.#lookForDirect(key);
    return stream;
  }

  /** Opens and closes a direct stream to a member at its known addresses. Throws why that fails. */
  async probe(key: Key, signal?: AbortSignal): Promise<void> {
    this.#check(key, "try");
    const stream = await this.#dialOne(key, "try", this.options.book.of(key), signal);
    stream.close();
    this.options.members.contacts.get(key)?.reached({ way: "direct", address: stream.address });
  }

  async openDirect(key: Key, kind: Kind, signal?: AbortSignal): Promise<MemberStream> {
    this.#check(key, kind);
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

  /** Notes the route that wins, for the next stream. */
  async #race(key: Key, ways: readonly Attempt[], signal?: AbortSignal): Promise<MemberStream> {
    const stream = await firstOf(ways, stretched(OTHER_WAY_MS), this.#within(signal));
    this.options.members.contacts.get(key)?.reached({
      way: isOverTcp(stream) ? "direct" : "relayed",
      address: stream.address,
      isCalledBack: this.#calledBack.has(stream),
    });
    return stream;
  }

  #lookForDirect(key: Key): void {
    if (this.#looking.has(key)) return;
    this.#looking.add(key);
    this.#race(key, [
      (signal) => this.openDirect(key, "try", signal),
      (signal) => this.#callBack(key, "try", signal),
    ])
      .then((stream) => stream.close(), () => {})
      .finally(() => this.#looking.delete(key));
  }

  /** Connects to the inviter, directly or through a relay that the invitation names. */
  async #join(key: Key, signal?: AbortSignal): Promise<MemberStream> {
    const { identity, entrances } = this.options;
    const through = entrances(key).map((entrance) => (signal: AbortSignal): Promise<MemberStream> =>
      dialDirect(identity, entrance.address, entrance.key, `join ${key}`, signal)
    );
    const direct = (signal: AbortSignal) => this.openDirect(key, "join", signal);
    return await firstOf([direct, ...through], stretched(OTHER_WAY_MS), this.#within(signal));
  }

  async #callBack(key: Key, kind: Kind, signal: AbortSignal): Promise<MemberStream> {
    const { callBacks, links, requests } = this.options;
    const late = this.#within(signal, AbortSignal.timeout(stretched(DIAL_MS)));
    await links.through(key, late);
    const call = async (id: string) => {
      const reason = await requests.call(key, id, kind);
      if (typeof reason === "string") callBacks.decline(key, id, reason);
    };
    const stream = await callBacks.ask(key, call, late);
    this.#calledBack.add(stream);
    return this.#checked(key, kind, stream);
  }

  async #openOnLink(key: Key, kind: Kind, signal: AbortSignal): Promise<MemberStream> {
    const late = this.#within(signal, AbortSignal.timeout(stretched(DIAL_MS)));
    const { links, members } = this.options;
    // No relay is to take the place of a direct link that is being made again.
    if (!members.contacts.get(key)?.isEdge) await links.through(key, late);
    else members.use(key);
    return this.#checked(key, kind, await this.options.p2p.open(key, kind, late));
  }

  /** Races a member's addresses, and takes the first stream. */
  async #dialOne(
    key: Key,
    kind: Kind,
    addresses: readonly TcpAddress[],
    signal?: AbortSignal,
  ): Promise<MemberStream> {
    const { identity, book } = this.options;
    if (addresses.length === 0) {
      throw new NineError("EHOSTUNREACH", `No address of ${key.slice(0, 8)} is known`);
    }
    // Other dials are repeated by themselves. A join is tried once, and on a small machine the code for it is still being loaded.
    const timeoutMs = stretched(kind === "join" ? 4 * DIAL_MS : DIAL_MS);
    const late = AbortSignal.timeout(timeoutMs);
    const reasons: string[] = [];
    try {
      const dials = addresses.map((address, i) => (signal: AbortSignal) =>
        dialDirect(identity, address, key, kind, signal).catch((thrown) => {
          if (!signal.aborted) reasons[i] = reasonOf(thrown);
          throw thrown;
        })
      );
      const stream = await firstOf(dials, stretched(STAGGER_MS), this.#within(signal, late));
      book.worked(key, stream.address);
      return this.#checked(key, kind, stream);
    } catch (thrown) {
      signal?.throwIfAborted();
      this.#check(key, kind);
      // An invitation's first address is a private one, whose failure would hide a mistyped name or a closed port.
      if (kind === "join" && thrown !== late.reason) {
        throw new NineError(errnoOf(thrown), reasons.filter(Boolean).join("; ") || reasonOf(thrown));
      }
      if (thrown !== late.reason) throw thrown;
      throw new NineError("EHOSTUNREACH", `${key.slice(0, 8)} did not answer within ${timeoutMs} ms`);
    }
  }

  /** Asks the local network for new addresses of a member. */
  async #lookFor(key: Key, known: readonly TcpAddress[], signal?: AbortSignal): Promise<TcpAddress[]> {
    const { book, closing, lookAround } = this.options;
    const before = new Set(known.map(formatAddress));
    for (let i = 0; lookAround && i < LOOK_TIMES && !closing.aborted; i++) {
      signal?.throwIfAborted();
      if (i % 10 === 0) lookAround();
      await pause(LOOK_MS, closing);
      const found = book.of(key).filter((address) => !before.has(formatAddress(address)));
      if (found.length > 0) return found;
    }
    return [];
  }

  /** Throws if this node may not open such a stream, or no longer. */
  #check(key: Key, kind: Kind): void {
    if (this.options.closing.aborted) throw new NineError("ENOTCONN", "The mesh is closed on this node");
    if (kind === "join" || this.options.members.contacts.has(key)) return;
    throw new NineError("EACCES", `${key.slice(0, 8)} is no member of this mesh`);
  }

  /** The member may have been removed while it answered. */
  #checked(key: Key, kind: Kind, stream: MemberStream): MemberStream {
    try {
      this.#check(key, kind);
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

/** A punched path leaves a contact's route `relayed`, so that the search for the cheaper route over TCP goes on. */
function isOverTcp({ isRelayed, address }: MemberStream): boolean {
  return !isRelayed && !address.startsWith("udp!");
}
