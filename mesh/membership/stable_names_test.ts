import assert from "node:assert/strict";
import { uniqueNames } from "./rules/unique_names.ts";
import { admitting, renaming, shareName, unsharing } from "./stable_names.ts";
import { Node, signerNamed } from "./testing/fixture.ts";

Deno.test("admitting and renaming nodes changes no other node's name, and former names stay reserved", () => {
  const admin = new Node("admin").found();
  const membership = () => admin.operations.membership;
  const admit = (who, name) => {
    admin.invite();
    const invitation = [...membership().invitations.keys()].at(-1);
    const [, pin] = admitting(membership(), { kind: "admit", key: signerNamed(who).key, invitation, name });
    return pin?.name ?? name;
  };
  const rename = (who, name) => {
    const member = membership().members.get(signerNamed(who).key);
    for (const body of renaming(membership(), member, name)) admin.write(body);
  };
  for (const who of ["first", "second"]) admin.admit("pi", admin.invite(), signerNamed(who));
  rename("first", "garage");
  assert.equal(admin.members, "admin:admin garage:member pi-2:member");
  for (const name of ["pi", "garage"]) assert.throws(() => rename("second", name), { code: "EEXIST" });
  assert.deepEqual([admit("third", "pi"), admit("third", "nas")], ["pi-3", "nas"]);
  rename("first", "pi");
  assert.equal(admin.members, "admin:admin pi:member pi-2:member");
});

Deno.test("a share that ends does not hand its name to another volume", () => {
  const shareWishes = new Map([["first", "photos"], ["second", "photos"]]);
  const volumes = new Map([...uniqueNames(shareWishes)].map(([id, name]) => [id, { id, volume: id, name }]));
  const membership = { shareWishes, volumes };
  const { kind, name, isEnded, with: nodes } = unsharing(membership, volumes.get("first"));
  assert.deepEqual([kind, name, isEnded, nodes], ["share", "photos", true, []]);
  assert.deepEqual(unsharing(membership, volumes.get("second")), { kind: "unshare", share: "second" });
  assert.deepEqual(
    [shareName(membership, "photos"), shareName(membership, "photos", "second")],
    ["photos-3", "photos-2"],
  );
});
