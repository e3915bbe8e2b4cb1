import assert from "node:assert/strict";
import { tempFolder } from "../../tests/policies/ruled_node.ts";
import { AUTOMERGE_SUFFIX, Tokens } from "./tokens.ts";

Deno.test("only a token's whole secret finds it, and not the id that lists show", async () => {
  using folder = tempFolder();
  const tokens = new Tokens(folder.path);
  const { token, text } = await tokens.create({ kind: "token" });
  const other = await tokens.create({ kind: "token" });
  assert.deepEqual(await tokens.find(text), token);
  const wrongTexts = {
    "the id alone": `lux9_${token.id}`,
    "a made-up secret": `lux9_${token.id}${"0".repeat(48)}`,
    "another token's secret": other.text.replace(other.token.id, token.id),
    "one wrong digit": text.slice(0, -1) + (text.endsWith("0") ? "1" : "0"),
    "the form of a link for Automerge clients": text + AUTOMERGE_SUFFIX,
  };
  for (const [what, wrong] of Object.entries(wrongTexts)) {
    assert.equal(await tokens.find(wrong), undefined, what);
  }
});
