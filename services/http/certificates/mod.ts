/**
 * The certificates of a home's HTTP listeners: where they are kept, and when they are renewed.
 *
 * @module
 */
export { describeCertificate } from "./describe_certificate.ts";
export { authorityIn } from "./kept.ts";
export { type CertificateSource, certificateSource } from "./source.ts";
export { trustPage } from "./trust_page.ts";
