import assert from "node:assert/strict";
import { SetupRights } from "./setup_rights.ts";

const MINUTE_MS = 60_000;
const TICKET = { hash: "ticket" };
const SESSION = { hash: "session" };

Deno.test("SetupRights: only the first session of a granted ticket has the right", () => {
  const rights = new SetupRights();
  rights.grant(TICKET.hash);
  assert.equal(rights.leftMs(TICKET), 0);
  rights.redeem(TICKET, SESSION);
  assert.ok(rights.leftMs(SESSION) > 0);
  for (const from of [TICKET, SESSION, { hash: "another ticket" }]) {
    rights.redeem(from, { hash: "second" });
    assert.equal(rights.leftMs({ hash: "second" }), 0, from.hash);
  }
});

Deno.test("SetupRights: the right ends for good 15 minutes after the grant, by either clock", () => {
  for (const moving of [0, 1]) {
    const clocks: [number, number] = [0, 0];
    const rights = new SetupRights(() => [...clocks]);
    rights.grant(TICKET.hash);
    clocks[moving] = MINUTE_MS;
    rights.redeem(TICKET, SESSION);
    assert.equal(rights.leftMs(SESSION), 14 * MINUTE_MS);
    rights.grant(SESSION.hash);
    for (const minutes of [15, 2]) {
      clocks[moving] = minutes * MINUTE_MS;
      assert.equal(rights.leftMs(SESSION), 0);
    }
  }
});
