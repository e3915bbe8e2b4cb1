import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import type { Key } from "../../membership/mod.ts";

/** Deno 2.9 shows the server's certificate only to its own `node:tls`, by a method under this symbol. */
const PEER_CERTIFICATE: symbol = Reflect.get(Deno, Reflect.get(Deno, "internal"))?.getPeerCertificate;

/**
 * The Ed25519 key with which the server signed the finished handshake, or undefined for a key of another kind. Throws on a Deno
 * that does not show the certificate, so that no connection goes unchecked.
 */
export function serverKey(conn: Deno.TlsConn): Key | undefined {
  const raw: Uint8Array | undefined = Reflect.get(conn, PEER_CERTIFICATE)?.call(conn)?.raw;
  if (!raw) {
    throw new Error(`Deno ${Deno.version.deno} does not show a server's key: run Lux9 on its pinned Deno`);
  }
  const { publicKey } = new X509Certificate(raw);
  if (publicKey.asymmetricKeyType !== "ed25519") return undefined;
  return Buffer.from(publicKey.export({ format: "jwk" }).x!, "base64url").toString("hex");
}
