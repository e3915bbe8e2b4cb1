import { Buffer } from "node:buffer";
import { type Authors, type SignedRecord, verifySignature } from "../record/mod.ts";
import type { Rights } from "../volume/mod.ts";

/**
 * The most authors that a peer may introduce for one of its own keys. An honest replica changes its author
 * only a few times in its life, after its home was copied or restored.
 */
const AUTHORS_OF_PEER = 64;
/** The most authors of one key that other peers may introduce. */
const AUTHORS_OF_KEY = 1024;
/** A member can admit any number of keys, so all of them together get only this many keys' allowance. */
const KEYS_OF_MEMBER = 4;
/** The limit for all keys that no member has claimed, such as those of replicas on a USB stick. */
const AUTHORS_UNCLAIMED = 1024;

/**
 * Why this replica refuses a record for now, whatever it contains; undefined if it does not. `peer` is the
 * authenticated member that sends it.
 *
 * The sender answers for the records that it forwards. A record by a member without write access is accepted
 * from a peer that has it: that peer may have accepted the record while it was allowed, and its own records
 * may depend on it. A record that `rights.counts` covers is accepted from any peer. So no replica refuses for
 * ever a record that an honest one's work depends on, and the number of members bounds the number of authors.
 */
export function whyRefused(
  { record }: SignedRecord,
  authors: Authors,
  rights: Rights | undefined,
  peer: string | undefined,
): string | undefined {
  const { author } = record;
  const key = authors.get(author)?.key ?? record.key;
  // `checkAll` reports a record without a key.
  if (peer === undefined || rights === undefined || key === undefined) return undefined;
  const memberOf = (key: Uint8Array) => rights.members.get(Buffer.from(key).toString("hex"));
  const member = memberOf(key);
  const isCounted = record.number <= (rights.counts?.get(author) ?? 0);
  if (member !== undefined && !isCounted && !rights.changers.has(member) && !rights.changers.has(peer)) {
    return "the member that wrote it may not change this volume";
  }
  if (authors.get(author) !== undefined) return undefined;
  const max = member === peer ? AUTHORS_OF_PEER : AUTHORS_OF_KEY;
  const akin = [...authors.entries()].filter(([, state]) => memberOf(state.key) === member);
  const count = akin.filter(([, state]) => Buffer.compare(state.key, key) === 0).length;
  if (count >= max) return `its copy has written under ${count} identities; the limit is ${max}`;
  const [whose, akinMax] = member === undefined
    ? ["no member", AUTHORS_UNCLAIMED]
    : ["its member", KEYS_OF_MEMBER * max];
  if (akin.length < akinMax) return undefined;
  return `copies of ${whose} have written under ${akin.length} identities; the limit is ${akinMax}`;
}

/**
 * The key that this replica has to admit before it can accept the record, if it may do so. A replica that was restored
 * from a vault has asked no peer for a clone, so none has admitted it. Its member's claim of the key and right to
 * write are the conditions that a clone would have had to meet.
 */
export function keyToAdmit(
  { record: { key }, hash, signature }: SignedRecord,
  authors: Authors,
  rights: Rights | undefined,
  peer: string | undefined,
): Uint8Array | undefined {
  if (key === undefined || peer === undefined || rights === undefined || authors.has(key)) return undefined;
  const member = rights.members.get(key.toHex());
  if (member === undefined || !rights.changers.has(member)) return undefined;
  // A writer's admission holds for all replicas, so no reader may cause it.
  if (!rights.isReader && !rights.changers.has(peer)) return undefined;
  return verifySignature(key, hash, signature) ? key.slice() : undefined;
}
