/**
 * The launcher's downloads by Deno: `main.ts packages|wasmtime FOLDER`, where FOLDER is its temporary folder. This runs before any npm
 * package is installed, so no file of this folder imports one.
 */
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { unpackWheel } from "./binaries.ts";
import { installPackages } from "./npm_packages.ts";
import { exitWithError } from "./run_deno.ts";

const [part, folder] = Deno.args;
try {
  if (part === "wasmtime") {
    await unpackWheel("wasmtime", Deno.build.arch, folder);
  } else {
    const registry = await installPackages(PROGRAM_ROOT, Deno.env.get("DENO_DIR")!, folder);
    await Deno.writeTextFile(`${folder}/registry`, `${registry}\n`);
  }
} catch (thrown) {
  exitWithError(thrown);
}
