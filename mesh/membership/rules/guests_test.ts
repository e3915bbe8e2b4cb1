import assert from "node:assert/strict";
import { Node, secretOf, signerNamed } from "../testing/fixture.ts";
import { accessTo, invite } from "../mod.ts";

const TERMS = { kind: "share", volume: "v", name: "album", isReadOnly: false } as const;

for (const how of ["unshare", "--with"]) {
  Deno.test(`a guest that lost its volume by ${how} gets it back only by name`, () => {
    const nas = new Node("nas").found();
    const [{ id: share }] = nas.write(TERMS);
    const secret = secretOf("guest");
    nas.write(invite(secret, { role: "relay", only: { share, mayWrite: true }, uses: 2, expires: 2 ** 32 }));
    nas.admit("friend", secret);
    const { key } = signerNamed("friend");
    function accessAfter(keys?: string[]) {
      nas.write({ ...TERMS, changes: share, with: keys });
      const { volumes, members } = nas.operations.membership;
      return accessTo(volumes.get(share)!, members.get(key)!);
    }
    assert.equal(accessAfter(), "write");
    if (how === "unshare") nas.write({ kind: "unshare", share });
    else assert.equal(accessAfter([]), undefined);
    assert.equal(accessAfter(), undefined);
    assert.throws(() => nas.admit("late", secret), /restricted or unshared/);
    assert.deepEqual([accessAfter([key]), accessAfter()], ["write", "write"]);
  });
}

Deno.test("a guest that was invited to read does not write a volume that others may write", () => {
  const nas = new Node("nas").found();
  const [{ id: share }] = nas.write(TERMS);
  const secret = secretOf("guest");
  nas.write(invite(secret, { role: "relay", only: { share, mayWrite: false }, uses: 1, expires: 2 ** 32 }));
  nas.admit("friend", secret);
  const { volumes, members } = nas.operations.membership;
  assert.equal(accessTo(volumes.get(share)!, members.get(signerNamed("friend").key)!), "read");
});
