/**
 * Certificates that browsers accept: from an authority of the user's own, or by ACME.
 *
 * @module
 */
export { AcmeError, orderCertificate } from "./acme.ts";
export {
  type Authority,
  fingerprintOf,
  isPermitted,
  issue,
  newAuthority,
  renewAuthority,
} from "./authority.ts";
export { type CertifiedKey, isOutOfDate, newKey, renewalMs } from "./x509.ts";
