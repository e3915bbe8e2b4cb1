import assert from "node:assert/strict";
import { until } from "../../tests/support/slowness.ts";
import { BackgroundBundling } from "./background_bundling.ts";

function processesNaming(folder: string): string[] {
  return Array.from(Deno.readDirSync("/proc"), ({ name }) => name).filter((pid) => {
    try {
      return Deno.readTextFileSync(`/proc/${pid}/cmdline`).includes(folder);
    } catch {
      return false; // No process, or one that has just ended.
    }
  });
}

Deno.test("BackgroundBundling waits for spare memory, and leaves no process", async () => {
  const folder = await Deno.makeTempDir();
  let looks = 0;
  let spareBytes = 1024 ** 3;
  const bundling = new BackgroundBundling(folder, 1, () => (looks++, spareBytes));
  try {
    await until("three looks at the memory", () => looks > 2);
    assert.deepEqual(processesNaming(folder), []);
    spareBytes *= 2;
    await until("the process of the build", () => processesNaming(folder).length > 0);
  } finally {
    await bundling.stop();
    await Deno.remove(folder, { recursive: true });
  }
  assert.deepEqual(processesNaming(folder), []);
});
