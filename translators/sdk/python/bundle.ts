/** Makes a module of a Python script, its packages and the interpreter. */
import { createHash } from "node:crypto";
import { readdir } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import { deflateSync } from "node:zlib";
import { exists, NineError } from "../../../os/mod.ts";
import type { WasmEngine } from "../../engine/mod.ts";
import { LIMITS_DEFAULT, type Parameter, runLimits } from "../../manifest/mod.ts";
import {
  PACKED_BYTES_MAX,
  type PackedFile,
  packFiles,
  pythonModule,
  UNPACKED_BYTES_MAX,
  unpackedBytesOf,
  unpackFiles,
} from "../../script/mod.ts";
import type { RunTool } from "../script/bundler_deno.ts";
import { bundlerCache } from "../script/bundler_cache.ts";
import { trialRun } from "../trial_run.ts";
import { buildOnce } from "./build_once.ts";
import { PYTHON_VERSION, pythonInterpreter } from "./interpreter.ts";
import { pipInstall } from "./pip.ts";
import { pythonSources } from "./sources.ts";
import { nativePackages } from "./native_packages.ts";
import { REQUIREMENTS, requirementsOf } from "./requirements.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { statOf } from "../source_watch.ts";

export interface PythonTools {
  readonly run: RunTool;
  readonly engine: WasmEngine;
  readonly onStep?: (text: string) => void;
}

/** Wheels for Linux are taken too, without their native code: PyYAML and MarkupSafe, for example, then use their Python code. */
const PLATFORMS = ["any", "manylinux2014_x86_64", "manylinux_2_28_x86_64"];
/** A part of the cache's key. Change it when the same list would give other packages. */
const SELECTION = "3";
/** Native code, type stubs, tests, and the files in which pip names this machine. */
const LEFT_OUT = /\.(so(\.\d+)*|pyi|pyc)$|^bin\/|(^|\/)tests\/|\.dist-info\/(RECORD|direct_url\.json)$/;
const COMPILING_MS_MAX = 3_600_000;

/** The bytes of module.wasm. */
export async function bundlePython(
  script: string,
  parameters: readonly Parameter[],
  tools: PythonTools,
): Promise<Uint8Array<ArrayBuffer>> {
  const folder = resolve(dirname(script));
  const inGuest = (path: string) => join("/script", relative(folder, path));
  const { paths, whole, omitted, problems } = await pythonSources(script);
  if (problems.length > 0) throw new NineError("EINVAL", problems.join("\n"));
  const own = await pack(paths, inGuest);
  await using work = new AsyncDisposableStack();
  const cache = join(await bundlerCache(Deno.env, work), "python");
  const interpreter = await pythonInterpreter(cache, tools.run, tools.onStep);
  const files = [
    ...await packagesOf(folder, cache, interpreter, tools),
    ...await withBytecode(own, interpreter, tools.engine),
  ];
  checkSize(files);
  const packed = packFiles({
    files,
    whole: whole.map(inGuest),
    omitted: omitted.map((text) => resolve("/script", text)),
  });
  const types = Object.fromEntries(parameters.map(({ name, type }) => [name, type]));
  return pythonModule({ main: inGuest(script), types, sources: modulesIn(own) }, interpreter, packed).slice();
}

