/** Makes a module of a Python script, its packages and the interpreter. */
import { createHash } from "node:crypto";
import { readdir } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import { deflateSync } from "node:zlib";
import { NineError, unless } from "../../../os/mod.ts";
import type { WasmEngine } from "../../engine/mod.ts";
import { LIMITS_DEFAULT, type Parameter, runLimits } from "../../manifest/mod.ts";
import { type PythonFiles, pythonModule, SCRIPT_BYTES_MAX } from "../../script/mod.ts";
import type { RunTool } from "../script/bundle.ts";
import { bundlerCache } from "../script/bundler_cache.ts";
import { trialRun } from "../trial_run.ts";
import { buildOnce } from "./build_once.ts";
import { PYTHON_VERSION, pythonInterpreter } from "./interpreter.ts";
import { pipInstall } from "./pip.ts";
import { pythonSources, REQUIREMENTS } from "./sources.ts";

export interface PythonTools {
  readonly run: RunTool;
  readonly engine: WasmEngine;
  readonly onStep?: (text: string) => void;
}

/** Wheels for Linux are taken too, without their native code: PyYAML and MarkupSafe, for example, then use their Python code. */
const PLATFORMS = ["any", "manylinux2014_x86_64", "manylinux_2_28_x86_64"];
/** A part of the cache's key. Change it when the same list would give other packages. */
const SELECTION = "2";
/** Native code, type stubs, tests, and the files in which pip names this machine. */
const LEFT_OUT = /\.(so(\.\d+)*|pyi|pyc)$|^bin\/|(^|\/)tests\/|\.dist-info\/(RECORD|direct_url\.json)$/;
const COMPILING_MS_MAX = 3_600_000;

/** The bytes of module.wasm. */
export async function bundlePython(
  script: string,
  parameters: readonly Parameter[],
  tools: PythonTools,
): Promise<Uint8Array<ArrayBuffer>> {
  const folder = dirname(script);
  const sources = await pythonSources(script);
  const own = await pack(folder, sources, "/script");
  await using work = new AsyncDisposableStack();
  const cache = join(await bundlerCache(Deno.env, work), "python");
  const interpreter = await pythonInterpreter(cache, tools.run, tools.onStep);
  const files = {
    ...await packagesOf(resolve(folder, REQUIREMENTS), cache, interpreter, tools),
    ...await withBytecode(own, interpreter, tools.engine),
  };
  const types = Object.fromEntries(parameters.map(({ name, type }) => [name, type]));
  return pythonModule({ main: `/script/${relative(folder, script)}`, types, files }, interpreter).slice();
}

/** They are fetched and compiled again only when the list changes. */
async function packagesOf(
  list: string,
  cache: string,
  interpreter: Uint8Array,
  { run, engine, onStep }: PythonTools,
): Promise<PythonFiles> {
  const requirements = await unless(["ENOENT"], Deno.readTextFile(list));
  if (requirements === undefined) return {};
  const json = await buildOnce(cache, [PYTHON_VERSION, SELECTION, list, requirements], async (work) => {
    onStep?.(`Fetching the packages of ${REQUIREMENTS}`);
    const platforms = PLATFORMS.map((name) => `--platform=${name}`);
    await pipInstall(
      `the packages of ${list}`,
      [...platforms, "-r", list],
      work,
      run,
      PYTHON_VERSION,
    );
    const paths = (await readdir(work, { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name));
    const sources = await pack(
      work,
      paths.filter((path) => !LEFT_OUT.test(relative(work, path))),
      "/packages",
    );
    checkSize(sources, list);
    const files = await withBytecode(sources, interpreter, engine);
    checkSize(files, list);
    return new TextEncoder().encode(JSON.stringify(files));
  });
  return JSON.parse(new TextDecoder().decode(json));
}

function checkSize(packages: PythonFiles, list: string): void {
  const bytes = JSON.stringify(packages).length;
  if (bytes <= SCRIPT_BYTES_MAX) return;
  throw new NineError(
    "EFBIG",
    `The packages of ${list} have ${bytes} bytes; the limit is ${SCRIPT_BYTES_MAX}. ` +
      "List only the packages that this script imports. Those that need native code, such as NumPy and pandas, cannot run",
  );
}

async function pack(folder: string, paths: readonly string[], below: string): Promise<PythonFiles> {
  const files: PythonFiles = {};
  for (const path of paths.toSorted()) {
    files[join(below, relative(folder, path))] = deflateSync(await Deno.readFile(path)).toString("base64");
  }
  return files;
}

/** Bytecode saves each run the compiling. It depends on Python's version, so the interpreter itself makes it. */
async function withBytecode(
  files: PythonFiles,
  interpreter: Uint8Array,
  engine: WasmEngine,
): Promise<PythonFiles> {
  const bytes = pythonModule({ main: "", types: {}, files }, interpreter);
  const { failure, stdout } = await trialRun(engine, {
    module: { bytes, hash: createHash("sha256").update(bytes).digest("hex") },
    env: [["LUX9_COMPILE", "1"]],
    limits: runLimits({ ...LIMITS_DEFAULT, fuel: undefined, time: COMPILING_MS_MAX }),
  });
  if (failure) throw failure.error;
  return { ...files, ...JSON.parse(new TextDecoder().decode(stdout)) };
}
