/** A node passes SHA-256 and Ed25519. The simulator passes something faster. */
export interface Crypto {
  hash(text: string): string;
  verify(key: string, text: string, signature: string): boolean;
}

export interface Signer {
  readonly key: string;
  sign(text: string): string;
}
