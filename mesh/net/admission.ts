import { type MemberStream, type Refusal, splice } from "../tls/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { CallBacks } from "./call_back.ts";
import type { Detours } from "./detours.ts";
import { type AnyKind, isKind } from "./kinds.ts";
import type { Pair } from "./link/pair.ts";
import type { Routes } from "./routes.ts";
import type { Key, Kind, NetReport, PeerStream } from "./types.ts";

export interface AdmissionOptions {
  readonly relays: boolean;
  readonly pairs: ReadonlyMap<Key, Pair>;
  readonly callBacks: CallBacks;
  readonly closing: AbortSignal;
  detours(): Detours;
  routes(): Routes;
  onStream(stream: PeerStream): void;
  report(report: NetReport): void;
}

/** Streams that one member may have open here, and all strangers together, who may only join. */
const STREAMS_MAX = 256;
const JOINING_MAX = 16;
/** How long a stranger has to join, ms. */
const JOIN_MS = 60_000;

/** The kinds that name something, up to what they name. */
const BACK = "back ";
const JOIN = "join ";
const JOINS = "joins ";

/** Decides who may open which stream, and hands each to whoever it is for. The other end's key is proven. */
export class Admission {
  /** Streams to join by: who opened them need not be a member. */
  readonly #joins = new Set<MemberStream>();

  constructor(readonly options: AdmissionOptions) {}

  judge(key: Key, kind: string): Refusal | undefined {
    const { pairs, callBacks, relays } = this.options;
    const isFull = this.#joins.size >= JOINING_MAX;
    if (kind === "join") return isFull ? "too many streams" : undefined;
    if (relays && isKind(kind) && kind.startsWith(JOIN)) {
      if (!pairs.get(kind.slice(JOIN.length))?.link) return "no member";
      return isFull ? "too many streams" : undefined;
    }
    const pair = pairs.get(key);
    if (!pair) return "no member";
    if (!isKind(kind) || (kind === "libp2p" && !relays)) return "no such kind";
    if (kind.startsWith(BACK) && !callBacks.isAwaited(key, kind.slice(BACK.length))) return "no such kind";
    if (pair.streams.size >= STREAMS_MAX || (isFull && kind.startsWith(JOINS))) return "too many streams";
  }

  /** A stream that somebody else has opened. */
  take(key: Key, kind: AnyKind, stream: MemberStream): void {
    const { pairs, callBacks, closing } = this.options;
    if (closing.aborted) return stream.close();
    if (kind === "hold") return pairs.get(key)?.adopt(stream, key);
    if (kind.startsWith(BACK)) return callBacks.answer(key, kind.slice(BACK.length), stream);
    this.hold(key, kind, stream);
    if (kind.startsWith(JOIN)) return void this.#bringIn(key, kind.slice(JOIN.length), stream);
    if (kind.startsWith(JOINS)) return this.#give(kind.slice(JOINS.length), "join", stream, "relayed");
    if (kind === "try") return stream.close();
    if (kind === "libp2p") return this.options.detours().carry(key, stream);
    this.#give(key, kind as Kind, stream, stream.address);
  }

  /** Has a stream end with the membership of its other end, whoever has opened it. */
  hold(key: Key, kind: AnyKind, stream: MemberStream): void {
    if (kind === "join" || kind.startsWith(JOIN) || kind.startsWith(JOINS)) return this.#holdJoining(stream);
    const streams = this.options.pairs.get(key)?.streams;
    // Dropped a moment ago.
    if (!streams) return stream.close();
    streams.add(stream);
    stream.closed.subscribe(() => streams.delete(stream));
  }

  /** A member that cannot dial this node asks for a stream: it is opened from here, and is that member's all the same. */
  async callBack(key: Key, id: string, kind: string): Promise<void> {
    const refusal = kind === "join" ? "no such kind" : this.judge(key, kind);
    if (refusal) throw new NineError("EACCES", refusal);
    this.take(key, kind as AnyKind, await this.options.routes().openDirect(key, `${BACK}${id}`));
  }

  close(): void {
    for (const stream of [...this.#joins]) stream.close();
  }

  #give(key: Key, kind: Kind, stream: MemberStream, from: string): void {
    try {
      this.options.onStream({ key, kind, duplex: stream, from });
    } catch (thrown) {
      stream.close();
      this.options.report({ message: reasonOf(thrown), key, address: stream.address });
    }
  }

  /** Brings a stranger to the member that has invited them. */
  async #bringIn(stranger: Key, inviter: Key, stream: MemberStream): Promise<void> {
    try {
      await splice(stream, await this.options.routes().open(inviter, `${JOINS}${stranger}`));
    } catch {
      stream.close();
    }
  }

  /** A stranger that says nothing does not keep others from joining. */
  #holdJoining(stream: MemberStream): void {
    this.#joins.add(stream);
    const late = setTimeout(() => stream.close(), JOIN_MS);
    stream.closed.subscribe(() => {
      clearTimeout(late);
      this.#joins.delete(stream);
    });
  }
}
