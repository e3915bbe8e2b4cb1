import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Authors, copyKey, type SignedRecord } from "../record/mod.ts";
import { authorOf } from "../tree/mod.ts";
import type { Rights } from "../volume/mod.ts";
import { whyRefused } from "./rights.ts";

const author = (number: number) => {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setUint32(4, number);
  return authorOf(bytes);
};
const keyOf = (seed: number) => copyKey(new Uint8Array(32).fill(seed)).publicKey;
const first = (number: number, key: Uint8Array) =>
  ({ record: { author: author(number), number: 1, key } }) as unknown as SignedRecord;

Deno.test("whyRefused: a peer may introduce few authors of its own key, more of others', and never thousands", () => {
  const key = keyOf(1);
  const other = keyOf(2);
  const members = new Map([
    [Buffer.from(key).toString("hex"), "a"],
    [Buffer.from(other).toString("hex"), "b"],
  ]);
  const rights: Rights = { isReader: false, members, changers: new Set(["a", "b"]) };
  const having = (count: number) =>
    new Authors(
      Array.from(
        { length: count },
        (_, i) => [author(i), { key, number: 1, hash: new Uint8Array(32), seen: new Map() }] as const,
      ),
      [key],
    );
  const why = (count: number, by: Uint8Array, peer: string) =>
    whyRefused(first(5000, by), having(count), rights, peer);
  assert.equal(why(63, key, "a"), undefined);
  assert.match(why(64, key, "a")!, /under 64 identities; the limit is 64/);
  assert.equal(why(64, key, "b"), undefined);
  assert.match(why(1024, key, "b")!, /the limit is 1024/);
  assert.equal(why(1024, other, "b"), undefined, "another key is not concerned");
  // Further records of known authors are still accepted.
  assert.equal(whyRefused(first(7, key), having(1024), rights, "a"), undefined);
});

Deno.test("whyRefused: records of a member without write access are accepted from members that have it", () => {
  const key = keyOf(1);
  const rights: Rights = {
    isReader: false,
    members: new Map([[Buffer.from(key).toString("hex"), "reader"]]),
    changers: new Set(["writer"]),
  };
  const why = (peer: string | undefined) => whyRefused(first(1, key), new Authors([], [key]), rights, peer);
  assert.match(why("reader")!, /may not change this volume/);
  assert.match(why("another reader")!, /may not change this volume/);
  assert.equal(why("writer"), undefined);
  assert.equal(why(undefined), undefined, "the owner of this node commands it");
});

Deno.test("whyRefused: a new key for each author is no way around the bound", () => {
  const keys = Array.from({ length: 1025 }, (_, i) => Buffer.from(`${i}`.padStart(32)));
  const why = (count: number, members: [string, string][]) => {
    const states = keys.slice(0, count).map((key, i) =>
      [author(i), { key, number: 1, hash: key, seen: new Map() }] as const
    );
    const rights: Rights = { isReader: false, members: new Map(members), changers: new Set(["a"]) };
    return whyRefused(first(count, keys[count]), new Authors(states, keys), rights, "a");
  };
  assert.equal(why(1023, []), undefined);
  assert.match(why(1024, [])!, /copies of no member/);
  assert.match(why(256, keys.map((key) => [key.toString("hex"), "a"]))!, /copies of its member/);
  assert.equal(why(1024, [[keys[1024].toString("hex"), "a"]]), undefined, "members keep their room");
});
