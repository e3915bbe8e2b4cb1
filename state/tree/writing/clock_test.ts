import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { Copy } from "../testing/fixture.ts";
import { compareWithDocuments } from "../testing/simulation.ts";

Deno.test("a write after receiving a file that one record created and changed gets a later stamp", () => {
  const a = Copy.first(1);
  const b = new Copy(2);
  b.pull(a);
  b.batching = true;
  const node = b.write("/file", "text");
  b.writer.setattr(node, { mode: 0o600 }, b.now());
  b.batching = false;
  b.commit();
  a.pull(b);
  a.chmod("/file", 0o640);
  b.pull(a);
  for (const copy of [a, b]) {
    assertEquals(copy.index.node(node)?.attributes?.mode, 0o640);
    compareWithDocuments(copy);
  }
});
