import assert from "node:assert/strict";
import { issue, newAuthority } from "../../../faces/certificates/mod.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { fromAcme } from "./from_acme.ts";

const { cert } = await issue(await newAuthority([]), ["localhost"]);

/** An authority that answers orders with `refusals`, and then issues. */
function authority(refusals: ResponseInit[]) {
  const asked = { orders: 0 };
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
    const { origin, pathname } = new URL(url);
    if (pathname === "/new") asked.orders++;
    if (pathname === "/new" && refusals.length > 0) {
      return Response.json({ detail: "busy" }, refusals.shift());
    }
    if (pathname === "/cert") return new Response(cert);
    if (pathname === "/finalize") status = "valid";
    return Response.json(
      {
        newNonce: `${origin}/nonce`,
        newAccount: `${origin}/account`,
        newOrder: `${origin}/new`,
        status,
        authorizations: [],
        finalize: `${origin}/finalize`,
        certificate: `${origin}/cert`,
      },
      { headers: { location: `${origin}/order`, "replay-nonce": "n" } },
    );
  });
  let status = "ready";
  const directory = `http://127.0.0.1:${server.addr.port}/dir`;
  const tls = { by: "acme", directory, challenge: { hostname: "127.0.0.1", port: 0 } } as const;
  return { tls, cert, asked, [Symbol.asyncDispose]: () => server.shutdown() };
}

Deno.test("fromAcme waits out a short Retry-After within the order", () =>
  inFolder(async (folder) => {
    await using ca = authority([{ status: 503, headers: { "retry-after": "0" } }]);
    assert.equal((await fromAcme(ca.tls, ["localhost"], folder)()).cert, ca.cert);
    assert.equal(ca.asked.orders, 2);
  }));

Deno.test("fromAcme obeys Retry-After and doubles its wait, across restarts", () =>
  inFolder(async (folder) => {
    const date = { date: "Mon, 01 Jan 2001 00:00:00 GMT", "retry-after": "Mon, 01 Jan 2001 02:00:00 GMT" };
    await using ca = authority([
      { status: 429, headers: { "retry-after": "600" } },
      { status: 500 },
      { status: 500 },
      { status: 503, headers: date },
    ]);
    let nowMs = Date.now();
    const restarted = () => fromAcme(ca.tls, ["localhost"], folder, () => nowMs)();
    for (const [i, waitMs] of [600_000, 10_000, 20_000, 7_200_000].entries()) {
      const message = new RegExp(`: busy. The next order is at ${new Date(nowMs + waitMs).toISOString()}`);
      await assert.rejects(restarted(), message);
      nowMs += waitMs - 1;
      await assert.rejects(restarted(), message);
      assert.equal(ca.asked.orders, i + 1);
      nowMs++;
    }
    assert.equal((await restarted()).cert, ca.cert);
    assert.equal((await restarted()).cert, ca.cert);
    assert.equal(ca.asked.orders, 5);
  }));
