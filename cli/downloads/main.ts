/**
 * The launcher's downloads by Deno: `main.ts deno|packages|wasmtime FOLDER`, where FOLDER is its temporary folder. This runs before any npm
 * package is installed, so no file of this folder imports one. `deno` runs on an older Deno than the pinned one.
 */
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { unpackDeno, unpackWasmtime } from "./binaries.ts";
import { installPackages } from "./npm_packages.ts";
import { exitWithError } from "./run_deno.ts";

const [part, folder] = Deno.args;
try {
  if (part === "deno") {
    await unpackDeno(Deno.build.arch, folder);
  } else if (part === "wasmtime") {
    await unpackWasmtime(Deno.build.arch, folder);
  } else {
    const registry = await installPackages(PROGRAM_ROOT, Deno.env.get("DENO_DIR")!, folder);
    await Deno.writeTextFile(`${folder}/registry`, `${registry}\n`);
  }
} catch (thrown) {
  exitWithError(thrown);
}
