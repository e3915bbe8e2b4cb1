import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import type { Ref } from "../head/mod.ts";
import { freeNow } from "../../../lib/free_now.ts";

const CIPHER = "chacha20-poly1305";
const TAG_BYTES = 16;
const STEP_BYTES = 96 * 1024;
/** Each key seals one object, so the nonce can be fixed. */
const NONCE = new Uint8Array(12);
const PADDED_BYTES_MIN = 4096;

/** Pads and encrypts bytes under a new random key and name. Only the returned reference opens them. */
export function seal(bytes: Uint8Array): { readonly ref: Ref; readonly sealed: Uint8Array } {
  const name = randomBytes(16);
  const key = randomBytes(32);
  const cipher = createCipheriv(CIPHER, key, NONCE, { authTagLength: TAG_BYTES });
  const sealed = new Uint8Array(sealedLength(bytes.length));
  transform(cipher, bytes, sealed);
  const padding = sealed.subarray(bytes.length, -TAG_BYTES);
  transform(cipher, padding, padding);
  cipher.final();
  sealed.set(cipher.getAuthTag(), sealed.length - TAG_BYTES);
  return { ref: { name: name.toHex(), key: key.toHex(), bytes: bytes.length }, sealed };
}

/** Undefined unless these are exactly the bytes that were sealed for the reference. `into` may be `sealed` itself. */
export function unseal(
  ref: Ref,
  sealed: Uint8Array,
  into: Uint8Array = new Uint8Array(sealed.length),
): Uint8Array | undefined {
  if (sealed.length !== sealedLength(ref.bytes)) return undefined;
  const { bytes, isAuthentic } = unsealAsItIs(ref, sealed, into);
  return isAuthentic ? bytes : undefined;
}

/**
 * Decrypts an object that may be changed or cut short. The cipher is a stream, so a wrong bit spoils only itself. Unless
 * `isAuthentic` is set, the caller must prove each part that it uses.
 */
export function unsealAsItIs(
  { key, bytes }: Ref,
  sealed: Uint8Array,
  into: Uint8Array = sealed,
): { bytes: Uint8Array; isAuthentic: boolean } {
  const length = sealedLength(bytes);
  const decipher = createDecipheriv(CIPHER, Uint8Array.fromHex(key), NONCE, { authTagLength: TAG_BYTES });
  let isAuthentic = sealed.length === length;
  if (isAuthentic) decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  transform(decipher, sealed.subarray(0, length - TAG_BYTES), into);
  try {
    if (isAuthentic) decipher.final();
  } catch {
    isAuthentic = false;
  }
  return { bytes: into.subarray(0, bytes), isAuthentic };
}

/** The size of the object that seals so many bytes. */
export function sealedLength(bytes: number): number {
  return paddedLength(bytes + TAG_BYTES);
}

/** In small steps, as the cipher allocates each result. */
function transform(
  cipher: { update(bytes: Uint8Array): Uint8Array },
  from: Uint8Array,
  into: Uint8Array,
): void {
  for (let at = 0; at < from.length; at += STEP_BYTES) {
    const part = cipher.update(from.subarray(at, at + STEP_BYTES));
    into.set(part, at);
    freeNow(part);
  }
}

/**
 * Padmé (Nikitin et al., "Reducing Metadata Leakage from Encrypted Files and Communication with PURBs", 2019): a length
 * keeps only as many leading bits as its exponent has. From 4 KiB on, that adds at most 6 %.
 */
export function paddedLength(length: number): number {
  if (length <= PADDED_BYTES_MIN) return PADDED_BYTES_MIN;
  const exponent = 31 - Math.clz32(length);
  const step = 2 ** (exponent - (32 - Math.clz32(exponent)));
  return Math.ceil(length / step) * step;
}
