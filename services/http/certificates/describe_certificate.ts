import { X509Certificate } from "node:crypto";

export interface CertificateFacts {
  /** Host names and IP addresses. */
  readonly names: readonly string[];
  readonly issuer: string;
  readonly isSelfSigned: boolean;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Describes the first certificate of a PEM file. Throws if it has none. */
export function describeCertificate(pem: string): CertificateFacts {
  const { subject, issuer, subjectAltName = "", validFrom, validTo } = new X509Certificate(
    pem.slice(pem.indexOf("-----BEGIN CERTIFICATE")),
  );
  return {
    names: [...subjectAltName.matchAll(/(?:DNS|IP Address):([\w.*:-]+)/g)].map(([, name]) => name),
    issuer: /^CN=(.*)$/m.exec(issuer)?.[1] ?? issuer.replaceAll("\n", ", "),
    isSelfSigned: subject === issuer,
    fromMs: Date.parse(validFrom),
    untilMs: Date.parse(validTo),
  };
}
