import { type Signer, signerOf } from "../../membership/mod.ts";
import { certificate } from "./certificate.ts";
import type { Key } from "../../membership/mod.ts";

/** This node's key pair and certificate. */
export class Identity implements Signer {
  readonly key: Key;
  /** Its certificate as a TLS server. */
  readonly certificate: string;
  readonly sign: Signer["sign"];

  /** Takes the member's secret as PEM, which TLS needs too. Throws EINVAL if it is no Ed25519 secret. */
  constructor(readonly pem: string) {
    ({ key: this.key, sign: this.sign } = signerOf(pem));
    this.certificate = certificate(this.key, this.sign);
  }
}

export function isKey(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}
