import assert from "node:assert/strict";
import { Tokens } from "../../faces/access/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { tempFolder } from "../../tests/policies/ruled_node.ts";
import { tokensRestoredMs } from "./restored_tokens.ts";

Deno.test("tokensRestoredMs: a token from a backup counts until it is revoked again", async () => {
  using home = tempFolder();
  const tokens = new Tokens(httpFolder(home.path));
  const { token } = await tokens.create({ kind: "token" });
  assert.equal(await tokensRestoredMs(home.path), 0);
  // A restore makes a new file, and gives it the old one's time.
  const file = `${tokens.httpFolder}/tokens/${token.id}`;
  await Deno.utime(file, 1e9, 1e9);
  assert.equal(await tokensRestoredMs(home.path), (await Deno.stat(file)).birthtime?.getTime() ?? 0);
  await tokens.revoke(token.id);
  assert.equal(await tokensRestoredMs(home.path), 0);
});
