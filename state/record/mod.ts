/**
 * Records, the unit of replication: each holds one transaction of one replica. An author's records are
 * signed, form a hash chain and list their causal dependencies. Pure: the caller supplies the keys.
 *
 * @module
 */
export { Authors, type AuthorState, BadRecord, clockMax } from "./authors.ts";
export { HASH_BYTES, hashOf, type Record, RECORD_BYTES_MAX, type Seen, type SignedRecord } from "./record.ts";
export {
  packExtensions,
  packRecord,
  packSeen,
  SEEN_MAX,
  unpackExtensions,
  unpackRecord,
  unpackSeen,
} from "./packing.ts";
export {
  KEY_BYTES,
  newSecret as newCopyKey,
  SIGNATURE_BYTES,
  type SigningKey as CopyKey,
  signingKey as copyKey,
  verifySignature,
} from "../../lib/signing/mod.ts";
