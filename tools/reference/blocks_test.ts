import assert from "node:assert/strict";
import { z } from "zod";
import { BLOCKS, fileOf, withBlock } from "./blocks.ts";
import { tableOfKeys } from "./settings.ts";

for (const block of BLOCKS) {
  Deno.test(`docs/${block.page}: the block ${block.name} is current`, async () => {
    const text = await Deno.readTextFile(fileOf(block));
    assert.equal(text, await withBlock(text, block), "run ./lux9 task generate reference");
  });
}

Deno.test("only the marked block is replaced, and a missing marker is an error", async () => {
  const block = { page: "page.md", name: "a", markdown: () => "new" };
  const marked = (name: string, text: string) =>
    `Prose\n<!-- generated: ${name} -->\n\n${text}\n\n<!-- end generated -->\n`;
  const other = marked("b", "old");
  assert.equal(
    await withBlock(other + marked("a", "old") + other, block),
    other + marked("a", "new") + other,
  );
  for (const text of [other, "<!-- generated: a -->", `<!-- generated: a -->\n${other}`]) {
    await assert.rejects(withBlock(text, block), /has no block a/);
  }
});

Deno.test("every setting needs a meaning, and every meaning a setting", () => {
  const keys = { a: z.array(z.strictObject({ b: z.int().min(1).max(9).default(2) })) };
  const meanings = { a: "A", "a[].b": "B" };
  assert.match(tableOfKeys(keys, meanings), /`a\[\].b` \| integer \(1–9\); default `2` \| B/);
  assert.throws(() => tableOfKeys(keys, { a: "A" }), /Add a meaning for a\[\].b/);
  assert.throws(() => tableOfKeys(keys, { ...meanings, c: "C" }), /c is not a setting/);
});
