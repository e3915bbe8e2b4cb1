import assert from "node:assert/strict";
import { Access, accessAt, eventInScopes } from "./scopes.ts";

const SCOPES = [
  { path: "/data/work/out", write: true },
  { path: "/data/work", write: false },
  { path: "/.site", write: false, skipsHidden: true },
];

Deno.test("scopes give their access below their paths, only a way through above them, and nothing beside them", () => {
  const rows = [
    [Access.PASS, "/", "/data"],
    [Access.READ, "/data/work", "/data/work/.env", "/data/work/outer", "/.site", "/.site/a.html"],
    [Access.WRITE, "/data/work/out", "/data/work/out/a"],
    [Access.NONE, "/dat", "/data/other", "/data/workshop", "/.site/.git", "/.site/a/.git/config"],
  ];
  for (const scopes of [SCOPES, SCOPES.toReversed()]) {
    for (const [access, ...paths] of rows) {
      for (const path of paths) assert.equal(accessAt(scopes, path), access, path);
    }
  }
  assert.equal(accessAt([], "/"), Access.NONE);
});

Deno.test("hidden names are skipped in a scope of the whole tree too", () => {
  const scopes = [{ path: "/", write: false, skipsHidden: true }];
  assert.deepEqual(["/a", "/a/.b", "/.b"].map((path) => accessAt(scopes, path)), [
    Access.READ,
    Access.NONE,
    Access.NONE,
  ]);
});

Deno.test("an event never tells a path outside the scopes", () => {
  const inside = "/data/work/a";
  const outside = "/data/secret";
  const rows = [
    [{ event: "write", path: inside }, { event: "write", path: inside }],
    [{ event: "write", path: outside }, undefined],
    [
      { event: "rename", from: inside, path: "/.site/a" },
      { event: "rename", from: inside, path: "/.site/a" },
    ],
    [{ event: "rename", from: outside, path: "/other" }, undefined],
    [{ event: "rename", from: outside, path: inside }, { event: "create", from: undefined, path: inside }],
    [{ event: "rename", from: inside, path: outside }, { event: "remove", from: undefined, path: inside }],
    [{ event: "link", from: outside, path: inside }, { event: "link", from: undefined, path: inside }],
    [{ event: "link", from: inside, path: outside }, undefined],
  ];
  for (const [event, seen] of rows) assert.deepEqual(eventInScopes(SCOPES, event), seen);
});
