import { ignoreErrno, PROGRAM_ROOT } from "../../os/mod.ts";
import { bundledCheckout } from "../../tools/test/bundled_checkout.ts";
import { mustRun } from "../interop/command.ts";

const COPY = `${PROGRAM_ROOT}/.lux9/bundled`;
/** Says what the copy was made from. A new copy removes it. */
const STAMP = `${COPY}/bench-stamp`;
/** Prints a hash of the program's files, with uncommitted changes. The benchmarks themselves change the docs. */
const HASH_SOURCE =
  "git ls-files -z --cached --others --exclude-standard -- ':!docs' ':!tests' | xargs -0 sha256sum 2>&1 | sha256sum";

let launcher: Promise<string> | undefined;

/** The launcher of this checkout as a release has it: bundled, which needs less time and memory than the source. */
export function bundledLauncher(): Promise<string> {
  return launcher ??= bundleIfChanged().then(() => `${COPY}/lux9`);
}

async function bundleIfChanged(): Promise<void> {
  const hash = await mustRun("sh", ["-c", HASH_SOURCE], { cwd: PROGRAM_ROOT });
  if (hash === await ignoreErrno(["ENOENT"], Deno.readTextFile(STAMP))) return;
  console.error("Bundling the program, as releases do");
  await bundledCheckout(PROGRAM_ROOT);
  await Deno.writeTextFile(STAMP, hash);
}
