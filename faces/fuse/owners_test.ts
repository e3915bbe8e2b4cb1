import assert from "node:assert/strict";
import { plainAttr, Principals } from "../../9p/mod.ts";
import { Owners } from "./owners.ts";

Deno.test("Owners shows unknown users as the mount's owner, but not as root", () => {
  const principals = new Principals([["bob", 1001], ["nobody", 65534]]);
  const shownTo = (uid: number) =>
    ["bob", "nobody", "carol", "uid:4711"].map((user) => new Owners(principals, { uid, gid: 7 }).uid(user));
  assert.deepEqual(shownTo(1000), [1001, 1000, 1000, 1000]);
  assert.deepEqual(shownTo(0), [1001, 65534, 65534, 4711]);
});

Deno.test("Owners shows the files of a server's account as those of the user who owns the node", () => {
  const principals = new Principals(
    [["root", 0], ["www-data", 33], ["bob", 1001]],
    [["root", 0], ["users", 100]],
  );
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

Deno.test("Owners: another node's file keeps its group, and stays usable through that group", () => {
  const principals = new Principals([["carl", 2003]], [["web", 3000]]);
  const shown = (gid: string, mode: number, checkedGroups?: number[]) => {
    const attr = plainAttr({ type: 0, version: 1, path: 1 }, mode, "carl", gid);
    return Object.values(new Owners(principals, { uid: 2002, gid: 2002, checkedGroups }).ofDistant(attr));
  };
  assert.deepEqual(shown("gid:4711", 0o660), [2003, 4711]);
  assert.deepEqual(shown("web", 0o660, []), [2002, 3000]);
  assert.deepEqual(shown("web", 0o660, [3000]), [2003, 3000]);
  assert.deepEqual(shown("web", 0o644, []), [2003, 3000]);
});
