import assert from "node:assert/strict";
import { userInfo } from "node:os";
import { basename, dirname, isAbsolute, join, normalize } from "node:path";
import { z } from "zod";
import { shellWord } from "../../lib/text/shell_word.ts";
import { exists, NineError, reasonOf } from "../../os/mod.ts";
import { compilerInputs } from "./compiler_inputs.ts";
import { backdatedSource, recordBuild, sourcesOf } from "./build_record.ts";
import { bundle } from "./script/bundle.ts";
import type { RunTool } from "./script/bundler_deno.ts";
import type { WasmEngine } from "../engine/mod.ts";
import { bundlePython, type PythonTools } from "./python/bundle.ts";
import { readParameters } from "./script/declarations.ts";

/** How a translator's folder becomes a module: its `build.json`. */
export type Recipe = z.infer<typeof schema>;

const relativePath = z.string().min(1).max(4096).refine(
  (path) => !isAbsolute(path) && !normalize(path).startsWith(".."),
  { error: "must be a path inside the folder" },
);

const schema = z.strictObject({
  /** A program and its arguments; no shell reads them. Run in the folder. */
  command: z.array(z.string().max(4096)).min(1).max(100).optional(),
  /** Instead of a command: the main file of TypeScript, JavaScript or Python. */
  script: relativePath.optional(),
  /** Added to the environment. */
  environment: z.record(z.string().max(256), z.string().max(4096)).default({}),
  /** Where the command leaves the module. */
  output: relativePath.default("module.wasm"),
}).refine(({ command, script }) => (command === undefined) !== (script === undefined), {
  error: "must have one of command and script",
});

const RECIPE = "build.json";
const MODULE = "module.wasm";
const BYTES_MAX = 64 * 1024;
/** How long to wait for a compiler's remaining output after it exits. */
const REST_MS = 500;
/** These tools take a source for unchanged if it is older than their output. */
const TRUSTING_TIMES = ["cargo", "make", "ninja"];
const WASM_MAGIC = [0x00, 0x61, 0x73, 0x6d];

/** The checked `build.json` of a folder. */
export async function readRecipe(folder: string): Promise<Recipe> {
  const path = join(folder, RECIPE);
  let value: unknown;
  try {
    const { size } = await Deno.stat(path);
    if (size > BYTES_MAX) {
      throw new NineError("EFBIG", `${path} has ${size} bytes; the limit is ${BYTES_MAX}`);
    }
    value = JSON.parse(await Deno.readTextFile(path));
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) {
      throw new NineError("ENOENT", `${path} is missing: it holds the command that builds the module`);
    }
    if (thrown instanceof SyntaxError) {
      throw new NineError("EINVAL", `${path} is not JSON: ${thrown.message}`);
    }
    throw thrown;
  }
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const problems = result.error.issues.map(({ path, message }) =>
    `${path.join(".") || "the file"}: ${message}`
  );
  throw new NineError("EINVAL", `${path}: ${problems.join("; ")}`);
}

export interface BuildOptions {
  /** Takes what the compiler prints, which else goes to the outputs of this process. */
  readonly onOutput?: (bytes: Uint8Array) => void;
  /** Added to the environment, below what the recipe says. */
  readonly environment?: Readonly<Record<string, string>>;
  /** A build of Python needs it, to compile the script. */
  readonly engine?: WasmEngine;
  /** Announces a step that takes long. */
  readonly onStep?: (text: string) => void;
}

/**
 * Runs the folder's recipe and leaves `module.wasm` in it; gives its path. It runs as the caller: build only what you would
 * also run `make` in.
 */
export async function buildTranslator(
  folder: string,
  options: BuildOptions = {},
): Promise<string> {
  const { command = [], script, environment, output } = await readRecipe(folder);
  const module = join(folder, MODULE);
  const run = toolRunner(folder, options, environment);
  if (script !== undefined) {
    const before = { startedMs: Date.now(), sources: await sourcesOf(folder) };
    const main = join(folder, script);
    if (!exists(main)) throw new NineError("ENOENT", `${main} is missing: build.json names it as the script`);
    const { bytes, inputs } = script.endsWith(".py")
      ? {
        bytes: await bundlePython(main, await readParameters(folder), pythonTools(run, options)),
        inputs: [],
      }
      : await bundle(folder, script, run, options);
    await Deno.writeFile(module, bytes);
    await recordBuild(folder, inputs, before);
    return module;
  }
  const backdated = TRUSTING_TIMES.includes(basename(command[0])) ? await backdatedSource(folder) : undefined;
  if (backdated !== undefined) {
    const path = join(folder, backdated);
    throw new NineError(
      "ESTALE",
      `${path} has changed, but its time is before the last build, so ${
        command[0]
      } would keep its older copy: ` +
        `run touch ${shellWord(path)}`,
    );
  }
  // Another command may generate sources, so a save during it cannot be told from its own work.
  const isCompiler = ["cargo", "go"].includes(basename(command[0]));
  const before = isCompiler ? { startedMs: Date.now(), sources: await sourcesOf(folder) } : undefined;
  const code = await run(command, {});
  if (code !== 0) throw new NineError("EIO", `${command.join(" ")} in ${folder} failed with code ${code}`);
  const built = join(folder, output);
  await checkModule(built);
  if (built !== module) await Deno.copyFile(built, module);
  await recordBuild(folder, await compilerInputs(await Deno.realPath(folder), output, run), before);
  return module;
}

