import { resolve } from "node:path";
import { parseHttpListen } from "../config/mod.ts";
import { httpFolder } from "../home/mod.ts";
import type { CertificateHealth } from "./health.ts";

/** The certificates of these HTTP listeners, as their files have them now. `trouble` is that of the HTTP Worker. */
export async function certificatesOf(
  home: string,
  listeners: readonly string[],
  trouble: string | undefined,
): Promise<CertificateHealth[]> {
  const found: CertificateHealth[] = [];
  for (const { hostname, port, names, tls } of listeners.map(parseHttpListen)) {
    if (tls.by !== "files" && tls.by !== "acme") continue;
    const { describeCertificate, orderedCertificate }: typeof import("../certificates/mod.ts") = await import(
      import.meta.resolve("../certificates/mod.ts")
    );
    const pem = tls.by === "files"
      ? Deno.readTextFile(tls.cert)
      : orderedCertificate(tls, names, httpFolder(home));
    // `lux9 status` reports a certificate that is missing or damaged.
    const about = await pem.then((text) => text && describeCertificate(text)).catch(() => undefined);
    if (!about) continue;
    found.push({
      ...{ listener: `${hostname}:${port}`, ...about },
      ...tls.by === "files" ? { files: { cert: resolve(tls.cert), key: resolve(tls.key) } } : { trouble },
    });
  }
  return found;
}