/** They are fetched and compiled again only when a file changes that pip reads. */
async function packagesOf(
  folder: string,
  cache: string,
  interpreter: Uint8Array,
  { run, engine, onStep }: PythonTools,
): Promise<readonly PackedFile[]> {
  const list = join(folder, REQUIREMENTS);
  if (!exists(list)) return [];
  const key = [PYTHON_VERSION, SELECTION, list];
  const { files, problems } = await requirementsOf(folder);
  if (problems.length > 0) throw new NineError("EINVAL", problems.join("\n"));
  for (const path of files) {
    if (statOf(path)?.isFile) key.push(path, hashOf(await Deno.readFile(path)));
  }
  const packed = await buildOnce(cache, key, async (work) => {
    onStep?.(`Fetching the packages of ${REQUIREMENTS}`);
    const platforms = PLATFORMS.map((name) => `--platform=${name}`);
    await pipInstall(`the packages of ${list}`, [...platforms, "-r", list], work, run, PYTHON_VERSION);
    const native = await nativePackages(work);
    const nativeNames = [...new Set(Object.values(native))].join(", ");
    if (nativeNames) {
      onStep?.(`Building without the native code of ${nativeNames}. Only parts in pure Python can run`);
    }
    const paths = (await readdir(work, { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .filter((path) => !LEFT_OUT.test(relative(work, path)));
    const sources = await pack(paths, (path) => join("/packages", relative(work, path)));
    sources.push(packedFile("/native.json", new TextEncoder().encode(JSON.stringify(native))));
    return packFiles({ files: await withBytecode(sources, interpreter, engine), whole: [], omitted: [] });
  });
  return unpackFiles(packed).files;
}

async function pack(paths: readonly string[], inGuest: (path: string) => string): Promise<PackedFile[]> {
  const files: PackedFile[] = [];
  let bytes = 0;
  for (const path of paths.toSorted()) {
    bytes += (await Deno.stat(path)).size;
    if (bytes > UNPACKED_BYTES_MAX) {
      throw tooLarge(`more than ${bytesText(UNPACKED_BYTES_MAX)} with ${inGuest(path)}`);
    }
    files.push(packedFile(inGuest(path), await Deno.readFile(path)));
  }
  checkSize(files);
  return files;
}

function packedFile(path: string, bytes: Uint8Array): PackedFile {
  return { path, size: bytes.length, deflated: deflateSync(bytes) };
}

function checkSize(files: readonly PackedFile[]): void {
  const packedBytes = files.reduce((sum, { deflated }) => sum + deflated.length, 0);
  if (packedBytes > PACKED_BYTES_MAX || unpackedBytesOf(files) > UNPACKED_BYTES_MAX) {
    throw tooLarge(`${bytesText(unpackedBytesOf(files))}, and ${bytesText(packedBytes)} after compression`);
  }
}

function tooLarge(amount: string): NineError {
  return new NineError(
    "EFBIG",
    `The script's files and packages have ${amount}; the limit is ${bytesText(UNPACKED_BYTES_MAX)}, and ${
      bytesText(PACKED_BYTES_MAX)
    } after compression. ` +
      "List only the packages that it imports, and give large data by a recipe's using",
  );
}

/** Bytecode saves each run the compiling. It depends on Python's version, so the interpreter itself makes it. */
async function withBytecode(
  files: readonly PackedFile[],
  interpreter: Uint8Array,
  engine: WasmEngine,
): Promise<PackedFile[]> {
  const packed = packFiles({
    files: files.filter(({ path }) => path.endsWith(".py")),
    whole: [],
    omitted: [],
  });
  const bytes = pythonModule({ main: "", types: {}, sources: modulesIn(files) }, interpreter, packed);
  const { failure, stdout } = await trialRun(engine, {
    module: { bytes, hash: hashOf(bytes) },
    env: [["LUX9_COMPILE", "1"]],
    limits: runLimits({ ...LIMITS_DEFAULT, fuel: undefined, time: COMPILING_MS_MAX }),
  });
  if (failure) throw failure.error;
  const bytecode = new TextDecoder().decode(stdout).split("\n").slice(0, -1).map((line) => {
    const [path, size, base64]: [string, number, string] = JSON.parse(line);
    return { path, size, deflated: Uint8Array.fromBase64(base64) };
  });
  return [...files, ...bytecode];
}

function modulesIn(files: readonly PackedFile[]): string[] {
  return files.map(({ path }) => path).filter((path) => path.endsWith(".py"));
}

function hashOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
