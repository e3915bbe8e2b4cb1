import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { orderCertificate } from "./acme.ts";
import { newKey } from "./x509.ts";

/** The profile that is ordered from an authority with these profiles. */
async function profileFor(names: string[], profiles?: object): Promise<string | undefined> {
  let order: { profile?: string } | undefined;
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { origin, pathname } = new URL(request.url);
    if (pathname === "/order") {
      order = JSON.parse(`${Buffer.from((await request.json()).payload, "base64url")}`);
      return Response.json({ detail: "enough" }, { status: 403 });
    }
    const urls = {
      newNonce: `${origin}/nonce`,
      newAccount: `${origin}/account`,
      newOrder: `${origin}/order`,
    };
    return Response.json({ ...urls, meta: { profiles } }, { headers: { "replay-nonce": "n" } });
  });
  const directory = `http://127.0.0.1:${server.addr.port}/`;
  await assert.rejects(
    orderCertificate({ directory, accountKey: newKey(), names, answers: new Map() }),
    /enough/,
  );
  return order!.profile;
}

Deno.test("orderCertificate: an IP address takes the profile shortlived, where the authority has it", async () => {
  const profiles = { classic: "", shortlived: "" };
  assert.equal(await profileFor(["files.test", "192.0.2.1"], profiles), "shortlived");
  assert.equal(await profileFor(["files.test"], profiles), undefined);
  assert.equal(await profileFor(["192.0.2.1"]), undefined);
});
