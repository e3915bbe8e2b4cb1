import { resolve } from "node:path";
import { parseHttpListen } from "../../node/config/mod.ts";
import type { CertificateHealth } from "./health.ts";

/** The certificates of these HTTP listeners, as their files have them now. */
export async function certificatesOf(listeners: readonly string[]): Promise<CertificateHealth[]> {
  const found: CertificateHealth[] = [];
  for (const { hostname, port, tls } of listeners.map(parseHttpListen)) {
    if (tls.by !== "files") continue;
    const { describeCertificate }: typeof import("../http/certificates/mod.ts") = await import(
      import.meta.resolve("../http/certificates/mod.ts")
    );
    // `lux9 status` reports a certificate that is missing or damaged.
    const about = await Deno.readTextFile(tls.cert).then(describeCertificate).catch(() => undefined);
    if (!about) continue;
    found.push({
      listener: `${hostname}:${port}`,
      ...about,
      files: { cert: resolve(tls.cert), key: resolve(tls.key) },
    });
  }
  return found;
}
