import { deepStrictEqual } from "node:assert";
import { Node, secretOf } from "./testing/fixture.ts";
import { invite } from "./invitation.ts";

Deno.test("a vault is a relay with a mark, which the next change of its role replaces", () => {
  const alpha = new Node("alpha").found();
  const secret = secretOf("vault");
  alpha.write(invite(secret, { role: "relay", isVault: true, uses: 1, expires: alpha.time + 100 }));
  alpha.admit("attic", secret);
  const member = new Node("attic").key;
  /** As a node sees it that has only the bytes of the operations. */
  const seen = () => {
    const other = new Node("other");
    for (const { bytes } of alpha.operations) other.operations.add(bytes);
    const { role, isVault } = other.operations.membership.members.get(member)!;
    return [role, isVault];
  };
  deepStrictEqual(seen(), ["relay", true]);
  alpha.write({ kind: "role", member, role: "relay" });
  deepStrictEqual(seen(), ["relay", undefined]);
  alpha.write({ kind: "role", member, role: "relay", isVault: true });
  deepStrictEqual(seen(), ["relay", true]);
  alpha.write({ kind: "role", member, role: "member", isVault: true });
  deepStrictEqual(seen(), ["member", undefined]);
});
