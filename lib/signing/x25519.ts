import { Buffer } from "node:buffer";
import { createHash, createPrivateKey, createPublicKey, diffieHellman } from "node:crypto";

/** The DER prefixes of a 32-byte public key and private key (RFC 8410). */
const PUBLIC_PREFIX = Buffer.from("302a300506032b656e032100", "hex");
const PRIVATE_PREFIX = Buffer.from("302e020100300506032b656e04220420", "hex");
const P = 2n ** 255n - 19n;

/**
 * The secret that the holders of two Ed25519 keys share without a message: X25519 on the same keys, converted as by libsodium's
 * `crypto_sign_ed25519_sk_to_curve25519` and `…_pk_to_curve25519`. Hash it before use. Throws for a public key of small order.
 */
export function sharedSecret(secret: Uint8Array, publicKey: Uint8Array): Uint8Array {
  const shared = diffieHellman({
    privateKey: createPrivateKey({
      key: Buffer.concat([PRIVATE_PREFIX, scalarOf(secret)]),
      format: "der",
      type: "pkcs8",
    }),
    publicKey: createPublicKey({
      key: Buffer.concat([PUBLIC_PREFIX, montgomeryOf(publicKey)]),
      format: "der",
      type: "spki",
    }),
  });
  if (shared.every((byte) => byte === 0)) {
    throw new RangeError(`The key ${publicKey.toHex()} has a small order`);
  }
  return new Uint8Array(shared);
}

/** The X25519 secret of an Ed25519 secret. X25519 clamps it itself. */
export function scalarOf(secret: Uint8Array): Uint8Array {
  return createHash("sha512").update(secret).digest().subarray(0, 32);
}

/** u = (1 + y) / (1 - y), RFC 7748, section 4.1. The key is public, so the time that this takes reveals nothing. */
export function montgomeryOf(publicKey: Uint8Array): Uint8Array {
  const y = BigInt.asUintN(255, BigInt(`0x${Uint8Array.from(publicKey).reverse().toHex()}`)) % P;
  const u = (1n + y) * inverseOf((P + 1n - y) % P) % P;
  return Uint8Array.fromHex(u.toString(16).padStart(64, "0")).reverse();
}

/** By the extended Euclidean algorithm; 0 for 0. */
function inverseOf(value: bigint): bigint {
  let rest = P;
  let next = value;
  let factor = 0n;
  let nextFactor = 1n;
  while (next !== 0n) {
    const times = rest / next;
    [rest, next, factor, nextFactor] = [next, rest - times * next, nextFactor, factor - times * nextFactor];
  }
  return (factor + P) % P;
}
