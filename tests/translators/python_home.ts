/** Compiling the Python interpreter takes half a minute, so tests and benchmarks keep the result in the checkout. */
import { cp } from "node:fs/promises";
import { localEngine } from "../../cli/translators/modules/engine.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { buildScriptFile } from "../../translators/sdk/mod.ts";
import { run } from "../interop/command.ts";
import { whyNot } from "./computing_node.ts";

const KEPT_HOME = `${PROGRAM_ROOT}/.lux9/python-home`;

/** Why Python translators cannot be built here; undefined if they can. */
export async function pythonMissing(): Promise<string | undefined> {
  const { code } = await run("sh", ["-c", "python3 -c 'import pip'"]);
  return code === 0 ? whyNot() : "needs python3 with pip";
}

/** Builds and compiles the interpreter unless that was done before, and gives these homes the compiled code. */
export async function preparePython(...homes: string[]): Promise<void> {
  await using engine = localEngine(KEPT_HOME);
  await buildScriptFile(`${PROGRAM_ROOT}/docs/examples/sales/clean.py`, "clean", { engine });
  // Another test may be compiling there.
  const filter = (path: string) => path.endsWith("/compiled") || path.endsWith(".cwasm");
  for (const home of homes) {
    await cp(`${KEPT_HOME}/cache/compiled`, `${home}/cache/compiled`, { recursive: true, filter });
  }
}
