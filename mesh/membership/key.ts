import { Buffer } from "node:buffer";
import {
  KEY_BYTES,
  newSecret,
  pemOf,
  secretInPem,
  signingKey,
  verifySignature,
} from "../../lib/signing/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { Key, OperationId } from "./types.ts";

/** Signs with the secret half of a key. */
export interface Signer {
  readonly key: Key;
  /** A signature of 64 bytes. */
  sign(bytes: Uint8Array): Uint8Array;
}

/** A new secret key: PKCS#8 as PEM, as it is stored. */
export function newSecretKey(): string {
  return pemOf(newSecret());
}

/** The signer for a secret key, given as PEM or as its 32 bytes. Throws EINVAL for anything else. */
export function signerOf(secret: string | Uint8Array): Signer {
  try {
    const key = signingKey(typeof secret === "string" ? secretInPem(secret) : secret);
    return { key: key.publicKey.toHex(), sign: key.sign };
  } catch (thrown) {
    throw new NineError("EINVAL", `That is no Ed25519 secret key: ${reasonOf(thrown)}`);
  }
}

/** Whether the key signed these bytes. False for a malformed key or signature too. */
export function isSignedBy(key: Key, bytes: Uint8Array, signature: Uint8Array): boolean {
  return key.length === KEY_BYTES * 2 && verifySignature(Buffer.from(key, "hex"), bytes, signature);
}

/** The text that an invitation's key signs for a joining node. */
export function joinStatement(mesh: OperationId, key: Key, name: string): Uint8Array {
  return Buffer.from(`lux9 join ${mesh} ${key} ${name}`);
}

/** The text that a volume key signs to say that it belongs to a member. */
export function volumeKeyStatement(mesh: OperationId, member: Key): Uint8Array {
  return Buffer.from(`lux9 volume key ${mesh} ${member}`);
}
