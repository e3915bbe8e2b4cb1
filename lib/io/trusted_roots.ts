import { getCACertificates } from "node:tls";

/** The roots that Deno would trust by its settings. The process itself trusts none, for the sake of the mesh. */
export async function trustedRoots(defaultStores = "mozilla"): Promise<string[]> {
  const stores = (Deno.env.get("DENO_TLS_CA_STORE") ?? defaultStores).split(",").map((store) => store.trim());
  const own = Deno.env.get("DENO_CERT");
  const extra = Deno.env.get("NODE_EXTRA_CA_CERTS");
  return [
    ...stores.includes("mozilla") ? getCACertificates("bundled") : [],
    ...stores.includes("system") ? getCACertificates("system") : [],
    ...own ? [await Deno.readTextFile(own)] : [],
    // Deno goes on without this file if it cannot be read.
    ...extra ? await Deno.readTextFile(extra).then((pem) => [pem], () => []) : [],
  ];
}
