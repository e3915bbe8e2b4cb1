import type { Command } from "../base/command_line/command.ts";
import { type BuildOptions, buildTranslator } from "../../translators/sdk/mod.ts";
import { readModuleFiles } from "./modules/module_files.ts";
import { wasmShape } from "./modules/wasm_shape.ts";
import { note, print, visible } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import type { WasmEngine } from "../../translators/engine/mod.ts";
import { homeOf } from "../base/home.ts";
import { localEngine } from "./modules/engine.ts";

const NEWLINE = 10;
/** Some compilers are silent for minutes, so their output alternates with the progress line. */
const BESIDE_PROGRESS: BuildOptions = {
  onOutput(bytes) {
    if (bytes.at(-1) === NEWLINE) progress.erase();
    else progress.end();
    Deno.stderr.writeSync(bytes);
  },
  // They see a pipe, and would leave their colours out.
  environment: Deno.noColor ? {} : { CARGO_TERM_COLOR: "always", CLICOLOR_FORCE: "1" },
};
/** Deno colours its errors wherever they go. */
const IN_A_PIPE: BuildOptions = { environment: { NO_COLOR: "1" } };

export function defineBuild(command: Command): void {
  command
    .argument("[dir]", "the translator's folder", ".")
    .details(`
Writes module.wasm as the folder's build.json says. TypeScript needs no other tool: its types are checked, and it is
bundled with its npm packages. Python needs python3 with pip.
For other languages build.json has a command, which runs with your permissions: build
only folders in which you would also run make. lux9 doctor shows which tools are missing.

Examples:
  lux9 translator build
  lux9 translator build shout`)
    .action(async (dir: string) => {
      await using engine = localEngine(homeOf(undefined));
      await build(dir, engine);
    });
}

export function buildOptions(engine: WasmEngine | undefined): BuildOptions {
  return { ...Deno.stderr.isTerminal() ? BESIDE_PROGRESS : IN_A_PIPE, engine, onStep: note };
}

export async function build(dir: string, engine: WasmEngine): Promise<void> {
  await buildTranslator(dir, buildOptions(engine));
  const { path, bytes, hash } = await readModuleFiles(dir);
  await wasmShape(bytes, path);
  print(`${visible(path)}: ${bytesText(bytes.byteLength)}, sha256 ${hash}`);
}
