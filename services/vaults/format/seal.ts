import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import { concatenate } from "../../../lib/concatenate.ts";
import type { Ref } from "../head/mod.ts";

const CIPHER = "chacha20-poly1305";
const TAG_BYTES = 16;
/** Each key seals one object, so the nonce can be fixed. */
const NONCE = new Uint8Array(12);
const PADDED_BYTES_MIN = 4096;

/** Pads and encrypts bytes under a new random key and name. Only the returned reference opens them. */
export function seal(bytes: Uint8Array): { readonly ref: Ref; readonly sealed: Uint8Array } {
  const [name, key] = [randomBytes(16), randomBytes(32)];
  const cipher = createCipheriv(CIPHER, key, NONCE, { authTagLength: TAG_BYTES });
  const padding = new Uint8Array(paddedLength(bytes.length + TAG_BYTES) - bytes.length - TAG_BYTES);
  const parts = [cipher.update(bytes), cipher.update(padding), cipher.final(), cipher.getAuthTag()];
  return { ref: { name: name.toHex(), key: key.toHex(), bytes: bytes.length }, sealed: concatenate(parts) };
}

/** Undefined unless these are exactly the bytes that were sealed for the reference. */
export function unseal({ key, bytes }: Ref, sealed: Uint8Array): Uint8Array | undefined {
  if (sealed.length !== paddedLength(bytes + TAG_BYTES)) return undefined;
  const decipher = createDecipheriv(CIPHER, Uint8Array.fromHex(key), NONCE, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  const plain = decipher.update(sealed.subarray(0, -TAG_BYTES));
  try {
    decipher.final();
  } catch {
    return undefined;
  }
  return new Uint8Array(plain.buffer, plain.byteOffset, bytes);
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
