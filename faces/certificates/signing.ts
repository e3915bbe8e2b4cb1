/** Makes certificates (RFC 5280) and requests for them. Keys and certificates are PEM. */
// @peculiar/x509 needs this polyfill before it loads.
import "reflect-metadata";
import { createPrivateKey, createPublicKey } from "node:crypto";
import { isIPv4 } from "node:net";
import { AsnConvert } from "@peculiar/asn1-schema";
import {
  GeneralName,
  GeneralSubtree,
  GeneralSubtrees,
  id_ce_nameConstraints,
  NameConstraints,
} from "@peculiar/asn1-x509";
import * as x509 from "@peculiar/x509";
import { EARLIEST_MS } from "./x509.ts";

interface Party {
  readonly name: string;
  readonly key: string;
}

const DAY_MS = 86_400_000;
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/** A root that can sign only for servers within `permitted`: domains, and IPv4 networks as `10.0.0.0/8`. */
export function rootCertificate(root: Party, permitted: readonly string[], days: number): Promise<string> {
  const subtrees = permitted.map((text) =>
    new GeneralSubtree({
      base: new GeneralName(text.includes("/") ? { iPAddress: text } : { dNSName: text }),
    })
  );
  const constraints = new NameConstraints({ permittedSubtrees: new GeneralSubtrees(subtrees) });
  return certificate(root, root, days, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
    new x509.Extension(id_ce_nameConstraints, true, AsnConvert.serialize(constraints)),
  ]);
}

export async function serverCertificate(
  key: string,
  names: readonly string[],
  issuer: Party,
  days: number,
): Promise<string> {
  return await certificate({ name: "Lux9 node", key }, issuer, days, [
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.AuthorityKeyIdentifierExtension(await keyIdOf(await keysOf(issuer.key))),
    altNames(names),
  ]);
}

/** A request for a certificate (RFC 2986), as DER in base64url. */
export async function signingRequest(key: string, names: readonly string[]): Promise<string> {
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    keys: await keysOf(key),
    signingAlgorithm: ALGORITHM,
    extensions: [altNames(names)],
  });
  return request.toString("base64url");
}

async function certificate(
  subject: Party,
  issuer: Party,
  days: number,
  extensions: readonly x509.Extension[],
): Promise<string> {
  // A client's clock may be behind.
  const startMs = Math.max(Date.now(), EARLIEST_MS) - DAY_MS;
  const keys = await keysOf(subject.key);
  const made = await x509.X509CertificateGenerator.create({
    subject: nameOf(subject),
    issuer: nameOf(issuer),
    notBefore: new Date(startMs),
    notAfter: new Date(startMs + days * DAY_MS),
    publicKey: keys.publicKey,
    signingKey: (await keysOf(issuer.key)).privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.SubjectKeyIdentifierExtension(await keyIdOf(keys)),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      ...extensions,
    ],
  });
  return `${made.toString("pem")}\n`;
}

function altNames(names: readonly string[]): x509.Extension {
  return new x509.SubjectAlternativeNameExtension(
    names.map((value): x509.JsonGeneralName => ({ type: isIPv4(value) ? "ip" : "dns", value })),
  );
}

/** Clients compare an issuer's name with that of a stored root byte for byte, so its string type is fixed. */
function nameOf({ name }: Party): x509.Name {
  return new x509.Name([{ CN: [{ utf8String: name }] }]);
}

/** Stored roots have this id, and clients find a root by it. The package's default, SHA-1, would not match. */
async function keyIdOf({ publicKey }: CryptoKeyPair): Promise<string> {
  const digest = await crypto.subtle.digest("SHA-256", await crypto.subtle.exportKey("spki", publicKey));
  return new Uint8Array(digest, 0, 20).toHex();
}

async function keysOf(key: string): Promise<CryptoKeyPair> {
  const pkcs8 = createPrivateKey(key).export({ type: "pkcs8", format: "der" });
  const spki = createPublicKey(key).export({ type: "spki", format: "der" });
  return {
    privateKey: await crypto.subtle.importKey("pkcs8", pkcs8, ALGORITHM, false, ["sign"]),
    publicKey: await crypto.subtle.importKey("spki", spki, ALGORITHM, true, ["verify"]),
  };
}
