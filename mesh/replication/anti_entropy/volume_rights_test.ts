import assert from "node:assert/strict";
import { isAuthority, takenWork, volumeRights, workOf } from "./volume_rights.ts";

const MEMBERS = [
  { key: "admin", role: "admin" },
  { key: "sharer", role: "member" },
  { key: "member", role: "member" },
  { key: "reader", role: "reader" },
  { key: "relay", role: "relay" },
  { key: "removed", role: "admin", removed: {} },
];
const KEYS = MEMBERS.map(({ key }) => key);
const volumeKeyOf = (member) => new TextEncoder().encode(member);
const membership = {
  members: new Map(MEMBERS.map((member) => [member.key, { ...member, name: member.key }])),
  volumeKeys: new Map(KEYS.map((key) => [volumeKeyOf(key).toHex(), key])),
  counts: new Map([["counted", 5]]),
};
const SHARED = { sharer: "sharer", isReadOnly: false };
const authorOf = (member, author, number) => ({ key: volumeKeyOf(member), author, number });

Deno.test("only the sharer and the admins are authorities, as long as they are members", () => {
  const authorities = (shared) => [...KEYS, "stranger"].filter((key) => isAuthority(membership, shared, key));
  assert.deepEqual(authorities(SHARED), ["admin", "sharer"]);
  assert.deepEqual(authorities({ sharer: "removed" }), ["admin"]);
});

Deno.test("a replica accepts changes from exactly the members that the share lets write", () => {
  const rows = [
    [{}, ["admin", "sharer", "member"]],
    [{ isReadOnly: true }, ["sharer"]],
    [{ with: new Set(["member", "reader", "removed"]) }, ["sharer", "member"]],
    [{ guests: new Set(["relay"]) }, ["admin", "sharer", "member", "relay"]],
  ];
  for (const [terms, writers] of rows) {
    for (const self of KEYS) {
      const { changers, isReader, counts } = volumeRights(membership, { ...SHARED, ...terms }, self);
      assert.deepEqual([...changers], writers);
      assert.equal(isReader, !writers.includes(self));
      assert.equal(counts.get("counted"), 5);
    }
  }
});

Deno.test("admins and members announce the records that they took from a former writer, and nobody else does", () => {
  const authors = [authorOf("removed", "counted", 6), authorOf("removed", "other", 1)];
  const counts = [{ author: "counted", number: 6 }, { author: "other", number: 1 }];
  for (const self of ["admin", "sharer", "member"]) {
    assert.deepEqual(takenWork(membership, SHARED, self, authors), [{
      kind: "taken",
      member: "removed",
      counts,
    }]);
  }
  for (const self of ["reader", "relay", "removed", "stranger"]) {
    assert.deepEqual(takenWork(membership, SHARED, self, [...authors, authorOf("reader", "r", 1)]), [], self);
  }
});

Deno.test("a node announces no records of writers, of strangers or of itself, nor those that count already", () => {
  const authors = ["sharer", "stranger", "member"].map((member) => authorOf(member, member, 9));
  authors.push(authorOf("removed", "counted", 5));
  assert.deepEqual(takenWork(membership, { ...SHARED, isReadOnly: true }, "member", authors), []);
});

Deno.test("a member's work consists of all its authors, and of no others", () => {
  const authors = [authorOf("member", "a", 1), authorOf("admin", "b", 2), authorOf("member", "c", 3)];
  assert.deepEqual(workOf(membership, "member", authors), [
    { author: "a", number: 1 },
    { author: "c", number: 3 },
  ]);
});
