import assert from "node:assert/strict";
import { until } from "../../../tests/support/slowness.ts";
import { hasChanged } from "./state_folder.ts";

Deno.test("hasChanged sees a write in the same second as the time that it is asked about", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await until("a second is under way", () => Date.now() % 1000 > 100);
    const sinceMs = Date.now();
    Deno.writeTextFileSync(`${folder}/state`, "newer");
    assert.equal(await hasChanged(folder, sinceMs), true);
    assert.equal(await hasChanged(folder, Date.now() + 3000), false);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
