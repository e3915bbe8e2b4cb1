/** Checks the types of the source, and that its exports declare theirs. Tests need no annotations, so they are left out. */
import { fileURLToPath } from "node:url";
import { sourceFiles } from "./source_files.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
/** Tests, benchmarks and their helpers, and the page, which has the types of a browser and a task of its own. */
const LEFT_OUT = /^(tests|faces\/page\/app)\/|\/(testing|testdata)\/|_test\.ts$/;
/** The rules in deno.json hold for tests too, so this one cannot stand there. */
const ANNOTATIONS = ["--no-config", "--rules-tags=", "--rules-include=explicit-module-boundary-types"];

const files = (await sourceFiles(ROOT)).filter((file) => !LEFT_OUT.test(file));
for (const command of [["lint", ...ANNOTATIONS], ["check"]]) {
  const args = [...command, "--quiet", ...files];
  const { code } = await new Deno.Command(Deno.execPath(), { args, cwd: ROOT }).spawn().status;
  if (code !== 0) Deno.exit(code);
}
