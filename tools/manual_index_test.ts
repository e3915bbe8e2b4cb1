import assert from "node:assert/strict";
import type { ManualIndex } from "../faces/ask/mod.ts";
import { manualIndex } from "./manual_index.ts";

const ADVICE = "run ./lux9 task generate manual-index";

Deno.test("the index of ask names nothing that is gone, and has nine tenths of today's terms", async () => {
  const stored: ManualIndex = JSON.parse(
    await Deno.readTextFile(new URL("../faces/ask/manual_index.json", import.meta.url)),
  );
  const fresh = await manualIndex();
  for (const part of ["commands", "pages"] as const) {
    assert.deepEqual(Object.keys(stored[part]).filter((name) => !(name in fresh[part])), [], ADVICE);
    const [had, wanted] = [stored, fresh].map((index) =>
      new Set(
        Object.entries(index[part]).flatMap(([name, terms]) =>
          terms.split(/:\d+ ?/).map((term) => `${name} ${term}`)
        ),
      )
    );
    assert.ok(wanted.intersection(had).size >= 0.9 * wanted.size, `The ${part} have changed: ${ADVICE}`);
  }
});
