/**
 * The processor time of one run of a script, next to the previous release: `./lux9 task bench-scripts [--rounds N] [--runs N]`.
 * Each side has its own engine and confined process, without a node. They take turns, and their outputs must be equal.
 */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { dirname } from "node:path";
import { parseArgs } from "node:util";
import { PROGRAM_ROOT } from "../../../os/mod.ts";
import { cpuMsOf } from "../../../tools/test/surroundings.ts";
import { LIMITS } from "../../../translators/engine/testing/fixture.ts";
import { PREVIOUS_RELEASE, releaseMissing, unpackRelease } from "../../released/program.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { cpuName, median, table } from "../report.ts";
import { confinedProcesses } from "./confined_processes.ts";
import { JINJA, MARKDOWN_IT, postText, PREPARED_JINJA, type Renderer } from "./site_pages.ts";

const LODASH: Renderer = {
  "render.js": `import _ from "npm:lodash@4.17.21";
export default (input) => _.kebabCase(input.text().slice(0, 40));`,
};
const TINY_SCRIPT: Renderer = { "render.js": "export default (input) => input.text().toUpperCase();" };
const TINY_PYTHON: Renderer = { "render.py": "def translate(input): return input.text().upper()" };

/** Both sides run the module that 0.4.0 builds, unless there is another script for `today`. */
const ROWS: readonly { name: string; script: Renderer; today?: Renderer; target?: number }[] = [
  { name: "Jinja2, script unchanged", script: JINJA, target: 0.35 },
  { name: "Jinja2, prepared", script: JINJA, today: PREPARED_JINJA, target: 0.12 },
  { name: "a script that imports lodash", script: LODASH, target: 0.15 },
  { name: "markdown-it and Nunjucks", script: MARKDOWN_IT, target: 0.8 },
  { name: "one line of JavaScript", script: TINY_SCRIPT },
  { name: "one line of Python", script: TINY_PYTHON },
];
/** Runs that are not counted. They load the interpreter, and take the image. */
const FIRST_RUNS = 5;
/** A turn has further runs until it has used this much, since the kernel counts in steps of 10 ms. */
const TURN_MS_MIN = 300;

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "9" },
    runs: { type: "string", default: "4" },
    only: { type: "string", default: "" },
  },
});
const templates = ["layout.html", "menu.html"].map((name) =>
  Deno.readTextFileSync(`${PROGRAM_ROOT}/docs/examples/blog/templates/${name}`)
);

assert.equal(await releaseMissing(PREVIOUS_RELEASE), undefined);
// Each side then takes the wasmtime in its own folder.
Deno.env.delete("LUX9_WASMTIME_INSTALLED");
await using before = await sideOf(dirname(await unpackRelease(PREVIOUS_RELEASE, `${PROGRAM_ROOT}/.lux9`)));
await using now = await sideOf(PROGRAM_ROOT);
const lines: string[][] = [];
for (const { name, script, today, target } of ROWS.filter(({ name }) => name.includes(values.only))) {
  const old = await before.build(script);
  const turns = [
    { side: before, module: old, times: [] as number[] },
    { side: now, module: today ? await now.build(today) : old, times: [] as number[] },
  ];
  for (let i = 0; i < FIRST_RUNS; i++) {
    assert.deepEqual(await now.run(turns[1].module, i), await before.run(old, i), name);
  }
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const { side, module, times } of round % 2 === 0 ? turns : turns.toReversed()) {
      const processes = confinedProcesses(Deno.pid);
      const startMs = await cpuMsOf(processes);
      let runs = 0;
      let usedMs = 0;
      while (usedMs < TURN_MS_MIN) {
        for (let i = 0; i < Number(values.runs); i++) await side.run(module, runs++);
        usedMs = await cpuMsOf(processes) - startMs;
      }
      times.push(usedMs / runs);
    }
  }
  const [oldMs, newMs] = turns.map(({ times }) => median(times));
  lines.push([name, oldMs.toFixed(2), newMs.toFixed(2), (newMs / oldMs).toFixed(2), String(target ?? "")]);
}
console.log(`Processor time of a run, median of ${values.rounds} interleaved rounds, on ${cpuName()}\n`);
console.log(table(["script", "0.4.0, ms", "now, ms", "part of 0.4.0's", "target"], lines));

/** The engine and the builder of the checkout at `root`. Compiled interpreters are kept from one use to the next. */
async function sideOf(root: string) {
  const { localEngine }: typeof import("../../../cli/translators/modules/engine.ts") = await import(
    `${root}/cli/translators/modules/engine.ts`
  );
  const { buildScriptFile }: typeof import("../../../translators/sdk/mod.ts") = await import(
    `${root}/translators/sdk/mod.ts`
  );
  const engine = localEngine(`${PROGRAM_ROOT}/.lux9/python-home`);
  return {
    async build(files: Renderer): Promise<{ bytes: Uint8Array; hash: string }> {
      let bytes = new Uint8Array(0);
      await inFolder(async (folder) => {
        for (const [name, text] of Object.entries(files)) await Deno.writeTextFile(`${folder}/${name}`, text);
        ({ bytes } = await buildScriptFile(`${folder}/${Object.keys(files)[0]}`, "render", { engine }));
      });
      return { bytes, hash: hash("sha256", bytes) };
    },
    async run(module: { bytes: Uint8Array; hash: string }, post: number) {
      const inputs = [...templates, postText(`Post ${post}`, `<h1>Mark ${post}</h1>`)];
      let end = 0;
      const { failure, output } = await engine.run({
        module,
        args: ["render"],
        env: [
          ["LUX9_USING_FILES", '["templates/layout.html","templates/menu.html"]'],
          ["LUX9_INPUTS", inputs.map(({ length }) => `${end}-${end += length}`).join()],
        ],
        limits: { ...LIMITS, memoryBytes: 256 * 1024 ** 2, tableElements: 100_000 },
        seed: new Uint8Array(32).fill(post),
        stdin: { kind: "bytes", bytes: new TextEncoder().encode(inputs.join("")) },
        output: { inlineBytesMax: 1024 ** 2, spool: "" },
        caller: "bench",
      });
      if (failure) throw failure.error;
      return output;
    },
    [Symbol.asyncDispose]: () => engine.close(),
  };
}
