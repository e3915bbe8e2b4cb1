/** Builds CPython as a component that runs any script. componentize-py takes a minute for it, so the result is kept. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { NineError, PROGRAM_ROOT } from "../../../os/mod.ts";
import type { RunTool } from "../script/bundler_deno.ts";
import { buildOnce } from "./build_once.ts";
import { pipInstall } from "./pip.ts";

const TOOL = "componentize-py==0.25.1";
/** Of its wheels for x86_64 and aarch64. */
const TOOL_HASHES = [
  "8623cd8cab8453cb0cd8bf03f3c7103420d06f2f3d360186a280a70a1ca5e89f",
  "7b6a87c520358166843af0daa86d2312d7af4cbcbbf1e598951085cf7f2991ca",
];
/** The CPython inside that version of the tool. */
export const PYTHON_VERSION = "3.14";
const RUNTIME = `${PROGRAM_ROOT}/translators/sdk/python/runtime`;

/** The interpreter, compressed with gzip. */
export async function pythonInterpreter(
  cache: string,
  run: RunTool,
  onStep?: (text: string) => void,
): Promise<Uint8Array> {
  const names = (await readdir(RUNTIME)).filter((name) => /\.(py|wit)$/.test(name)).sort();
  const sources = await Promise.all(names.map((name) => Deno.readTextFile(join(RUNTIME, name))));
  return await buildOnce(cache, [TOOL, ...sources], async (work) => {
    onStep?.(
      `Building the Python interpreter with ${TOOL} (a download of 17 MB). This happens once, and takes about a minute`,
    );
    const tool = join(work, "tool");
    const pins = join(work, "pins.txt");
    await Deno.writeTextFile(pins, [TOOL, ...TOOL_HASHES].join(" --hash=sha256:"));
    await pipInstall(TOOL, ["--require-hashes", "-r", pins], tool, run);

    // A copy, because the build writes bytecode beside the sources.
    const app = join(work, "app");
    await Deno.mkdir(app);
    for (const [i, name] of names.entries()) await Deno.writeTextFile(join(app, name), sources[i]);
    // Without a virtual environment, the tool would link in packages of the machine's Python.
    const empty = join(work, "environment");
    await Deno.mkdir(join(empty, "lib/site-packages"), { recursive: true });

    const output = join(work, "python.wasm");
    const start =
      "import sys; sys.path.insert(0, sys.argv.pop(1)); import componentize_py; componentize_py.script()";
    const world = ["--quiet", `--wit-path=${app}/translator.wit`, "--world=translator"];
    const action = ["componentize", "lux9_main", `--python-path=${app}`, `--output=${output}`];
    const code = await run(["python3", "-I", "-c", start, tool, ...world, ...action], { VIRTUAL_ENV: empty });
    if (code !== 0) throw new NineError("EIO", `${TOOL} failed with code ${code}`);
    return gzipSync(await Deno.readFile(output));
  });
}
