/**
 * Records: what one transaction of one copy did, as copies tell it to each other. Each author's are a chain by their hashes and signed, and tell what their
 * writer had seen. Pure: keys are handed in.
 *
 * @module
 */
export { Authors, type AuthorState, BadRecord, clockMax } from "./authors.ts";
export { earliestTime, FUTURE_SEC_MAX } from "./format_5.ts";
export {
  type Extensions,
  HASH_BYTES,
  hashOf,
  type Record,
  RECORD_BYTES_MAX,
  type Seen,
  type SignedRecord,
} from "./record.ts";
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
} from "../../signing/mod.ts";
