import assert from "node:assert/strict";

// In a process of its own, as the test runner's heap is too large from its start.
const PROGRAM = `
  import { collectGarbage } from ${JSON.stringify(import.meta.resolve("./collect_garbage.ts"))};
  const heapMib = () => Deno.memoryUsage().heapUsed / 2 ** 20;
  const garbage = [];
  while (heapMib() < 45) garbage.push(new Array(5000).fill(0.5));
  garbage.length = 0;
  collectGarbage();
  console.log(String(heapMib()));
`;

Deno.test("collectGarbage collects a heap as large as that of a mesh node after work", async () => {
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["eval", PROGRAM] }).output();
  const mib = parseFloat(new TextDecoder().decode(stdout));
  assert.ok(mib < 30, `${mib} MiB are left`);
});
