import { deepEqual, equal, rejects } from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { userInfo } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { checkCase, loadCases, type ParameterDefault } from "../gallery/golden.ts";
import { runOnV8 } from "../gallery/testing/v8_wasi_fixture.ts";
import { buildTranslator } from "./build.ts";
import { findTool } from "./find_tool.ts";
import { type LanguageName, LANGUAGES } from "./languages.ts";
import { newTranslator } from "./new_translator.ts";
import { missingTool } from "./testing/missing_tool.ts";

// A script needs the engine: tests/translators/typescript_slow_test.ts.
for (const language of Object.keys(LANGUAGES).filter((name) => name !== "ts") as LanguageName[]) {
  for (const kind of [undefined, "tree"] as const) {
    const name = `buildTranslator: the ${language} ${
      kind ?? "plain"
    } template builds, and passes its golden cases`;
    const missing = await missingTool(language);
    if (missing !== undefined) console.log(`SKIP ${name}: ${missing}`);
    Deno.test({
      name,
      ignore: missing !== undefined,
      async fn() {
        const folder = await Deno.makeTempDir({ prefix: "lux9-sdk-" });
        try {
          await newTranslator(folder, "mine", language, kind);
          const module = await Deno.readFile(await buildTranslator(folder));
          const manifest = parse(await readFile(join(folder, "manifest.yaml"), "utf8"));
          const parameters = (manifest.parameters ?? []) as ParameterDefault[];
          const problems: string[] = [];
          for (const one of await loadCases(folder)) {
            const problem = await checkCase(
              one,
              module,
              parameters,
              (module, args, stdin, env) => runOnV8(module, args, stdin, { env }),
              manifest,
            );
            if (problem !== undefined) problems.push(`${one.name}: ${problem}`);
          }
          deepEqual(problems, []);
        } finally {
          await Deno.remove(folder, { recursive: true });
        }
      },
    });
  }
}

Deno.test("buildTranslator: compilers have a HOME, though cron and containers set none", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-sdk-" });
  const home = Deno.env.get("HOME");
  try {
    Deno.env.delete("HOME");
    const command = ["sh", "-c", 'printf "\\000asm%s" "$HOME" >module.wasm'];
    await Deno.writeTextFile(join(folder, "build.json"), JSON.stringify({ command }));
    equal((await readFile(await buildTranslator(folder), "utf8")).slice(4), userInfo().homedir);
  } finally {
    if (home !== undefined) Deno.env.set("HOME", home);
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("buildTranslator: passes on what the compiler prints, and does not wait for what it leaves running", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-sdk-" });
  try {
    const command = [
      "sh",
      "-c",
      "echo out; echo err >&2; sleep 60 & echo $! >pid; printf '\\0asm' >module.wasm",
    ];
    await Deno.writeTextFile(join(folder, "build.json"), JSON.stringify({ command }));
    let printed = "";
    await buildTranslator(folder, { onOutput: (bytes) => printed += new TextDecoder().decode(bytes) });
    deepEqual(printed.trim().split("\n").sort(), ["err", "out"]);
    // Throws where it has ended.
    Deno.kill(Number(await readFile(join(folder, "pid"), "utf8")));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("buildTranslator: a command that fails, is missing, or leaves no module is an error that says so", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-sdk-" });
  try {
    const wrong: [string[], RegExp][] = [
      [["false"], /false in .* failed with code 1/],
      [["no-such-compiler"], /no-such-compiler is not on PATH/],
      [["true"], /did not write a module/],
      [["cp", "build.json", "module.wasm"], /does not begin with \\0asm/],
    ];
    for (const [command, message] of wrong) {
      await Deno.writeTextFile(join(folder, "build.json"), JSON.stringify({ command }));
      await rejects(buildTranslator(folder), message);
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("findTool: a program that is not there, or says something else, is not found", async () => {
  const tool = { name: "x", tested: "1", install: "", answer: /^v(\d)/ };
  deepEqual(await findTool({ ...tool, probe: ["no-such-program"] }), {
    found: false,
    detail: "no no-such-program on PATH",
  });
  deepEqual(await findTool({ ...tool, probe: ["echo", "w1"] }), { found: false, detail: "w1" });
  deepEqual(await findTool({ ...tool, probe: ["echo", "v1"] }), { found: true, detail: "1" });
  equal((await findTool({ ...tool, answer: "folder", probe: ["echo", "/no/such/folder"] })).found, false);
});
