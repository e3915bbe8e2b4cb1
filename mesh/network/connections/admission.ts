import { type MemberStream, type Refusal, splice } from "../tls/mod.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import type { CallBacks } from "./call_back.ts";
import type { Comparisons } from "./presence/comparisons.ts";
import type { Contact } from "./presence/contact.ts";
import { isKnownKind } from "./kinds.ts";
import { isMisdeed } from "./presence/records.ts";
import type { Requests } from "./requests.ts";
import type { Routes } from "./routes.ts";
import type { Key, Kind, NetOptions, NetReport, PeerStream } from "./types.ts";

export interface AdmissionOptions extends Pick<NetOptions, "streams" | "isOutdated"> {
  readonly relays: boolean;
  readonly contacts: ReadonlyMap<Key, Contact>;
  readonly callBacks: CallBacks;
  readonly closing: AbortSignal;
  readonly routes: Routes;
  readonly requests: Requests;
  readonly comparisons: Comparisons;
  onStream(stream: PeerStream): void;
  report(report: NetReport): void;
}

/** The most streams of one member, and of all strangers together, who may only join. */
const STREAMS_MAX = 256;
const JOINING_MAX = 16;
/** How long a stranger has to join. */
const JOIN_MS = 60_000;

/** The prefixes of the kinds that have an argument. */
const BACK = "back ";
const JOIN = "join ";
const JOINS = "joins ";

/** The kinds by which nodes find each other and exchange the membership. They carry no files. */
const OF_EVERY_VERSION = /^(?:member|records|try|call|check|back .*)$/;

/** Decides which key may open which kind of stream, and dispatches the streams. The other end's key is already proven. */
export class Admission {
  /** The streams of joining nodes, which need not be members. */
  readonly #joins = new Set<MemberStream>();

  constructor(readonly options: AdmissionOptions) {}

  judge(key: Key, kind: string): Refusal | undefined {
    const { contacts, callBacks, relays, streams } = this.options;
    const isFull = this.#joins.size >= JOINING_MAX;
    if (kind === "join") return isFull ? "too many streams" : undefined;
    if (relays && isKnownKind(kind, streams) && kind.startsWith(JOIN)) {
      if (!contacts.get(kind.slice(JOIN.length))?.isThere) return "no member";
      return isFull ? "too many streams" : undefined;
    }
    const contact = contacts.get(key);
    if (!contact) return "no member";
    if (!OF_EVERY_VERSION.test(kind) && this.options.isOutdated?.(key)) return "another version";
    if (!isKnownKind(kind, streams)) return "no such kind";
    if (kind.startsWith(BACK) && !callBacks.isAwaited(key, kind.slice(BACK.length))) return "no such kind";
    if (contact.streams.size >= STREAMS_MAX || (isFull && kind.startsWith(JOINS))) return "too many streams";
  }

  /** Whether a refused stream is no offence: a member's call-back comes too late whenever another route was faster. */
  isHarmless(key: Key, kind: string): boolean {
    const { contacts, callBacks } = this.options;
    return contacts.has(key) && kind.startsWith(BACK) && !callBacks.isAwaited(key, kind.slice(BACK.length));
  }

  /** Dispatches an incoming stream. */
  take(key: Key, kind: Kind, stream: MemberStream): void {
    const { contacts, callBacks, closing, requests, comparisons, report } = this.options;
    if (closing.aborted) return stream.close();
    if (kind.startsWith(BACK)) return callBacks.answer(key, kind.slice(BACK.length), stream);
    // These end with their link, and are no sign that a direct stream works.
    if (kind === "records") {
      comparisons.serve(key, stream);
      return;
    }
    if (kind === "call" || kind === "check" || kind === "punch") {
      requests.serve(key, kind, stream)
        .catch((thrown) => isMisdeed(thrown) && report({ message: reasonOf(thrown), key }));
      return;
    }
    contacts.get(key)?.heard();
    this.hold(key, kind, stream);
    if (kind.startsWith(JOIN)) {
      this.#bringIn(key, kind.slice(JOIN.length), stream);
      return;
    }
    if (kind.startsWith(JOINS)) return this.#give(kind.slice(JOINS.length), "join", stream);
    if (kind === "try") return stream.close();
    this.#give(key, kind, stream);
  }

  /** Registers a stream, opened by either end, so that it is closed when its member is removed. */
  hold(key: Key, kind: Kind, stream: MemberStream): void {
    if (kind === "join" || kind.startsWith(JOIN) || kind.startsWith(JOINS)) return this.#holdJoining(stream);
    const streams = this.options.contacts.get(key)?.streams;
    // The member was removed a moment ago.
    if (!streams) return stream.close();
    streams.add(stream);
  }

  /** Dials back for a member that cannot dial this node. The stream then counts as opened by that member. */
  async callBack(key: Key, id: string, kind: string): Promise<void> {
    const refusal = kind === "join" ? "no such kind" : this.judge(key, kind);
    if (refusal) throw new NineError("EACCES", refusal);
    this.take(key, kind, await this.options.routes.openDirect(key, `${BACK}${id}`));
  }

  close(): void {
    for (const stream of [...this.#joins]) stream.close();
  }

  #give(key: Key, kind: Kind, stream: MemberStream): void {
    try {
      this.options.onStream({ key, kind, duplex: stream });
    } catch (thrown) {
      stream.close();
      this.options.report({ message: reasonOf(thrown), key, address: stream.address });
    }
  }

  /** Relays a stranger to its inviter. */
  async #bringIn(stranger: Key, inviter: Key, stream: MemberStream): Promise<void> {
    try {
      await splice(stream, await this.options.routes.open(inviter, `${JOINS}${stranger}`));
    } catch {
      stream.close();
    }
  }

  /** The time limit keeps a silent stranger from blocking others' joins. */
  #holdJoining(stream: MemberStream): void {
    this.#joins.add(stream);
    const late = setTimeout(() => stream.close(), JOIN_MS);
    stream.closed.subscribe(() => {
      clearTimeout(late);
      this.#joins.delete(stream);
    });
  }
}
