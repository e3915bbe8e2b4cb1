import { createPublicKey, X509Certificate } from "node:crypto";
import {
  type CertifiedKey,
  isOutOfDate,
  isPermitted,
  issue,
  renewalMs,
} from "../../../faces/certificates/mod.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import type { HttpListen } from "../../../node/config/mod.ts";
import { fromAcme } from "./from_acme.ts";
import { ensureAuthority } from "./kept.ts";
import { networkInterfaces } from "../../../lib/io/network_interfaces.ts";

/** With the names and addresses that it is for. */
type Named = CertifiedKey & { readonly names: readonly string[] };

/** Gives the certificate to serve now. It is asked again and again, and throws if it has none or cannot renew it. */
export type CertificateSource = () => Promise<Named>;

export function certificateSource({ tls, names, hostname }: HttpListen, folder: string): CertificateSource {
  if (tls.by === "files") return () => fromFiles(tls);
  return tls.by === "acme" ? fromAcme(tls, names, folder) : fromAuthority(names, hostname, folder);
}

async function fromFiles(files: CertifiedKey): Promise<Named> {
  try {
    const [cert, key] = await Promise.all([files.cert, files.key].map((file) => Deno.readTextFile(file)));
    const { publicKey, subjectAltName = "" } = new X509Certificate(
      cert.slice(cert.indexOf("-----BEGIN CERTIFICATE")),
    );
    const own = createPublicKey(
      /-----BEGIN [A-Z ]*PRIVATE KEY-----[^-]+-----END [A-Z ]+-----/.exec(key)?.[0] ?? key,
    );
    const format = { type: "spki", format: "pem" } as const;
    if (publicKey.export(format) !== own.export(format)) {
      throw new Error("the key belongs to another certificate");
    }
    return {
      cert,
      key,
      names: [...subjectAltName.matchAll(/DNS:([\w.-]+)/g)].map(([, name]) => name.toLowerCase()),
    };
  } catch (thrown) {
    throw new NineError(
      "EINVAL",
      `${files.cert} and ${files.key} are not a certificate and its key in PEM: ${reasonOf(thrown)}`,
    );
  }
}

function fromAuthority(given: readonly string[], hostname: string, folder: string): CertificateSource {
  let last: Named | undefined;
  return async () => {
    // A laptop's addresses change, and the listener's own address may not be there yet.
    const addresses = networkInterfaces().map(({ address }) => address);
    const own = [`${Deno.hostname().split(".")[0].toLowerCase()}.local`, "localhost", ...addresses, hostname];
    const names = [...new Set([...given, ...own.filter((name) => isPermitted(name))])];
    if (last && names.every((name) => last!.names.includes(name)) && !needsRenewal(last.cert)) {
      return last;
    }
    return last = { ...await issue(await ensureAuthority(folder, given), names), names };
  };
}

function needsRenewal(cert: string): boolean {
  return Date.now() >= renewalMs(cert) || isOutOfDate(cert);
}
