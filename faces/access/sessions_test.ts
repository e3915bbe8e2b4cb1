import assert from "node:assert/strict";
import { tempFolder } from "../../tests/policies/ruled_node.ts";
import { Devices } from "./devices.ts";
import { endSession, renewSession, startSession } from "./sessions.ts";
import { lineageOf, type NewToken, type Token, Tokens } from "./tokens.ts";

const DAY_MS = 86_400_000;

async function signIn(tokens: Tokens, wanted: NewToken = { kind: "ticket" }): Promise<Token> {
  return (await tokens.find(await startSession((await tokens.create(wanted)).token, tokens, "Firefox")))!;
}

async function addDevice(tokens: Tokens, maker: Token): Promise<Token> {
  const { token, text } = await new Devices(tokens.httpFolder).add("phone", maker);
  assert.equal(await tokens.find(text), undefined, "0.3.0 must not find the ticket");
  return (await tokens.find(await startSession(token, tokens, "Safari")))!;
}

Deno.test("use renews a session and an added device, but not beyond their token, nor after their end", async () => {
  using folder = tempFolder();
  const tokens = new Tokens(folder.path);
  const startMs = Date.now();
  const day = (count: number) => new Date(startMs + count * DAY_MS);
  const scopes = [{ path: "/data/ü", write: false }];
  const first = await signIn(tokens, {
    kind: "token",
    user: "alice",
    scopes,
    expires: day(15).toISOString(),
  });
  for (const session of [first, await addDevice(tokens, first)]) {
    assert.deepEqual([session.user, session.scopes], ["alice", scopes]);
    for (const [used, ends] of [[6, 13], [14, 13], [12, 15]]) {
      renewSession(session, tokens, +day(used));
      assert.deepEqual(tokens.get(session.id), { ...session, expires: day(ends).toISOString() });
    }
  }
  await tokens.revoke(first.parent!);
  renewSession(first, tokens);
  assert.deepEqual(tokens.ofAllShelves(), []);
});

Deno.test("signing out ends nothing else, and hides nothing from a later revocation", async () => {
  using folder = tempFolder();
  const tokens = new Tokens(folder.path);
  const links = new Tokens(folder.path, "links");
  const first = await signIn(tokens);
  const second = await addDevice(tokens, first);
  const { token: link } = await links.create({ kind: "link", ...lineageOf(second) });
  await endSession(second, tokens);
  await endSession(first, tokens);
  const other = await signIn(tokens);
  assert.deepEqual([tokens.works(first), tokens.works(second), links.works(link)], [false, false, true]);
  assert.equal(new Devices(folder.path).list().length, 3);
  await tokens.revoke(first.id);
  assert.deepEqual(tokens.ofAllShelves(), [other]);
  // A request that was under way at the revocation.
  assert.ok(!links.works((await links.create({ kind: "link", ...lineageOf(second) })).token));
});

Deno.test("many sign-ins by lux9 open do not push out the phone", async () => {
  using folder = tempFolder();
  const tokens = new Tokens(folder.path);
  const phone = await signIn(tokens, { kind: "ticket", name: "phone" });
  for (let i = 0; i < 18; i++) await signIn(tokens, { kind: "ticket", name: "lux9 open" });
  assert.ok(tokens.works(phone));
  assert.equal(tokens.list().length, 17);
});
