import { Buffer } from "node:buffer";
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  verify,
} from "node:crypto";

/** Signs as the holder of a key. Ed25519, https://www.rfc-editor.org/rfc/rfc8032 */
export interface SigningKey {
  /** 32 bytes. */
  readonly publicKey: Uint8Array;
  /** A signature of 64 bytes. */
  sign(bytes: Uint8Array): Uint8Array;
}

export const KEY_BYTES = 32;
export const SIGNATURE_BYTES = 64;
/** The DER prefixes of a 32-byte public key and private key (RFC 8410). */
const PUBLIC_PREFIX = Buffer.from("302a300506032b6570032100", "hex");
const PRIVATE_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");

/** A new key's 32 secret bytes. */
export function newSecret(): Uint8Array {
  return secretOf(generateKeyPairSync("ed25519").privateKey);
}

/** The key of these 32 secret bytes. Throws RangeError for another number of them. */
export function signingKey(secret: Uint8Array): SigningKey {
  const key = privateKey(secret);
  const der = createPublicKey(key).export({ format: "der", type: "spki" });
  return {
    publicKey: new Uint8Array(der.subarray(PUBLIC_PREFIX.length)),
    sign: (bytes) => new Uint8Array(sign(null, bytes, key)),
  };
}

/** Secret bytes as a file keeps them: PKCS#8 as PEM. */
export function pemOf(secret: Uint8Array): string {
  return privateKey(secret).export({ format: "pem", type: "pkcs8" }) as string;
}

/** The secret bytes in a PEM. Throws an Error if it is invalid or holds another kind of key. */
export function secretInPem(pem: string): Uint8Array {
  const key = createPrivateKey(pem);
  if (key.asymmetricKeyType !== "ed25519") throw new Error(`It is of type ${key.asymmetricKeyType}`);
  return secretOf(key);
}

const known = new Map<string, KeyObject>();
const KNOWN_MAX = 1024;
let valid: Set<string> | undefined;
const VALID_MAX = 50_000;

/** From now on a valid signature is checked once. For simulations, where all nodes of one process check the same ones. */
export function rememberValidSignatures(): void {
  valid ??= new Set();
}

/** Whether the holder of the key signed these bytes; also false for a malformed key or signature. */
export function verifySignature(publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
  if (publicKey.length !== KEY_BYTES || signature.length !== SIGNATURE_BYTES) return false;
  if (valid === undefined) return isValid(publicKey, bytes, signature);
  const all = publicKey.toHex() + signature.toHex() + bytes.toHex();
  if (valid.has(all)) return true;
  if (!isValid(publicKey, bytes, signature)) return false;
  if (valid.size >= VALID_MAX) valid.clear();
  valid.add(all);
  return true;
}

function isValid(publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
  try {
    return verify(null, bytes, keyObject(publicKey), signature);
  } catch {
    // 32 bytes that are no point of the curve.
    return false;
  }
}

/** Making one takes longer than verifying with it. */
function keyObject(publicKey: Uint8Array): KeyObject {
  const name = publicKey.toHex();
  let key = known.get(name);
  if (key === undefined) {
    key = createPublicKey({ key: Buffer.concat([PUBLIC_PREFIX, publicKey]), format: "der", type: "spki" });
    if (known.size >= KNOWN_MAX) known.clear();
    known.set(name, key);
  }
  return key;
}

function privateKey(secret: Uint8Array): KeyObject {
  if (secret.length !== KEY_BYTES) throw new RangeError(`A key has ${KEY_BYTES} bytes, not ${secret.length}`);
  return createPrivateKey({
    key: Buffer.concat([PRIVATE_PREFIX, secret]),
    format: "der",
    type: "pkcs8",
  });
}

function secretOf(key: KeyObject): Uint8Array {
  const der = key.export({ format: "der", type: "pkcs8" });
  return new Uint8Array(der.subarray(PRIVATE_PREFIX.length));
}
