import { z } from "zod";
import { reasonOf } from "../../../os/mod.ts";
import type { P2p } from "../libp2p/mod.ts";
import type { MemberStream } from "../tls/mod.ts";
import { parseJson, readParcel, writeJson } from "./parcels.ts";
import type { Key } from "./types.ts";

export interface RequestsOptions {
  readonly p2p: Pick<P2p, "open">;
  /** Returns those of the member's addresses at which this node reaches it. */
  onCheck(key: Key, addresses: readonly string[]): Promise<string[]>;
  /** Answers an offer to punch a hole. */
  onPunch(key: Key, request: Uint8Array): Promise<unknown>;
  /** Dials back for the member. */
  onCall(key: Key, id: string, kind: string): Promise<void>;
}

const addresses = z.array(z.string().max(300)).max(16);
const call = z.object({ id: z.string().regex(/^[0-9a-f]{32}$/), kind: z.string().max(200) });
const declined = z.string().max(200).nullable();
const BYTES_MAX = 8 * 1024;
const REQUEST_MS = 15_000;
/** The most requests that one member may have open here, which bounds how much it can make this node dial. */
const OPEN_MAX = { call: 32, check: 1, punch: 32 } as const;

/**
 * Requests on a libp2p link, each a stream with one message and one answer:
 *
 *     call   {id, kind}: the other end is to open a direct stream `back ID`    null, or why it cannot
 *     check  addresses: can the other end reach this node there?               those where it can
 *     punch  an offer of UDP addresses (punch/offer.ts)                        the other end's offer
 */
export class Requests {
  /** By kind and key. */
  readonly #open = new Map<string, number>();

  constructor(readonly options: RequestsOptions) {}

  /** Returns why the member declines, if it does. */
  async call(key: Key, id: string, kind: string): Promise<string | undefined> {
    return await this.#ask(key, "call", { id, kind }, declined, REQUEST_MS).catch(reasonOf) ?? undefined;
  }

  /** Returns none if the member does not answer in time. */
  async check(key: Key, asked: readonly string[], maxMs: number): Promise<string[]> {
    const reached = await this.#ask(key, "check", asked, addresses, maxMs).catch(() => []);
    return reached.filter((address) => asked.includes(address));
  }

  punch<T>(key: Key, offer: T, schema: z.ZodType<T>): Promise<T> {
    return this.#ask(key, "punch", offer, schema, REQUEST_MS);
  }

  /** Throws EPROTO for a malformed request. */
  async serve(key: Key, kind: keyof typeof OPEN_MAX, stream: MemberStream): Promise<void> {
    const { onCall, onCheck, onPunch } = this.options;
    const name = `${kind} ${key}`;
    const count = this.#open.get(name) ?? 0;
    if (count >= OPEN_MAX[kind]) return stream.close();
    this.#open.set(name, count + 1);
    using _timer = setTimeout(() => stream.close(), REQUEST_MS);
    try {
      const bytes = await readParcel(stream, BYTES_MAX);
      if (kind === "check") return await writeJson(stream, await onCheck(key, parseJson(addresses, bytes)));
      if (kind === "punch") return await writeJson(stream, await onPunch(key, bytes));
      const asked = parseJson(call, bytes);
      const answer = await onCall(key, asked.id, asked.kind).then(() => null, (thrown) => reasonOf(thrown));
      await writeJson(stream, answer && answer.slice(0, 200));
    } finally {
      stream.close();
      const left = this.#open.get(name)! - 1;
      if (left === 0) this.#open.delete(name);
      else this.#open.set(name, left);
    }
  }

  async #ask<T>(key: Key, kind: string, request: unknown, answer: z.ZodType<T>, maxMs: number): Promise<T> {
    const stream = await this.options.p2p.open(key, kind, AbortSignal.timeout(maxMs));
    using _timer = setTimeout(() => stream.close(), maxMs);
    try {
      await writeJson(stream, request);
      return parseJson(answer, await readParcel(stream, BYTES_MAX));
    } finally {
      stream.close();
    }
  }
}