/** The module and manifest of a script that has no project. Nothing is written beside it. Its exports say which kind it is. */
export async function buildScriptFile(
  file: string,
  name: string,
  options: BuildOptions = {},
): Promise<{ bytes: Uint8Array<ArrayBuffer>; manifest: string }> {
  if (!exists(file)) throw new NineError("ENOENT", `${file} is missing`);
  const run = toolRunner(dirname(file), options);
  if (file.endsWith(".py")) {
    const wantsNames = /^names\s*(:\s*bool\s*)?=\s*True\b/m.test(await Deno.readTextFile(file));
    const bytes = await bundlePython(file, [], pythonTools(run, options));
    return { bytes, manifest: `name: "${name}"\n${wantsNames ? "names: true\n" : ""}` };
  }
  const { bytes, exports } = await bundle(dirname(file), basename(file), run, { ...options, isAlone: true });
  const isTree = exports.includes("list") && (exports.includes("read") || !exports.includes("default"));
  if (!isTree && !exports.includes("default")) {
    throw new NineError(
      "EINVAL",
      `${file} exports no translator: write export default (input: Lux9.Input) => input.text()`,
    );
  }
  const lines = [
    `name: "${name}"`,
    ...isTree ? ["tree: true"] : [],
    ...exports.includes("inverse") ? ["inverse: true"] : [],
    ...exports.includes("names") ? ["names: true"] : [],
  ];
  return { bytes, manifest: `${lines.join("\n")}\n` };
}

function pythonTools(run: RunTool, { engine, onStep }: BuildOptions): PythonTools {
  assert(engine, "A build of Python needs an engine");
  return { run, engine, onStep };
}

function toolRunner(
  folder: string,
  options: BuildOptions,
  ownEnvironment: Recipe["environment"] = {},
): RunTool {
  return (words, environment, onOutput = options.onOutput) =>
    runIn(folder, words, { ...options.environment, ...environment, ...ownEnvironment }, onOutput);
}

async function runIn(
  folder: string,
  [program, ...args]: readonly string[],
  environment: Readonly<Record<string, string>>,
  onOutput: BuildOptions["onOutput"],
): Promise<number> {
  try {
    const child = new Deno.Command(program, {
      args,
      cwd: folder,
      env: { ...homeIfUnset(), ...environment },
      stdin: "null",
      stdout: onOutput ? "piped" : "inherit",
      stderr: onOutput ? "piped" : "inherit",
    }).spawn();
    if (onOutput) await passOn(child, onOutput);
    return (await child.status).code;
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
    throw new NineError("ENOENT", `${program} is not on PATH; lux9 doctor shows how to install it`);
  }
}

/** Compilers keep their caches below $HOME, which cron, systemd and containers may not set. */
function homeIfUnset(): Record<string, string> {
  if (Deno.env.get("HOME")) return {};
  try {
    const { homedir } = userInfo();
    return homedir ? { HOME: homedir } : {};
  } catch {
    // A user without a name has no home either: the compiler says what it lacks.
    return {};
  }
}

/** Passes on what a child prints, until it has ended and was silent for a moment: a daemon that it left may keep its outputs open. */
async function passOn(child: Deno.ChildProcess, onOutput: (bytes: Uint8Array) => void): Promise<void> {
  const readers = [child.stdout, child.stderr].map((stream) => stream.getReader());
  const ended = Promise.all(readers.map(async (reader) => {
    for (let next = await reader.read(); !next.done; next = await reader.read()) onOutput(next.value);
  }));
  await child.status;
  const timer = setTimeout(() => readers.forEach((reader) => reader.cancel()), REST_MS);
  await ended;
  clearTimeout(timer);
}

async function checkModule(path: string): Promise<void> {
  const head = new Uint8Array(WASM_MAGIC.length);
  try {
    using file = await Deno.open(path);
    await file.read(head);
  } catch (thrown) {
    throw new NineError("ENOENT", `The command did not write a module to ${path}: ${reasonOf(thrown)}`);
  }
  if (WASM_MAGIC.some((byte, i) => byte !== head[i])) {
    throw new NineError("EINVAL", `${path} is not a WebAssembly module: it does not begin with \\0asm`);
  }
}
