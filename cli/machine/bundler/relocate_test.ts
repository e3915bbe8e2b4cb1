import assert from "node:assert/strict";
import { stop } from "esbuild";
import { relocate } from "./relocate.ts";

Deno.test.afterEach(stop);

Deno.test("relocate: refuses what it cannot follow, and names the line", async () => {
  const refused = [
    "await import(name)",
    'await import("./" + name)',
    "await import(`./${name}.ts`)",
    'await import(new URL("./b.ts", import.meta.url).href)',
    "await import(import.meta.resolve(name))",
    "use(import.meta.resolve(name))",
    "use(import.meta.dirname)",
    "const { url } = import.meta",
  ];
  for (const code of refused) {
    await assert.rejects(relocate("cli/a.ts", `\n${code};`, false), /cli\/a\.ts:2 cannot be bundled/, code);
  }
});

Deno.test("relocate: leaves strings, comments and packages as they are", async () => {
  const text = 'use("import.meta.url", `import(name)`, import.meta.resolve("zod")); // import.meta.dirname';
  assert.deepEqual(await relocate("cli/a.ts", text, false), { text, workers: [] });
});

Deno.test("relocate: finds Workers by their start or their name, and takes no process for one", async () => {
  const source = `
    new WorkerThread<A | "stop", B>(
      new URL("./thread.ts", import.meta.url),
    );
    startWorker(import.meta.resolve("../os/clock.ts"), "clock");
    const program = new URL("./guest_worker.ts", import.meta.url);
    run(import.meta.resolve("./process.ts"));`;
  const { workers } = await relocate("cli/a.ts", source, false);
  assert.deepEqual(workers.toSorted(), ["cli/guest_worker.ts", "cli/thread.ts", "os/clock.ts"]);
});
