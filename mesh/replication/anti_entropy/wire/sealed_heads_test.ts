import assert from "node:assert/strict";
import { newSecretKey, signerOf } from "../../../membership/mod.ts";
import { SealedHeads } from "./sealed_heads.ts";

const HEADS = { share: "5a".repeat(32), has: `${0x123456}-${"c3".repeat(16)}` };

function member(mesh = "mesh") {
  const secret = newSecretKey();
  return { key: signerOf(secret).key, heads: new SealedHeads(secret, mesh) };
}

Deno.test("SealedHeads: every member can check the author, and only the recipients can read", async () => {
  const writer = member();
  const holder = member();
  const former = member();
  const before = await writer.heads.seal(HEADS, [holder.key, former.key], 5);
  const after = await writer.heads.seal(HEADS, [holder.key], 5);
  for (const { heads } of [holder, former]) {
    assert.deepEqual([heads.authorOf(before), heads.authorOf(after)], [writer.key, writer.key]);
    assert.deepEqual(heads.open(before, writer.key), HEADS);
  }
  assert.deepEqual(holder.heads.open(after, writer.key), HEADS);
  assert.equal(former.heads.open(after, writer.key), undefined);
});

Deno.test("SealedHeads: two messages have the same size and no common bytes but the author's key", async () => {
  const [writer, ...others] = [member(), member(), member()];
  const keys = others.map(({ key }) => key);
  const [one, again, fewer] = await Promise.all(
    [keys, keys, [keys[0]]].map((to) => writer.heads.seal(HEADS, to, 9)),
  );
  assert.equal(one.length, fewer.length);
  for (let at = 33; at + 6 <= one.length; at++) {
    assert.ok(!again.toHex().includes(one.subarray(at, at + 6).toHex()));
  }
  for (const text of [HEADS.share.slice(0, 12), "0000123456", "c3".repeat(6), ...keys]) {
    assert.ok(!one.toHex().includes(text));
  }
});

Deno.test("SealedHeads: a message that was changed, cut or made for another mesh has no author", async () => {
  const writer = member();
  const holder = member();
  const elsewhere = member("other");
  // A key of small order is skipped.
  const message = await writer.heads.seal(HEADS, ["0".repeat(64), holder.key], 2);
  assert.deepEqual(holder.heads.open(message, writer.key), HEADS);
  assert.equal(elsewhere.heads.authorOf(message), undefined);
  for (let at = 0; at < message.length; at += 7) {
    assert.equal(holder.heads.authorOf(message.with(at, message[at] ^ 1)), undefined);
    assert.equal(holder.heads.authorOf(message.subarray(0, at)), undefined);
  }
});
