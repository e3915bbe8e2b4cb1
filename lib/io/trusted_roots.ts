import { X509Certificate } from "node:crypto";
import { getCACertificates } from "node:tls";
import { NineError, reasonOf } from "../../os/mod.ts";
import { CERTIFICATE_BUNDLES } from "./certificate_bundles.ts";

const FILE_BYTES_MAX = 4 * 1024 * 1024;
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** The roots that Deno would trust by its settings. The process itself trusts none, for the sake of the mesh. */
export async function trustedRoots(): Promise<string[]> {
  const stores = (Deno.env.get("DENO_TLS_CA_STORE") ?? "system,mozilla").split(",").map((store) =>
    store.trim()
  );
  const own = Deno.env.get("DENO_CERT");
  const extra = Deno.env.get("NODE_EXTRA_CA_CERTS");
  return [
    ...stores.includes("mozilla") ? getCACertificates("bundled") : [],
    ...stores.includes("system") ? await systemRoots() : [],
    ...own ? [await Deno.readTextFile(own)] : [],
    // Deno goes on without this file if it cannot be read.
    ...extra ? await Deno.readTextFile(extra).then((pem) => [pem], () => []) : [],
  ];
}

/** The certificates in a PEM file. Throws if it has none. */
export async function readCertificates(file: string): Promise<string[]> {
  const certificates = (await blocksIn(file)).filter(isCertificate);
  if (certificates.length > 0) return certificates;
  throw new NineError(
    "EINVAL",
    `${file} has no certificate: it needs one in PEM, which begins with -----BEGIN CERTIFICATE-----`,
  );
}

/** Deno reads the system's authorities only once, so those that were installed since come from their file. */
async function systemRoots(): Promise<string[]> {
  const roots = getCACertificates("system");
  const compact = (pem: string) => pem.replace(/\s/g, "");
  const known = new Set(roots.map(compact));
  const chosen = Deno.env.get("SSL_CERT_FILE");
  if (!chosen && Deno.env.get("SSL_CERT_DIR")) return roots;
  for (const file of chosen ? [chosen] : CERTIFICATE_BUNDLES) {
    // A system has at most some of these files.
    const blocks = await blocksIn(file).catch(() => undefined);
    if (blocks) return [...roots, ...blocks.filter((pem) => !known.has(compact(pem)) && isCertificate(pem))];
  }
  return roots;
}

async function blocksIn(file: string): Promise<string[]> {
  try {
    const { isFile, size } = await Deno.stat(file);
    if (!isFile || size > FILE_BYTES_MAX) {
      throw new NineError("EINVAL", `it must be a file of at most ${FILE_BYTES_MAX} bytes`);
    }
    return (await Deno.readTextFile(file)).match(PEM) ?? [];
  } catch (thrown) {
    throw new NineError("EINVAL", `The certificate ${file} cannot be read: ${reasonOf(thrown)}`);
  }
}

function isCertificate(pem: string): boolean {
  try {
    new X509Certificate(pem);
    return true;
  } catch {
    return false;
  }
}
