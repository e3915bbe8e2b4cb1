import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { issue, renewAuthority } from "./authority.ts";
/** As 0.6.0 stored it. Users' devices trust such a root for twenty years. */
import stored from "./testdata/authority.json" with { type: "json" };

const root = new X509Certificate(stored.cert);

Deno.test("issue: a client that trusts a stored root accepts a new certificate", async () => {
  const { cert, key } = await issue(stored, ["localhost", "127.0.0.1"]);
  assert.ok(new X509Certificate(cert).checkIssued(root));
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, cert, key, onListen() {} },
    () => new Response("trusted"),
  );
  for (const trusted of [stored, await renewAuthority(stored)]) {
    using client = Deno.createHttpClient({ caCerts: [trusted.cert] });
    const response = await fetch(`https://127.0.0.1:${server.addr.port}`, { client });
    assert.equal(await response.text(), "trusted");
  }
});

Deno.test("renewAuthority keeps the root's name, key, key id and constraints, byte for byte", async () => {
  const renewed = new X509Certificate((await renewAuthority(stored)).cert);
  const SIGNATURE_ALGORITHM = "300a06082a8648ce3d040302";
  // The subject follows the dates, and the signature follows the extensions.
  const lasting = ({ raw }) => {
    const hex = raw.toString("hex");
    return hex.slice(raw.lastIndexOf(stored.name) * 2 - 26, hex.lastIndexOf(SIGNATURE_ALGORITHM));
  };
  assert.equal(lasting(renewed), lasting(root));
});
