/** Writes X.509 (RFC 5280) with ECDSA on P-256. Browsers do not take the Ed25519 keys of a mesh. */
import { Buffer } from "node:buffer";
import {
  createHash,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  X509Certificate,
} from "node:crypto";
import { isIPv4 } from "node:net";
import { bits, certificatePem, sequence, tlv } from "../../lib/signing/mod.ts";

/** Both as PEM. */
export interface CertifiedKey {
  readonly cert: string;
  readonly key: string;
}

interface Party {
  readonly name: string;
  readonly key: string;
}

const DAY_MS = 86_400_000;
/** A clock that says less has not been set, as on a board without a battery. */
const EARLIEST_MS = Date.UTC(2026, 0);
const oid = (hex: string) => tlv(0x06, Buffer.from(hex, "hex"));
const TRUE = tlv(0x01, Buffer.of(0xff));
const ECDSA_SHA256 = sequence(oid("2a8648ce3d040302"));
const COMMON_NAME = oid("550403");
const SERVER_AUTH = oid("2b06010505070301");
const EXTENSION_REQUEST = oid("2a864886f70d01090e");
const EXTENSIONS = {
  subjectKeyIdentifier: "551d0e",
  keyUsage: "551d0f",
  subjectAltName: "551d11",
  basicConstraints: "551d13",
  nameConstraints: "551d1e",
  authorityKeyIdentifier: "551d23",
  extKeyUsage: "551d25",
};
const DNS_NAME = 0x82;
const IP_ADDRESS = 0x87;
const DIGITAL_SIGNATURE = tlv(0x03, Buffer.of(7, 0x80));
const KEY_CERT_SIGN = tlv(0x03, Buffer.of(2, 0x04));

/** A private key, as PEM. */
export function newKey(): string {
  return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({
    type: "pkcs8",
    format: "pem",
  }) as string;
}

/** A root that can sign only for servers within `permitted`: domains, and IPv4 networks as `10.0.0.0/8`. */
export function rootCertificate(root: Party, permitted: readonly string[], days: number): string {
  const subtrees = permitted.map((text) => {
    const [name, prefix] = text.split("/");
    if (prefix === undefined) return sequence(tlv(DNS_NAME, Buffer.from(name)));
    const mask = Buffer.alloc(4);
    mask.writeUInt32BE(2 ** 32 - 2 ** (32 - Number(prefix)));
    return sequence(tlv(IP_ADDRESS, addressBytes(name), mask));
  });
  return certificate(root, root, days, [
    extension("basicConstraints", sequence(TRUE, tlv(0x02, Buffer.of(0))), TRUE),
    extension("keyUsage", KEY_CERT_SIGN, TRUE),
    extension("nameConstraints", sequence(tlv(0xa0, ...subtrees)), TRUE),
  ]);
}

export function serverCertificate(
  key: string,
  names: readonly string[],
  issuer: Party,
  days: number,
): string {
  return certificate({ name: "Lux9 node", key }, issuer, days, [
    extension("keyUsage", DIGITAL_SIGNATURE, TRUE),
    extension("authorityKeyIdentifier", sequence(tlv(0x80, keyId(issuer.key)))),
    altNames(names),
  ]);
}

/** A request for a certificate (RFC 2986), as DER. */
export function signingRequest(key: string, names: readonly string[]): Buffer {
  const attributes = tlv(0xa0, sequence(EXTENSION_REQUEST, tlv(0x31, sequence(altNames(names)))));
  return signed(sequence(tlv(0x02, Buffer.of(0)), sequence(), publicKey(key), attributes), key);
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

function certificate(subject: Party, issuer: Party, days: number, extensions: readonly Buffer[]): string {
  // A client's clock may be behind.
  const startMs = Math.max(Date.now(), EARLIEST_MS) - DAY_MS;
  const body = sequence(
    tlv(0xa0, tlv(0x02, Buffer.of(2))),
    tlv(0x02, Buffer.of(1), randomBytes(15)),
    ECDSA_SHA256,
    distinguishedName(issuer),
    sequence(time(startMs), time(startMs + days * DAY_MS)),
    distinguishedName(subject),
    publicKey(subject.key),
    tlv(
      0xa3,
      sequence(
        extension("subjectKeyIdentifier", tlv(0x04, keyId(subject.key))),
        extension("extKeyUsage", sequence(SERVER_AUTH)),
        ...extensions,
      ),
    ),
  );
  return certificatePem(signed(body, issuer.key));
}

function signed(body: Buffer, key: string): Buffer {
  return sequence(body, ECDSA_SHA256, bits(sign("sha256", body, key)));
}

function extension(name: keyof typeof EXTENSIONS, value: Buffer, critical: Buffer = Buffer.of()): Buffer {
  return sequence(oid(EXTENSIONS[name]), critical, tlv(0x04, value));
}

function altNames(names: readonly string[]): Buffer {
  const each = names.map((name) =>
    isIPv4(name) ? tlv(IP_ADDRESS, addressBytes(name)) : tlv(DNS_NAME, Buffer.from(name))
  );
  return extension("subjectAltName", sequence(...each));
}

function addressBytes(address: string): Buffer {
  return Buffer.from(address.split(".").map(Number));
}

function distinguishedName({ name }: Party): Buffer {
  return sequence(tlv(0x31, sequence(COMMON_NAME, tlv(0x0c, Buffer.from(name)))));
}

function publicKey(key: string): Buffer {
  return createPublicKey(key).export({ type: "spki", format: "der" });
}

function keyId(key: string): Buffer {
  return createHash("sha256").update(publicKey(key)).digest().subarray(0, 20);
}

/** UTCTime until 2049, then GeneralizedTime (4.1.2.5). */
function time(ms: number): Buffer {
  const text = new Date(ms).toISOString().replace(/[-T:]|\.\d+/g, "");
  return text < "2050" ? tlv(0x17, Buffer.from(text.slice(2))) : tlv(0x18, Buffer.from(text));
}
