/** Ids and hashes, in the form that automerge-repo uses in its URLs. */
import { createHash } from "node:crypto";
import { createBase58check } from "@scure/base";

export function sha256(data: Uint8Array | string): Uint8Array {
  return new Uint8Array(createHash("sha256").update(data).digest());
}

export const base58 = createBase58check(sha256);

export function randomHex(bytes: number): string {
  return crypto.getRandomValues(new Uint8Array(bytes)).toHex();
}

/** automerge-repo takes only the bytes of a UUID. */
export function newId(): string {
  return base58.encode(Uint8Array.fromHex(crypto.randomUUID().replaceAll("-", "")));
}

export function isId(text: unknown): text is string {
  try {
    return typeof text === "string" && /^\w{20,28}$/.test(text) && base58.decode(text).length === 16;
  } catch {
    return false;
  }
}
