import { Buffer } from "node:buffer";
import { Errno, errnoOf, NineError } from "../../../../os/mod.ts";
import type { Signer } from "../../../membership/mod.ts";
import { LinkStates } from "../../overlay/mod.ts";
import {
  isSigned,
  type PresenceRecord,
  readRecord,
  RECORD_MAX,
  type RecordBody,
  signRecord,
} from "./record.ts";
import type { Key } from "../types.ts";

/** The part of this node's record that the rest of the network decides. */
export type OwnFields = Omit<RecordBody, "sequence" | "run" | "replaces">;

export interface RecordsOptions {
  readonly signer: Signer;
  readonly mesh: string;
  readonly run: string;
  isMember(key: Key): boolean;
  /** A member has a newer record. */
  onNews(record: PresenceRecord, before: PresenceRecord | undefined): void;
  /** `renew` has a new record to sign. */
  onStale(): void;
}

/** This node counts as having a twin for this long after the last sign of it. */
const TWIN_MS = 60_000;
/** Twins replace each other's records for ever, but only at this interval. */
const TWIN_REST_MS = 5000;

/**
 * The presence records of all members, and this node's own.
 *
 * A record with this node's key that it did not sign is from an earlier run, and is replaced by one with a higher number (as
 * in RFC 2328, 13.4). A record that in turn replaces this run's can only be from a process that runs now: a twin.
 */
export class Records {
  readonly states = new LinkStates<PresenceRecord>();
  readonly #options: RecordsOptions;
  #fields: OwnFields | undefined;
  /** A foreign record with this node's key, which the next own one replaces. */
  #rival: PresenceRecord | undefined;
  #replaces: string | undefined;
  #signedAt = -Infinity;
  #twinAt = -Infinity;

  constructor(options: RecordsOptions) {
    this.#options = options;
  }

  get hasTwin(): boolean {
    return performance.now() - this.#twinAt < TWIN_MS;
  }

  /** Whether `links` or `through` have changed since the last record, and nothing else calls for a new one. */
  differsOnlyInLinks(fields: OwnFields): boolean {
    const last = this.#fields;
    if (!last || this.#rival || this.hasTwin) return false;
    const isLast = (other: OwnFields) => JSON.stringify(other) === JSON.stringify(last);
    return !isLast(fields) && isLast({ ...fields, links: last.links, through: last.through });
  }

  /** Signs a new record of this node if there is something new to say, and returns it. */
  renew(fields: OwnFields): PresenceRecord | undefined {
    const { signer, mesh, run } = this.#options;
    const twins = [...new Set([...this.hasTwin ? [signer.key] : [], ...fields.twins])].slice(
      0,
      RECORD_MAX.twins,
    );
    const isSame = JSON.stringify({ ...fields, twins }) === JSON.stringify(this.#fields);
    const isResting = this.hasTwin && performance.now() - this.#signedAt < TWIN_REST_MS;
    if (isSame && (!this.#rival || isResting)) return undefined;
    const last = Math.max(this.states.get(signer.key)?.sequence ?? Date.now(), this.#rival?.sequence ?? 0);
    this.#replaces = this.#rival?.run ?? this.#replaces;
    const sequence = Math.min(last + 1, Number.MAX_SAFE_INTEGER);
    const record = signRecord(signer, mesh, { sequence, run, replaces: this.#replaces, ...fields, twins });
    this.states.take(record);
    this.#fields = { ...fields, twins };
    this.#rival = undefined;
    this.#signedAt = performance.now();
    return record;
  }

  /** Takes a record from a member. `known` is one that is here already. Throws EPROTO for a malformed or forged one. */
  receive(bytes: Uint8Array): "news" | "known" | "useless" {
    const { signer, mesh, run, isMember, onNews, onStale } = this.#options;
    const record = readRecord(bytes);
    const before = this.states.get(record.key);
    if (before && Buffer.compare(before.bytes, bytes) === 0) return "known";
    const isOwn = record.key === signer.key;
    if (!this.states.isNews(record) || !(isOwn ? record.run !== run : isMember(record.key))) return "useless";
    if (!isSigned(record, mesh)) throw new NineError("EPROTO", "A presence record has a wrong signature");
    if (isOwn) {
      if (record.replaces === run) this.#twinAt = performance.now();
      if (record.sequence > (this.#rival?.sequence ?? 0)) this.#rival = record;
      onStale();
      return "useless";
    }
    this.states.take(record);
    onNews(record, before);
    return "news";
  }
}

/** Whether a member sent something that is not allowed. */
export function isMisdeed(thrown: unknown): boolean {
  return errnoOf(thrown) === Errno.EPROTO;
}
