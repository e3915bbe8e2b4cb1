import { X509Certificate } from "node:crypto";
import { isIPv4 } from "node:net";
import { NineError } from "../../os/mod.ts";
import { type CertifiedKey, loadSigning, newKey } from "./x509.ts";

export interface Authority extends CertifiedKey {
  readonly name: string;
  /** The domains and networks that it can sign for. A thief of its key cannot pose as any other site. */
  readonly permitted: readonly string[];
}

const PRIVATE = [
  "localhost",
  "local",
  "lan",
  "internal",
  "home.arpa",
  "10.0.0.0/8",
  "100.64.0.0/10",
  "127.0.0.0/8",
  "172.16.0.0/12",
  "192.168.0.0/16",
];
const ROOT_DAYS = 20 * 365;
/** Apple's systems refuse more than 825. */
const SERVER_DAYS = 730;

/** An authority for private names and addresses, and for `names`. */
export function newAuthority(names: readonly string[]): Promise<Authority> {
  const root = { name: `Lux9 authority ${crypto.randomUUID().slice(0, 8)}`, key: newKey() };
  const others = names.filter((name) => !isPermitted(name)).map((name) => isIPv4(name) ? `${name}/32` : name);
  return renewAuthority({ ...root, permitted: [...PRIVATE, ...others] });
}

/** The same authority with a certificate that is valid from now. Its name and key stay, so clients that trust it go on doing so. */
export async function renewAuthority(authority: Omit<Authority, "cert">): Promise<Authority> {
  const { rootCertificate } = await loadSigning();
  return { ...authority, cert: await rootCertificate(authority, authority.permitted, ROOT_DAYS) };
}

/** A new key and its certificate. EINVAL for a name that clients would refuse from this authority. */
export async function issue(authority: Authority, names: readonly string[]): Promise<CertifiedKey> {
  const foreign = names.find((name) => !isPermitted(name, authority.permitted));
  if (foreign !== undefined) {
    throw new NineError(
      "EINVAL",
      `The authority cannot sign for ${JSON.stringify(foreign)}, only within ${
        authority.permitted.join(", ")
      }`,
    );
  }
  const key = newKey();
  const { serverCertificate } = await loadSigning();
  return { key, cert: await serverCertificate(key, names, authority, SERVER_DAYS) };
}

/** SHA-256, as phones show it. */
export function fingerprintOf(cert: string): string {
  return new X509Certificate(cert).fingerprint256;
}

/** Whether a name or IPv4 address is within these domains and networks; by default the private ones. */
export function isPermitted(name: string, permitted: readonly string[] = PRIVATE): boolean {
  return /^[a-z0-9][a-z0-9.-]*$/.test(name) && permitted.some((text) => {
    const [base, prefix] = text.split("/");
    if (prefix === undefined) return name === base || name.endsWith(`.${base}`);
    return isIPv4(name) && (numberOf(name) ^ numberOf(base)) >>> (32 - Number(prefix)) === 0;
  });
}

function numberOf(address: string): number {
  return address.split(".").reduce((sum, byte) => sum * 256 + Number(byte), 0);
}
