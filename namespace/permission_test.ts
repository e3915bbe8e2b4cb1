import assert from "node:assert/strict";
import { type Change, S, type User } from "../9p/mod.ts";
import { checkChange, checkGrantedChange, checkLink, checkType } from "./permission.ts";

const ALICE: User = { name: "alice", groups: new Set(["staff"]), standing: "claimed" };
const BOB: User = { name: "bob", groups: new Set(["guests"]), standing: "claimed" };

function fileOfAlice(permissions: number) {
  return { mode: S.IFREG | permissions, uid: "alice", gid: "staff" };
}

Deno.test("checkChange: a writer may truncate and touch a file, and only its owner may do more", () => {
  for (const change of [{ size: 0 }, { mtime: "now" }] satisfies Change[]) {
    assert.throws(() => checkChange(fileOfAlice(0o644), BOB, change, false), { code: "EACCES" });
    assert.deepEqual(checkChange(fileOfAlice(0o666), BOB, change, false), change);
  }
  for (const change of [{ mtime: { sec: 1, nsec: 0 } }, { gid: "staff" }]) {
    assert.throws(() => checkChange(fileOfAlice(0o666), BOB, change, true), { code: "EPERM" });
    assert.deepEqual(checkChange(fileOfAlice(0o444), ALICE, change, false), change);
  }
  assert.throws(() => checkChange(fileOfAlice(0o644), ALICE, { gid: "guests" }, true), { code: "EPERM" });
});

Deno.test("checkGrantedChange: a policy allows chmod, but no setuid or setgid on another user's file", () => {
  const file = fileOfAlice(0o644);
  assert.deepEqual(checkGrantedChange(file, BOB, { mode: 0o755 }), { mode: 0o755 });
  for (const mode of [0o4755, 0o2755]) {
    assert.throws(() => checkGrantedChange(file, BOB, { mode }), { code: "EPERM" });
    assert.deepEqual(checkGrantedChange(file, ALICE, { mode }), { mode });
  }
});

Deno.test("checkLink: another user's file must be writable, and neither setuid nor setgid", () => {
  checkLink(fileOfAlice(0o666), BOB);
  for (const permissions of [0o644, 0o4777, 0o2777]) {
    assert.throws(() => checkLink(fileOfAlice(permissions), BOB), { code: "EPERM" });
    checkLink(fileOfAlice(permissions), ALICE);
  }
});

Deno.test("checkType: only the node's owner makes devices", () => {
  for (const mode of [S.IFCHR, S.IFBLK]) {
    assert.throws(() => checkType(BOB, { mode, uid: "bob" }), { code: "EPERM" });
    checkType({ ...BOB, standing: "owner" }, { mode, uid: "bob" });
  }
});
