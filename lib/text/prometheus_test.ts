import assert from "node:assert/strict";
import { gauge } from "./prometheus.ts";

Deno.test("a label begins no other sample, and steers no terminal", () => {
  const sample = gauge("m", "Help.", [[{ folder: 'Köln"\n\x1b[31m' }, 1]]).split("\n")[2];
  assert.equal(sample, String.raw`m{folder="Köln\"\n\\u001b[31m"} 1`);
});
