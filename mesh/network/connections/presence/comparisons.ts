import { createHash } from "node:crypto";
import { z } from "zod";
import { slowdown, stretched } from "../../../../lib/time/slowdown.ts";
import { TimeBudget } from "../../../../lib/time/time_budget.ts";
import type { MemberStream } from "../../tls/mod.ts";
import { parseJson, readParcel, writeJson, writeParcel } from "../parcels.ts";
import { RECORD_BYTES_MAX } from "./record.ts";
import type { Records } from "./records.ts";
import type { Key } from "../types.ts";

export interface ComparisonsOptions {
  readonly records: Records;
  /** Opens a stream of the kind `records` on the link. */
  open(key: Key, signal: AbortSignal): Promise<MemberStream>;
  /** A link that is not wanted is compared only when it begins, since a comparison keeps it from ending. */
  isWanted(key: Key): boolean;
  /** The host at the other end of the link, or "". */
  hostOf(key: Key): string;
  /** A member has said as which host it sees this node. */
  onSeen(key: Key, host: string): void;
  onFail(key: Key, thrown: unknown): void;
}

const hello = z.object({ digest: z.string().max(64), seen: z.string().max(300) });
const summary = z.record(z.string().length(64), z.int());
const HELLO_BYTES_MAX = 1024;
/** Enough for 10,000 members. */
const SUMMARY_BYTES_MAX = 1024 * 1024;
const COMPARE_MS = 30_000;
/** The comparisons that one member may have open here. */
const SERVED_MAX = 2;
/** At rest, one link is compared in so many beats. */
const REST_BEATS = 30;
/** After a change, a link is compared in each beat, and a beat later for each so many records: a large mesh changes all the time. */
const RECORDS_A_BEAT = 10;

interface Partner {
  due: "now" | "soon" | undefined;
  isAsking: boolean;
  served: number;
  readonly budget: TimeBudget;
}

/**
 * Compares the presence records with those of linked members, since gossip never catches up. Both ends send a digest; if the
 * digests differ, a summary; then the records that the other end lacks, and an empty message.
 *
 * A new link is compared at once. So are all links after a comparison has brought news, as gossip has missed those. After any
 * other change, each link is compared once, one after the other.
 */
export class Comparisons {
  readonly #options: ComparisonsOptions;
  /** The one that was compared longest ago is the first. */
  readonly #partners = new Map<Key, Partner>();
  #quietBeats = 0;

  constructor(options: ComparisonsOptions) {
    this.#options = options;
  }

  linked(key: Key): void {
    const fresh = () => ({ due: undefined, isAsking: false, served: 0, budget: new TimeBudget() });
    this.#partners.getOrInsertComputed(key, fresh).due = "now";
  }

  unlinked(key: Key): void {
    this.#partners.delete(key);
  }

  /** The records or the members have changed. */
  changed(): void {
    for (const partner of this.#partners.values()) partner.due ??= "soon";
  }

  /** Begins the comparisons that cannot wait. */
  flush(): void {
    for (const [key, partner] of [...this.#partners]) if (partner.due === "now") void this.#ask(key, partner);
  }

  beat(): void {
    this.#quietBeats += 1 / slowdown.factor;
    const isTime = this.#quietBeats >= REST_BEATS;
    if (!isTime && this.#quietBeats <= this.#options.records.states.size / RECORDS_A_BEAT - 1) return;
    const next = [...this.#partners].find(([key, { due, isAsking }]) =>
      !isAsking && (due || isTime) && this.#options.isWanted(key)
    );
    if (next) void this.#ask(...next);
  }

  async serve(key: Key, stream: MemberStream): Promise<void> {
    const partner = this.#partners.get(key);
    if (!partner || partner.served >= SERVED_MAX) return stream.close();
    partner.served++;
    await this.#compare(key, partner, stream).catch((thrown) => this.#options.onFail(key, thrown));
    partner.served--;
  }

  async #ask(key: Key, partner: Partner): Promise<void> {
    if (partner.isAsking) return;
    partner.isAsking = true;
    partner.due = undefined;
    this.#quietBeats = 0;
    this.#partners.delete(key);
    this.#partners.set(key, partner);
    try {
      await this.#compare(
        key,
        partner,
        await this.#options.open(key, AbortSignal.timeout(stretched(COMPARE_MS))),
      );
    } catch (thrown) {
      partner.due = "soon";
      this.#options.onFail(key, thrown);
    }
    partner.isAsking = false;
    this.flush();
  }

  async #compare(key: Key, { budget }: Partner, stream: MemberStream): Promise<void> {
    const { records, hostOf, onSeen } = this.#options;
    using _timer = setTimeout(() => stream.close(), stretched(COMPARE_MS));
    using _stream = { [Symbol.dispose]: () => stream.close() };
    const spend = async <T>(work: () => T): Promise<T> => {
      let result: T;
      await budget.spend(() => result = work());
      return result!;
    };
    const swap = async <T>(own: T, schema: z.ZodType<T>, bytesMax: number): Promise<T> => {
      const [bytes] = await Promise.all([readParcel(stream, bytesMax), writeJson(stream, own)]);
      return await spend(() => parseJson(schema, bytes));
    };
    const own = await spend(() => records.states.summary());
    const digest = createHash("sha256").update(JSON.stringify(own)).digest("hex");
    const other = await swap({ digest, seen: hostOf(key) }, hello, HELLO_BYTES_MAX);
    onSeen(key, other.seen);
    if (other.digest === digest) return;
    const lacking = records.states.newerThan(await swap(own, summary, SUMMARY_BYTES_MAX));
    const send = async () => {
      for (const { bytes } of [...lacking, { bytes: new Uint8Array() }]) await writeParcel(stream, bytes);
    };
    const receive = async () => {
      let hasNews = false;
      for (let bytes: Uint8Array; (bytes = await readParcel(stream, RECORD_BYTES_MAX)).length > 0;) {
        if (await spend(() => records.receive(bytes)) === "news") hasNews = true;
      }
      if (!hasNews) return;
      // On a slow node the news were mostly still on their way by gossip, and hurrying would multiply the comparisons.
      if (slowdown.factor >= 2) return;
      for (const [other, partner] of this.#partners) {
        if (other !== key && this.#options.isWanted(other)) partner.due = "now";
      }
      this.flush();
    };
    await Promise.all([send(), receive()]);
  }
}
