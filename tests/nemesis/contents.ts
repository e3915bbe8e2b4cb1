import { createCipheriv, createHash } from "node:crypto";

/** Bytes that depend only on `word`, and neither compress nor repeat those of another word. */
export function contentsOf(word: string, bytes: number): Uint8Array {
  const key = createHash("md5").update(word).digest();
  const stream = createCipheriv("aes-128-ctr", key, new Uint8Array(16));
  return stream.update(new Uint8Array(bytes));
}

export function digestOf(bytes: Uint8Array): string {
  return `${bytes.length}:${createHash("sha256").update(bytes).digest("hex").slice(0, 12)}`;
}
