/** Keys and dates of certificates. They use ECDSA on P-256, since browsers do not take the Ed25519 keys of a mesh. */
import { generateKeyPairSync, X509Certificate } from "node:crypto";

/** Both as PEM. */
export interface CertifiedKey {
  readonly cert: string;
  readonly key: string;
}

/** A clock that says less has not been set, as on a board without a battery. */
export const EARLIEST_MS = Date.UTC(2026, 0);

/** Its packages are slow to load, and most callers only read certificates. */
export const loadSigning = (): Promise<typeof import("./signing.ts")> =>
  import(import.meta.resolve("./signing.ts"));

/** A private key, as PEM. */
export function newKey(): string {
  return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({
    type: "pkcs8",
    format: "pem",
  }) as string;
}

/** When a third of a certificate's life is left, ms since 1970. */
export function renewalMs(cert: string): number {
  const { validFrom, validTo } = new X509Certificate(cert);
  return Math.floor((Date.parse(validFrom) + 2 * Date.parse(validTo)) / 3);
}

/** Whether a certificate has expired, or was made under a clock that was ahead. A clock that is not set judges nothing. */
export function isOutOfDate(cert: string): boolean {
  const { validFrom, validTo } = new X509Certificate(cert);
  const nowMs = Date.now();
  return nowMs >= EARLIEST_MS && (nowMs < Date.parse(validFrom) || nowMs > Date.parse(validTo));
}
