/**
 * Keys and signatures of Ed25519: those of volumes' copies and of a mesh's members.
 *
 * @module
 */
export {
  KEY_BYTES,
  newSecret,
  pemOf,
  rememberValidSignatures,
  secretInPem,
  SIGNATURE_BYTES,
  type SigningKey,
  signingKey,
  verifySignature,
} from "./ed25519.ts";
export { bits, certificatePem, sequence, tlv } from "./der.ts";
export { montgomeryOf, scalarOf, sharedSecret } from "./x25519.ts";
