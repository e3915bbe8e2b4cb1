import assert from "node:assert/strict";
import * as fc from "fast-check";
import { amount } from "../../tests/support/form.ts";
import type { DocId, Key, TreeDocument } from "../tree/mod.ts";
import { automerge } from "./mod.ts";

const ID = "doc" as DocId;
const ACTOR = "aa";
/**
 * Includes keys that JavaScript objects treat specially, since bulk reads and writes pass through an object.
 */
const KEYS = ["__proto__", "length", "7", ...Array.from({ length: 24 }, (_, i) => `k${i}`)] as Key[];

const texts = (values: readonly Uint8Array[]) => values.map((value) => value.join()).sort();
const key = fc.constantFrom(...KEYS);
const value = fc.uint8Array({ maxLength: 300 });
const set = (maxLength: number) =>
  fc.record({ key, values: fc.uniqueArray(value, { maxLength, selector: (bytes) => bytes.join() }) });
const step = fc.oneof(
  { weight: 12, arbitrary: set(1) },
  { weight: 1, arbitrary: set(3) },
  { weight: 6, arbitrary: fc.record({ key }) },
  { weight: 5, arbitrary: fc.constantFrom("commit", "save", "reload", "keys") },
);

function reloaded(document: TreeDocument): TreeDocument {
  const saved = document.save();
  document.free();
  return automerge.load(ID, saved, ACTOR);
}

Deno.test("a document keeps its values across any order of reads, saves and loads", () => {
  const property = fc.property(fc.array(step, { maxLength: 200, size: "max" }), (steps) => {
    const expected = new Map<Key, readonly Uint8Array[]>();
    let document = automerge.create(ID, ACTOR);
    const check = (key: Key) =>
      assert.deepEqual(texts(document.get(key)), texts(expected.get(key) ?? []), key);
    for (const step of steps) {
      if (step === "commit") document.commit();
      else if (step === "save") document.save();
      else if (step === "reload") document = reloaded(document);
      else if (step === "keys") assert.deepEqual(document.keys(), [...expected.keys()].sort());
      else if (!("values" in step)) check(step.key);
      else {
        const values = step.values as Uint8Array[];
        document.set(step.key, values);
        if (values.length > 0) expected.set(step.key, values);
        else expected.delete(step.key);
      }
      assert.equal(document.size, expected.size);
    }
    document = reloaded(document);
    KEYS.forEach(check);
    document.free();
  });
  fc.assert(property, { seed: 1, numRuns: amount(50, 500) });
});

Deno.test("rewriting a key counts as history once for each change, even before a save", () => {
  const document = automerge.create(ID, ACTOR);
  for (let change = 0; change < 3; change++) {
    for (const byte of [1, 2]) document.set(KEYS[3], [Uint8Array.of(change, byte)]);
    document.commit();
  }
  assert.deepEqual([document.size, document.operations], [1, 3]);
  document.free();
});
