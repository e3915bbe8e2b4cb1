import assert from "node:assert/strict";
import config from "../../../deno.json" with { type: "json" };
import { LAUNCHER, PROGRAM_ROOT } from "../../../os/mod.ts";
import { inFolder, run } from "../../support/lux9_command.ts";

const page = await Deno.readTextFile(`${PROGRAM_ROOT}/docs/reference/library.md`);

Deno.test("docs/reference/library.md: the examples run in a new project", () =>
  inFolder(async (folder) => {
    const project = `${folder}/project`;
    await run("env", "--chdir", folder, LAUNCHER, "server", "new", "project");
    const examples = Array.from(page.matchAll(/^```ts\n(.*?)^```/gms), ([, source]) => source);
    assert.ok(examples.length > 0);
    for (const source of examples) {
      await Deno.writeTextFile(`${project}/example.ts`, source);
      await run(Deno.execPath(), "run", "-A", "--cached-only", `${project}/example.ts`);
    }
  }));

Deno.test("docs/reference/library.md names every export", () => {
  assert.deepEqual(Object.keys(config.exports).filter((name) => !page.includes(`\`${name}\``)), []);
});
