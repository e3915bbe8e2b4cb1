import { Buffer } from "node:buffer";
import { KEY_BYTES, newSecret, pemOf, secretInPem, signingKey, verifySignature } from "../../signing/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { Key, OperationId } from "./types.ts";

/** Whoever holds the secret half of a key. */
export interface Signer {
  readonly key: Key;
  /** A signature of 64 bytes. */
  sign(bytes: Uint8Array): Uint8Array;
}

/** A new secret key: PKCS#8 as PEM, as a file keeps it. */
export function newSecretKey(): string {
  return pemOf(newSecret());
}

/** Whoever signs with a secret key: its PEM, or its 32 bytes. Throws EINVAL for anything else. */
export function signerOf(secret: string | Uint8Array): Signer {
  try {
    const key = signingKey(typeof secret === "string" ? secretInPem(secret) : secret);
    return { key: Buffer.from(key.publicKey).toString("hex"), sign: key.sign };
  } catch (thrown) {
    throw new NineError("EINVAL", `That is no Ed25519 secret key: ${reasonOf(thrown)}`);
  }
}

/** Whether the holder of the key signed these bytes; also false for what is no key and no signature. */
export function isSignedBy(key: Key, bytes: Uint8Array, signature: Uint8Array): boolean {
  return key.length === KEY_BYTES * 2 && verifySignature(Buffer.from(key, "hex"), bytes, signature);
}

/** What the key of an invitation signs for whoever joins by it. */
export function joinStatement(mesh: OperationId, key: Key, name: string): Uint8Array {
  return Buffer.from(`lux9 join ${mesh} ${key} ${name}`);
}

/** What the key of a volume's copy signs: that it belongs to a member. */
export function volumeKeyStatement(mesh: OperationId, member: Key): Uint8Array {
  return Buffer.from(`lux9 volume key ${mesh} ${member}`);
}
