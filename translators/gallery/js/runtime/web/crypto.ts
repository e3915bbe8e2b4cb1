import { bytesOf } from "../encoding.ts";
import { host } from "../host.ts";
import { missingMethods } from "../missing.ts";
import { library } from "./library.ts";

/** The engine answers a request of at most this size with secure bytes, and a larger one with simulated bytes. */
const SECURE_BYTES_MAX = 256;

const WITH_KEYS =
  "encrypt decrypt sign verify generateKey deriveKey deriveBits importKey exportKey wrapKey unwrapKey";

export const CRYPTO = {
  getRandomValues,
  randomUUID,
  subtle: { digest, ...missingMethods("crypto.subtle", WITH_KEYS) },
};

function digest(
  algorithm: string | { name: string },
  data: ArrayBuffer | ArrayBufferView,
): Promise<ArrayBuffer> {
  return Promise.try(() => {
    const name = typeof algorithm === "string" ? algorithm : algorithm.name;
    if (!/^SHA-(1|256|384|512)$/i.test(name)) {
      throw new DOMException(
        `There is no digest ${name}, only SHA-1, SHA-256, SHA-384 and SHA-512`,
        "NotSupportedError",
      );
    }
    return library("hashes")[`sha${name.slice(4)}`](bytesOf(data)).slice().buffer;
  });
}

function getRandomValues<T extends ArrayBufferView>(into: T): T {
  const bytes = bytesOf(into);
  for (let at = 0; at < bytes.length; at += SECURE_BYTES_MAX) {
    host.random(bytes.subarray(at, at + SECURE_BYTES_MAX));
  }
  return into;
}

function randomUUID(): string {
  const bytes = getRandomValues(new Uint8Array(16));
  bytes[6] = bytes[6] & 0x0f | 0x40;
  bytes[8] = bytes[8] & 0x3f | 0x80;
  return bytes.toHex().replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
