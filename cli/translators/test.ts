import { join } from "node:path";
import type { Command } from "../base/command_line/command.ts";
import { escapeLines } from "../../lib/text/escape.ts";
import type { WasmEngine } from "../../translators/engine/mod.ts";
import { checkCase, loadCases, type RunResult } from "../../translators/gallery/mod.ts";
import type { Environment } from "../../translators/listing/mod.ts";
import { Exit } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import { localEngine } from "./modules/engine.ts";
import { runFolder } from "./modules/run_folder.ts";
import { type FurtherFile, labelled, withFurther } from "../../translators/compute/runs/without_node.ts";
import { asInstalled } from "./modules/as_on_node.ts";
import { readFurther } from "./modules/further_inputs.ts";
import { requestOf, type Step } from "./modules/local_run.ts";
import { currentModule } from "./modules/current_module.ts";
import { wasmShape } from "./modules/wasm_shape.ts";
import { note, print, printJson, visible } from "../base/output.ts";
import { uncachedText } from "../base/text/explanation.ts";
import { styled } from "../base/terminal/mod.ts";

interface Options {
  home?: string;
  json?: boolean;
}

interface CaseInput {
  readonly stdin: Uint8Array;
  readonly env?: Environment;
  readonly further: readonly FurtherFile[];
  readonly names: readonly string[];
}

/** Longer outputs come as files. */
const INLINE_BYTES_MAX = 1024 * 1024;

export function defineTest(command: Command): void {
  command
    .argument("[dir]", "the translator's folder, with module.wasm and cases.yaml", ".")
    .option("--home <dir>", "the data directory that caches compiled modules (default: that of the node)")
    .option("--json", "as JSON")
    .details(`
Each case of cases.yaml runs in the same engine and with the same limits as on a node. Neither a node nor a network is
needed.

  - name: the first line only
    with: {n: 1}                # parameters
    input: "a\\nb\\n"             # or inputFile, inputBase64
    output: "a\\n"               # or outputFile, outputBase64, outputSha256
    inputName: a.txt            # for a translator with names: true
    using: {layout: page.html}  # further inputs: files or folders
    quiet: true                 # nothing on the standard error
  - name: a negative number is refused
    with: {n: -1}
    input: ""
    fails: true
    message: whole number       # a part of the error message
  - name: a tree translator shows these files and no others
    input: "[a]\\nb = c\\n"
    members: {a/b: "c\\n"}       # or member: a/b, with an output
  - name: an inverse saves an edited view
    input: "a: 1\\n"
    edit: '{"a": 2}'            # must read back as it is, or as readsBack
    saved: "a: 2\\n"             # the new source; or refused: a message

With an inverse, each case also checks that saving the unchanged view changes no byte.

For a script, a note says if runs cannot start from an image of the loaded script, and why.

Exit code 1 if a case fails.

Examples:
  lux9 translator test
  lux9 translator test shout --json | jq '.[] | select(.problem)'`)
    .action(test);
}

export async function test(dir: string, { home, json }: Options): Promise<void> {
  const cases = await loadCases(dir);
  const where = homeOf(home);
  await using folder = await runFolder(where);
  await using engine = localEngine(where);
  const module = await currentModule(dir, engine);
  await wasmShape(module.bytes, module.path);
  // Checked before the cases, so that missing wasmtime is not reported as a failed case.
  await engine.prepare(
    { hash: module.hash, path: module.path },
    module.manifest.limits.fuel !== undefined,
    "test",
  );
  const results: { name: string; problem?: string }[] = [];
  const remarks = new Set<string>();
  for (const one of cases) {
    const further = await readFurther(one.using ?? {});
    const names = one.inputName === undefined ? [] : [one.inputName];
    const problem = await checkCase(
      one,
      module.bytes,
      module.manifest.parameters,
      (_, argv, stdin, env) =>
        runCase(
          engine,
          { module, argv },
          { stdin, env, further, names },
          join(folder.path, "output"),
          remarks,
        ),
      module.manifest,
    );
    results.push({ name: one.name, ...(problem === undefined ? {} : { problem }) });
    if (json) continue;
    print(
      problem === undefined
        ? `${styled("green", "ok")}    ${visible(one.name)}`
        : `${styled("red", "FAIL")}  ${visible(one.name)}`,
    );
    if (problem !== undefined) print(`      ${escapeLines(problem)}`);
  }
  for (const remark of remarks) note(remark);
  const failed = results.filter(({ problem }) => problem !== undefined).length;
  if (json) printJson(results);
  else print(`${results.length - failed} passed, ${failed} failed`);
  if (failed > 0) throw new Exit("failed", "");
}

/** An exception, such as a trap or an exceeded limit, is reported as the case's failure. */
async function runCase(
  engine: WasmEngine,
  step: Step,
  { stdin, env, further, names }: CaseInput,
  spool: string,
  remarks: Set<string>,
): Promise<RunResult> {
  const request = requestOf(step, {
    stdin: { kind: "bytes", bytes: stdin },
    output: { inlineBytesMax: INLINE_BYTES_MAX, spool },
    timeMs: step.module.manifest.limits.time,
  });
  if (further.length > 0 || names.length > 0 && !env) {
    Object.assign(
      request,
      await withFurther(labelled([asInstalled(step)], further, names)[0], further, stdin),
    );
  }
  const { failure, output, exitCode, stderr, whyNoImage, asked } = await engine.run(
    env ? { ...request, env, isSeekable: true } : request,
  );
  if (whyNoImage !== undefined && !failure) {
    remarks.add(
      `This script has no image, so each run loads it anew, which is slower: ${visible(whyNoImage)}`,
    );
  }
  if (asked) remarks.add(uncachedText(step.module.name, asked));
  if (failure && failure.reason !== "exit code") throw failure.error;
  if (output.kind === "bytes") return { exitCode, stdout: output.bytes, stderr };
  try {
    return { exitCode, stdout: await Deno.readFile(output.path), stderr };
  } finally {
    await Deno.remove(output.path);
  }
}
