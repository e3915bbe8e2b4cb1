import assert from "node:assert/strict";
import { Node, PAPER } from "../testing/fixture.ts";

Deno.test("eras: admins and the recovery key begin them, one above the last; a removed admin's does not stand", () => {
  const founder = new Node("founder").found();
  const admin = founder.join("admin", "admin");
  const member = founder.join("member");
  const begin = (node: Node, number: number, signer = node.signer) => {
    const written = node.write({ kind: "era", number, height: 0, state: node.key, voter: node.key }, signer);
    for (const { bytes } of written) founder.operations.add(bytes);
    const { era, nextEra } = founder.operations.membership;
    return [era?.number, nextEra];
  };
  assert.throws(() => begin(member, 1), { code: "EACCES" });
  assert.deepEqual(begin(admin, 1), [1, 2]);
  assert.deepEqual(begin(founder, 9000), [1, 2]);
  founder.remove(admin);
  assert.deepEqual(begin(admin, 2), [1, 3]);
  assert.deepEqual(begin(founder, 3, PAPER), [3, 4]);
});
