import assert from "node:assert/strict";
import { RELEASED_MAX } from "../head/mod.ts";
import { claimsAfterCheckpoint, withClaim, withClaimsOf, without } from "./claims.ts";

const [ME, PEER, THIRD] = [..."abc"].map((digit) => digit.repeat(16));
const claim = (by, ...released) => ({ by, time: 0, released });
const headOf = (claims, ...catalog) => ({ claims, catalog: catalog.map((name) => ({ name })) });

Deno.test("after a lost state, the packs and claims of both heads stay, and no pack counts as released", () => {
  const one = headOf([claim(ME, "p"), claim(PEER, "p")], "x", "y");
  const { claims, catalog } = withClaimsOf(one, headOf([claim(PEER, "q"), claim(THIRD, "q")], "y", "z"), ME);
  assert.deepEqual(catalog.map(({ name }) => name), ["x", "y", "z"]);
  assert.deepEqual(claims.map(({ by, released, isStale }) => [by, released, isStale]).sort(), [
    [ME, [], undefined],
    [PEER, [], true],
    [THIRD, [], true],
  ]);
});

Deno.test("setting or forgetting a claim leaves the others, and a node cannot forget its own", () => {
  const head = headOf([claim(ME), claim(PEER), claim(THIRD)]);
  assert.deepEqual(withClaim(head, ME, claim(ME, "p")).claims, [claim(PEER), claim(THIRD), claim(ME, "p")]);
  assert.deepEqual(without(head, "bbbbbbbb", ME).claims, [claim(ME), claim(THIRD)]);
  assert.throws(() => without(head, "aaaaaaaa", ME), { code: "EINVAL" });
  for (const short of ["", "b", "dddddddd"]) {
    assert.throws(() => without(head, short, ME), { code: "ENOENT" });
  }
});

Deno.test("a checkpoint releases packs only for its own node, and takes back the release of those that it uses", () => {
  const head = headOf([claim(ME, "old"), claim(PEER, "used", "free")]);
  const [own, other] = claimsAfterCheckpoint(head, ME, 8, ["waiting", "free"], (name) => name !== "used");
  assert.deepEqual(
    { ...own, released: own.released.toSorted() },
    { ...claim(ME, "free", "waiting"), time: 8 },
  );
  assert.deepEqual(other, claim(PEER, "free"));
});

Deno.test("of too many packs, those that others have released go first, and the rest get their turn", () => {
  const waiting = Array.from({ length: RELEASED_MAX + 10 }, (_, i) => `${i}`);
  const head = headOf([claim(ME), claim(PEER, waiting.at(-1))]);
  const lists = [0, 100].map((time) =>
    claimsAfterCheckpoint(head, ME, time, waiting, () => true)[0].released
  );
  for (const list of lists) assert.deepEqual([list.length, list[0]], [RELEASED_MAX, waiting.at(-1)]);
  assert.equal(new Set(lists.flat()).size, waiting.length);
});
