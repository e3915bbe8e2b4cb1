import assert from "node:assert/strict";
import { Principals } from "../../9p/mod.ts";
import { Owners } from "./owners.ts";

Deno.test("Owners shows unknown users as the mount's owner, but not as root", () => {
  const principals = new Principals([["bob", 1001], ["nobody", 65534]]);
  const shownTo = (uid: number) =>
    ["bob", "nobody", "carol", "uid:4711"].map((user) => new Owners(principals, { uid, gid: 7 }).uid(user));
  assert.deepEqual(shownTo(1000), [1001, 1000, 1000, 1000]);
  assert.deepEqual(shownTo(0), [1001, 65534, 65534, 4711]);
});

Deno.test("Owners shows the files of a server's account as those of the user who owns the node", () => {
  const principals = new Principals([["root", 0], ["www-data", 33], ["bob", 1001]], [["root", 0], [
    "users",
    100,
  ]]);
  const shown = (uid: number, ownsNode: boolean) => {
    const owners = new Owners(principals, { uid, gid: 7, ownsNode });
    return [
      ...["root", "www-data", "bob"].map((user) => owners.uid(user)),
      owners.gid("root"),
      owners.gid("users"),
    ];
  };
  assert.deepEqual(shown(1000, true), [1000, 1000, 1001, 7, 100]);
  assert.deepEqual(shown(1000, false), [0, 33, 1001, 0, 100]);
  assert.deepEqual(shown(0, true), [0, 33, 1001, 0, 100]);
});
