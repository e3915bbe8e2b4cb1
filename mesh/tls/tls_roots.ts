import { clientWithSettings } from "../../lib/io/http_client.ts";

let isPinned = false;

/**
 * Empties this process's trust store, to which `caCerts` of `Deno.startTls` only adds, so that a company's proxy fails already in
 * the handshake. The proof does not rest on this list of settings: `dialDirect` compares the server's key. Deno reads the
 * settings once, when TLS is first used.
 */
export function trustNoAuthority(): void {
  if (isPinned) return;
  isPinned = true;
  // A comma is an empty list of stores.
  clientWithSettings({ DENO_TLS_CA_STORE: ",", DENO_CERT: undefined, NODE_EXTRA_CA_CERTS: undefined })
    .close();
}
