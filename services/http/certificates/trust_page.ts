import type { Hono } from "hono";
import { faceApp, type FaceEnv, type FaceNode } from "../../../faces/http/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { authorityIn } from "./kept.ts";

// It shows no fingerprint: until the authority is trusted, anybody on the way could have written this page.
const PAGE = `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Trust this Lux9 node</title>
<style>:root { color-scheme: light dark; font: 1rem/1.5 system-ui } main { max-width: 36rem; margin: auto; padding: 0 1rem } li, dd { margin: 0 0 .8rem } dt { font-weight: bold }</style>
<main>
<h1>Trust this node</h1>
<p>Its certificate comes from your own authority. Install that once, and the browser's warning goes away.
<ol>
<li><a href="/trust/lux9.crt">Download the authority's certificate</a>. On an iPhone, use Safari.
<li>Install it:
<dl>
<dt>iPhone, iPad<dd>Settings › Profile Downloaded › Install. Then switch it on in General › About › Certificate Trust Settings.
<dt>Android<dd>Search Settings for “CA certificate”, and choose lux9.crt.
<dt>macOS<dd>Open the file. In Keychain Access, set its trust to Always Trust.
<dt>Windows<dd>Open the file › Install Certificate › Trusted Root Certification Authorities.
</dl>
<li>Run <code>lux9 certificate</code> on the node. Compare its SHA-256 fingerprint with the one in the certificate's details on this device. <strong>If they differ, remove the certificate.</strong>
<li><a href="/">Open your files</a>.
</ol>
</main>`;

/** `/trust`: how a device learns to trust the node's authority. */
export function trustPage({ folder }: FaceNode): Hono<FaceEnv> {
  return faceApp().get("*", async (c) => {
    const authority = await authorityIn(folder);
    if (!authority) {
      throw new NineError("ENOENT", "This node has no authority: a listener with mesh-ca makes one");
    }
    c.header(
      "content-security-policy",
      "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
    );
    if (c.req.path !== "/trust/lux9.crt") return c.html(PAGE);
    return c.body(authority.cert, 200, { "content-type": "application/x-x509-ca-cert" });
  });
}
