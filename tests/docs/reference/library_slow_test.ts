import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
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

Deno.test("the library's main functions have an @example that runs", () =>
  inFolder(async (folder) => {
    const project = `${folder}/project`;
    await run("env", "--chdir", folder, LAUNCHER, "server", "new", "project");
    const paths = execFileSync("grep", [
      "-rl",
      "--include=*.ts",
      "@example",
      `${PROGRAM_ROOT}/sdk`,
      `${PROGRAM_ROOT}/lib/text`,
    ], { encoding: "utf8" });
    const names: string[] = [];
    for (const path of paths.trim().split("\n")) {
      const examples = (await Deno.readTextFile(path)).matchAll(
        /@example.*?```ts\n(.*?) \* ```.*?(?:function\*?|class) (\w+)/gs,
      );
      for (const [, source, name] of examples) {
        await Deno.writeTextFile(`${project}/${name}.ts`, source.replace(/^ *\* ?/gm, ""));
        names.push(name);
      }
    }
    const main = ["files", "document", "folder", "connect", "Database", "numberOptions", "splitWords"];
    assert.deepEqual(main.filter((name) => !names.includes(name)), []);
    await Deno.writeTextFile(`${project}/all.ts`, names.map((name) => `import "./${name}.ts";`).join("\n"));
    await run(Deno.execPath(), "run", "-A", "--check", "--cached-only", `${project}/all.ts`);
  }));
