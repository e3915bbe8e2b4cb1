import assert from "node:assert/strict";
import { S } from "../../../9p/qid.ts";
import { ACCESS_ACL, CAPABILITY } from "../../../lib/rights/mod.ts";
import { GROWING_XATTR } from "../../../state/store/growing_mark.ts";
import { restoredEntry, trustIn } from "./restored_entry.ts";

const TRUSTED = { isForeign: false, hasRights: true, hasOtherWriters: false };
/** user::rw-, user:5:rw-, group::---, mask::rw-, other::--- */
const ACL = Uint8Array.fromHex(
  "02000000" + "01000600ffffffff" + "0200060005000000" + "04000000ffffffff" + "10000600ffffffff" +
    "20000000ffffffff",
);
const attributes = (...names) => new Map(names.map((name) => [name, ACL]));

function restore(fields, trust = {}) {
  let losses = 0;
  const stored = { mode: S.IFREG | 0o4660, uid: "ada", gid: "staff", xattrs: attributes(), ...fields };
  const { mode, uid, gid, xattrs } = restoredEntry(stored, { ...TRUSTED, ...trust }, () => losses++);
  assert.equal(mode & S.IFMT, S.IFREG);
  return { mode: mode & 0o7777, owner: `${uid} ${gid}`, names: [...xattrs.keys()], losses };
}

Deno.test("a file whose group is unknown gives its group no more than everybody had", () => {
  const rows = [
    [{}, {}, 0o4660, 0],
    [{ rights: "unknown" }, {}, 0o4600, 0],
    [{}, { hasRights: false }, 0o4600, 0],
    [{}, { hasOtherWriters: true }, 0o600, 1],
    [{}, { isForeign: true }, 0o660, 1],
  ];
  for (const [fields, trust, mode, losses] of rows) {
    assert.deepEqual(restore(fields, trust), { mode, owner: "ada staff", names: [], losses });
  }
});

Deno.test("the rights that a folder recorded win over the volume's, and a foreign point gets no privileges", () => {
  const rights = { uid: 1, gid: 2, mode: 0o2660, xattrs: attributes(ACCESS_ACL, CAPABILITY) };
  const fields = { rights, xattrs: attributes("user.tag", "trusted.x", GROWING_XATTR) };
  const owner = "uid:1 gid:2";
  for (const trust of [{}, { hasOtherWriters: true }]) {
    assert.deepEqual(restore(fields, trust), {
      mode: 0o2660,
      owner,
      names: ["user.tag", ACCESS_ACL, CAPABILITY],
      losses: 0,
    });
  }
  assert.deepEqual(restore(fields, { isForeign: true }), {
    mode: 0o600,
    owner,
    names: ["user.tag"],
    losses: 2,
  });
});

Deno.test("a volume has other writers if it is shared, or has records of a second author", () => {
  const alone = { vector: [["a"]] };
  assert.deepEqual(trustIn({ hasRights: true }, alone), TRUSTED);
  assert.deepEqual(trustIn({ isForeign: true }, alone), { ...TRUSTED, isForeign: true, hasRights: false });
  for (const head of [{ ...alone, isShared: true }, { vector: [["a"], ["b"]] }]) {
    assert.ok(trustIn({}, head).hasOtherWriters);
  }
});
