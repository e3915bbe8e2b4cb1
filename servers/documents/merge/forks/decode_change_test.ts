import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import { seeded } from "../../../../state/disk/random.ts";
import { FIRST_VERSION, RandomEdits } from "../../testing/random_edits.ts";
import { decodeChange, type DecodedChange } from "./decode_change.ts";

Deno.test("a decoded change agrees with Automerge's, and may have integers beyond 2^53", () => {
  const edits = new RandomEdits(seeded(1));
  let doc = Automerge.from<Record<string, unknown>>({
    ...FIRST_VERSION,
    n: new Automerge.Counter(-70),
    x: 1.5,
  });
  for (let n = 0; n < 20; n++) {
    doc = Automerge.merge(edits.editDocument(Automerge.clone(doc)), edits.editDocument(doc));
  }
  const essentials = ({ actor, startOp, hash, deps, ops }: DecodedChange) => [
    [actor, startOp, hash, deps],
    ops.map((
      { action, obj, key, elemId, insert, pred, value },
    ) => [action, obj, key, elemId, Boolean(insert), pred, typeof value === "number" && value]),
  ];
  for (const bytes of Automerge.getAllChanges(doc)) {
    assert.deepEqual(essentials(decodeChange(bytes)), essentials(Automerge.decodeChange(bytes)));
  }
  const big = Automerge.getLastLocalChange(Automerge.change(doc, (proxy) => proxy.big = 2n ** 60n))!;
  assert.equal(decodeChange(big).ops[0].value, 2 ** 60);
});
