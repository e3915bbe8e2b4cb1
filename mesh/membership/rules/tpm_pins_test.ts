import assert from "node:assert/strict";
import { concatenate } from "../../../lib/concatenate.ts";
import { meet, Node, signerNamed } from "../testing/fixture.ts";
import { idOf, readOperation } from "../encoding.ts";
import { pack } from "../fields.ts";
import { admit, joinRequest } from "../invitation.ts";

const pin = (digit: string) => ({ key: digit.repeat(128), pcrs: Array(10).fill("0".repeat(64)) });

Deno.test("TPM pins: made at joining, and changed by admins only", () => {
  const founder = new Node("founder").found();
  const secret = founder.invite();
  const { membership } = founder.operations;
  const line = { mesh: membership.id, inviter: founder.key, addresses: [], expires: 0, secret };
  const { key } = signerNamed("beta");
  founder.write(admit(joinRequest(line, key, "beta", pin("1")), key, membership, founder.time));
  const admin = founder.join("admin", "admin");
  const beta = new Node("beta", founder.operations);
  const after = (node: Node, tpm?: ReturnType<typeof pin>) => {
    node.write({ kind: "tpm", member: key, tpm });
    meet(node, founder);
    return founder.operations.membership.members.get(key)!.tpm;
  };
  assert.deepEqual(after(beta, pin("2")), pin("1"));
  assert.deepEqual(after(beta), pin("1"));
  assert.deepEqual(after(admin, pin("3")), { ...pin("3"), by: admin.key });
  assert.equal(after(admin), undefined);
  assert.equal(after(founder, pin("4"))?.by, founder.key);
  founder.remove(admin);
  assert.equal(after(admin, pin("5"))?.by, founder.key);
});

Deno.test("TPM pins: an operation that earlier releases accept is accepted, however malformed its new parts are", () => {
  const signer = signerNamed("founder");
  const id = new Uint8Array(32);
  const bodyOf = (kind: string, fields: object) => {
    const content = pack([1, Uint8Array.fromHex(signer.key), 2, 0, id, [], kind, fields]);
    const statement = `lux9 operation ${idOf(concatenate([new Uint8Array(64), content]))}`;
    return readOperation(concatenate([signer.sign(new TextEncoder().encode(statement)), content])).body;
  };
  assert.deepEqual(bodyOf("tpm", { member: 7 }), { kind: "unknown", name: "tpm" });
  assert.ok(
    !("tpm" in bodyOf("admit", { invitation: id, key: id, name: "a", proof: new Uint8Array(64), tpm: 7 })),
  );
  const share = { volume: "v", name: "a", isReadOnly: false };
  assert.deepEqual(bodyOf("share", { ...share, require: "enclave" }), {
    kind: "share",
    ...share,
    require: "tpm",
  });
});
