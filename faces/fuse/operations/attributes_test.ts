import assert from "node:assert/strict";
import { Fattr } from "../kernel/abi.ts";
import { changeOf, shows } from "./attributes.ts";

const principals = { user: (uid) => `user ${uid}`, group: (gid) => `group ${gid}` };
const FIELDS = { mode: 0o104750, uid: 1, gid: 2, size: 0, atime: 3, atimensec: 4, mtime: 5, mtimensec: 6 };
const ATIME = { sec: 3, nsec: 4 };
const MTIME = { sec: 5, nsec: 6 };

Deno.test("chmod, chown, truncate and utimensat change exactly the attributes that they name", () => {
  const both = Fattr.ATIME | Fattr.MTIME;
  const rows = [
    [0, {}],
    [Fattr.MODE, { mode: 0o4750 }],
    [Fattr.UID, { uid: "user 1" }],
    [Fattr.GID, { gid: "group 2" }],
    [Fattr.SIZE | Fattr.FH, { size: 0 }],
    [Fattr.ATIME, { atime: ATIME }],
    [Fattr.MTIME, { mtime: MTIME }],
    [Fattr.ATIME | Fattr.ATIME_NOW, { atime: "now" }],
    [Fattr.MTIME | Fattr.MTIME_NOW, { mtime: "now" }],
    [both | Fattr.ATIME_NOW, { atime: "now", mtime: MTIME }],
    [both | Fattr.MTIME_NOW, { atime: ATIME, mtime: "now" }],
  ];
  for (const [valid, change] of rows) assert.deepEqual(changeOf({ ...FIELDS, valid }, principals), change);
});

Deno.test("attributes that a server sent before it made the change are not taken for the result", () => {
  const attr = { mode: 0o100640, uid: "a", gid: "b", atimeSec: 3, atimeNsec: 4, mtimeSec: 5, mtimeNsec: 6 };
  const change = { mode: 0o640, uid: "a", gid: "b", atime: ATIME, mtime: MTIME };
  assert.ok(shows(attr, change));
  assert.ok(shows(attr, {}));
  for (const field of Object.keys(attr)) {
    assert.ok(!shows({ ...attr, [field]: attr[field] + 1 }, change), field);
  }
  for (const field of ["atime", "mtime"]) assert.ok(!shows(attr, { [field]: "now" }), field);
});
