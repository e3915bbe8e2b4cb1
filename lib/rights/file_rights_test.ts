import assert from "node:assert/strict";
import { ACCESS_ACL, forOtherGroup, modeForAnyGroup, modeWithoutAcl } from "./file_rights.ts";

/** An ACL that names one user, with the permissions of its entries in the kernel's order. */
function acl(user: number, group: number, mask: number, others: number): Uint8Array {
  const entries = [[0x01, 6], [0x02, user], [0x04, group], [0x10, mask], [0x20, others]];
  return Uint8Array.of(2, 0, 0, 0, ...entries.flatMap(([tag, bits]) => [tag, 0, bits, 0, 0, 0, 0, 0]));
}

Deno.test("a file that loses its ACL gives nobody more access", () => {
  assert.equal(modeWithoutAcl(0o660, acl(6, 0, 6, 0)), 0o600);
  assert.equal(modeWithoutAcl(0o664, acl(6, 4, 6, 4)), 0o644);
  // The ACL shut one user out.
  assert.equal(modeWithoutAcl(0o644, acl(0, 4, 4, 4)), 0o600);
});

Deno.test("a file that loses its group gives nobody more access", () => {
  assert.deepEqual([0o660, 0o664, 0o604, 0o1777].map(modeForAnyGroup), [0o600, 0o644, 0o600, 0o1777]);
  assert.deepEqual(
    forOtherGroup({ mode: 0o2660, xattrs: new Map([[ACCESS_ACL, acl(6, 6, 6, 0)]]) }),
    { mode: 0o660, xattrs: new Map([[ACCESS_ACL, acl(6, 0, 6, 0)]]) },
  );
});
