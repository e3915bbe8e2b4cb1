import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { encode } from "cborg";
import * as fc from "fast-check";
import { NineError } from "../../9p/mod.ts";
import { amount } from "../../tests/support/form.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { meet, Node, signerNamed, textOf } from "./testing/fixture.ts";
import { NUMBER_MAX, OPERATION_BYTES_MAX, signOperation } from "./encoding.ts";
import { MESSAGE_BYTES_MAX } from "./operation_sync.ts";
import { Operations } from "./operations.ts";

const alpha = new Node("alpha").found();
const beta = alpha.join("beta", "admin");
alpha.join("gamma");
meet(alpha, beta);
const ALL = [...alpha.operations].map(({ bytes }) => bytes);
const RUNS = { seed: 15, numRuns: amount(300, 3000) };

/** Mutations of these bytes: changed, truncated or extended. */
function changed(all: readonly Uint8Array[]): fc.Arbitrary<Uint8Array> {
  return fc.tuple(
    fc.constantFrom(...all),
    fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 4 }),
    fc.option(fc.nat()),
    fc.uint8Array({ maxLength: 8 }),
  ).map(([bytes, changes, length, more]) => {
    const copy = bytes.slice();
    for (const [at, value] of changes) copy[at % copy.length] = value;
    return concatenate([length === null ? copy : copy.subarray(0, length % copy.length), more]);
  });
}

Deno.test("Operations.add: refuses an operation that was altered", () => {
  const { size } = alpha.operations;
  fc.assert(
    fc.property(changed(ALL), (bytes) => {
      const isSame = ALL.some((each) =>
        each.length === bytes.length && each.every((byte, i) => byte === bytes[i])
      );
      if (isSame) return;
      assert.throws(() => alpha.operations.add(bytes), { code: "EPROTO" });
    }),
    RUNS,
  );
  assert.equal(alpha.operations.size, size);
});

Deno.test("Operations.receive: arbitrary bytes cause a NineError or change nothing", () => {
  const before = textOf(alpha.operations);
  const messages = [
    alpha.operations.hello(),
    ...alpha.operations.tell(alpha.operations),
    ...new Operations(alpha.operations.membership.id).receive(beta.operations.hello()).replies,
  ];
  const some = fc.oneof(changed(messages), fc.uint8Array({ maxLength: 200 }));
  fc.assert(
    fc.property(some, (message) => {
      try {
        for (const reply of alpha.operations.receive(message).replies) {
          assert.ok(reply.length <= MESSAGE_BYTES_MAX, `${reply.length} bytes`);
        }
      } catch (thrown) {
        if (!(thrown instanceof NineError)) throw thrown;
      }
    }),
    RUNS,
  );
  assert.equal(textOf(alpha.operations), before);
});

Deno.test("Operations: refuses input that is too large or nested too deeply", () => {
  const refuses = (bytes: Uint8Array) => assert.throws(() => alpha.operations.add(bytes), { code: "EPROTO" });
  refuses(new Uint8Array(OPERATION_BYTES_MAX + 1));
  refuses(new Uint8Array(0));
  refuses(new Uint8Array(64));
  // Arrays in arrays in arrays.
  refuses(new Uint8Array(OPERATION_BYTES_MAX).fill(0x81));
  assert.throws(() => alpha.operations.receive(new Uint8Array(MESSAGE_BYTES_MAX + 1)), { code: "EPROTO" });
  assert.throws(() => alpha.operations.receive(new Uint8Array(MESSAGE_BYTES_MAX).fill(0x81)), {
    code: "EPROTO",
  });
  // An array that says it has 2³² entries.
  assert.throws(() => alpha.operations.receive(new Uint8Array([0x9a, 255, 255, 255, 255])), {
    code: "EPROTO",
  });
});

Deno.test("Operations: the error for a later format says what to do", () => {
  const content = encode([2, "something else"]);
  const bytes = concatenate([new Uint8Array(64), content]);
  assert.throws(() => alpha.operations.add(bytes), { message: /format 2.*update/ });
});

Deno.test("Operations: kinds and fields of a later version are stored and passed on", () => {
  const signer = signerNamed("alpha");
  const all = [...alpha.operations];
  const last = all.findLast(({ author }) => author === alpha.key)!;
  const content = encode([
    ...[1, hex(signer.key), last.number + 1, 1, hex(all[0].id), [hex(last.id)]],
    "vote",
    { for: "beta" },
    "more",
  ]);
  const id = createHash("sha256").update("lux9 operation:").update(content).digest("hex");
  const later = concatenate([signer.sign(new TextEncoder().encode(`lux9 operation ${id}`)), content]);
  const node = new Node("alpha", alpha.operations);
  assert.deepEqual(node.operations.add(later)?.body, { kind: "unknown", name: "vote" });
  meet(node, beta);
  assert.deepEqual([...beta.operations].at(-1)?.bytes, later);
});

Deno.test("Operations: the number of operations of one key is limited", () => {
  const [first] = alpha.operations;
  const next = { time: 1, authority: first.id, seen: [first.id], body: { kind: "merge" } } as const;
  assert.throws(() => signOperation({ ...next, number: NUMBER_MAX + 1 }, signerNamed("alpha")));
});

function hex(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text, "hex"));
}
